import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.provider.AesCmacKdfFixedInputData;
import com.amazonaws.cloudhsm.jce.provider.AesCmacKdfParameterSpec;
import java.security.Key;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;

/** Tests that the provider can't use a key that has a usage quorum, because JCE has no way to pass an approval. */
class Quorum extends Program {
    private interface Use {
        void run(Key key) throws Exception;
    }

    @Override
    void run() throws Exception {
        generateKeys("plain", "", "");
        generateKeys("quorum", " --manage-key-quorum-value 2 --use-key-quorum-value 2",
                " --manage-private-key-quorum-value 2 --use-private-key-quorum-value 2");
        needsApproval("ec", key -> sign(hsm(), "SHA256withECDSA", key, DATA));
        needsApproval("aes", key -> mac(hsm(), "AESCMAC", key, DATA));
        for (int mode : new int[] {Cipher.ENCRYPT_MODE, Cipher.DECRYPT_MODE}) {
            needsApproval("aes", key -> cipher(hsm(), "AES/ECB/NoPadding", mode, key, null).doFinal(new byte[16]));
        }
        needsApproval("aes", key -> SecretKeyFactory.getInstance("AES", HSM).generateSecret(new AesCmacKdfParameterSpec(
                map("SIZE", 128), new AesCmacKdfFixedInputData(8, null, null), (SecretKey) key)));
        needsApproval("ec", key -> {
            KeyAgreement agreement = KeyAgreement.getInstance("ECDHwithX963SHA256KDF", HSM);
            agreement.init(key, map("SIZE", 256));
            agreement.doPhase(software("EC").getPublic(), true);
            agreement.generateSecret("AES");
        });
    }

    private static void generateKeys(String name, String aesOptions, String ecOptions) throws Exception {
        command(("cloudhsm-cli key generate-symmetric aes --key-length-bytes 32 --label " + name + "-aes"
                + " --attributes encrypt=true decrypt=true sign=true derive=true --share-crypto-users bob"
                + aesOptions).split(" "));
        command(("cloudhsm-cli key generate-asymmetric-pair ec --curve secp256r1 --public-label " + name + "-public"
                + " --private-label " + name + "-ec --private-attributes sign=true derive=true --share-crypto-users bob"
                + ecOptions).split(" "));
    }

    /** Asserts that the operation accepts the key without a quorum, and rejects an otherwise equal key with one. */
    private static void needsApproval(String keyType, Use use) throws Exception {
        use.run(keyStore().getKey("plain-" + keyType, null));
        Key key = keyStore().getKey("quorum-" + keyType, null);
        refused(InternalException.class, "Quorum Failed", () -> use.run(key));
    }
}
