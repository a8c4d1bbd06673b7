import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.Provider;
import java.security.Security;
import java.security.Signature;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;

/** A smoke test of the JCE jar, and of a PKCS #11 library if one is specified. tests/packaging/tarball runs it. */
class MainJob {
    private static final byte[] MESSAGE = "sixteen bytes...".getBytes();

    public static void main(String[] arguments) throws Exception {
        Provider provider = new CloudHsmProvider();
        sign(provider, "EC", 256, "SHA256withECDSA");
        sign(provider, "RSA", 2048, "SHA256withRSA");
        if (arguments.length > 0) {
            compare(provider, Security.getProvider("SunPKCS11").configure(
                    "--name=hsm\nlibrary=\"" + arguments[0] + "\"\nslotListIndex=0"));
        }
    }

    /** Signs a message with a new HSM key, and verifies the signature with the JDK's own provider. */
    private static void sign(Provider provider, String type, int size, String algorithm) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(type, provider);
        generator.initialize(size);
        KeyPair pair = generator.generateKeyPair();
        Signature signer = Signature.getInstance(algorithm, provider);
        signer.initSign(pair.getPrivate());
        signer.update(MESSAGE);
        Signature verifier = Signature.getInstance(algorithm);
        verifier.initVerify(pair.getPublic());
        verifier.update(MESSAGE);
        if (!verifier.verify(signer.sign())) {
            throw new AssertionError("The signature is wrong: " + algorithm);
        }
    }

    /** Checks that both libraries, loaded in one process, produce the same ciphertext with the key "data". */
    private static void compare(Provider jce, Provider pkcs11) throws Exception {
        KeyStore own = KeyStore.getInstance("CloudHSM", jce);
        own.load(null, null);
        KeyStore token = KeyStore.getInstance("PKCS11", pkcs11);
        token.load(null, (System.getenv("HSM_USER") + ":" + System.getenv("HSM_PASSWORD")).toCharArray());
        if (!Arrays.equals(encrypt(own), encrypt(token))) {
            throw new AssertionError("The ciphertexts differ");
        }
    }

    private static byte[] encrypt(KeyStore store) throws Exception {
        Cipher cipher = Cipher.getInstance("AES/CBC/NoPadding", store.getProvider());
        cipher.init(Cipher.ENCRYPT_MODE, store.getKey("data", null), new IvParameterSpec(MESSAGE));
        return cipher.doFinal(MESSAGE);
    }
}
