import com.amazonaws.cloudhsm.jce.provider.spec.OAEPUnwrapKeySpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Key;
import java.security.KeyPair;
import java.security.PrivateKey;
import javax.crypto.Cipher;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/** Tests wrapping and unwrapping with RSA keys, including unwrapping a key that OpenSSL wrapped. */
class RsaWrapping extends Program {
    @Override
    void run() throws Exception {
        KeyPair pair = rsa("transport", true);
        SecretKeySpec payload = new SecretKeySpec(random(32), "AES");
        String oaep = "RSA/ECB/OAEPWithSHA-256ANDMGF1Padding";
        String rsaAes = "RSAAESWrap/ECB/OAEPWithSHA-1ANDMGF1Padding";
        sameKey(payload, carry(oaep, pair, imported(payload)));
        sameKey(payload, carry(rsaAes, pair, imported(payload)));
        unlessFips(() -> sameKey(payload, carry("RSA/ECB/PKCS1Padding", pair, imported(payload))));
        KeyPair ec = p256();
        byte[] signed = sign(hsm(), "SHA256withECDSA", carry(rsaAes, pair, ec.getPrivate()), DATA);
        check(verifies(bc(), "SHA256withECDSA", ec.getPublic(), DATA, signed), "the same private key");
        refused(IllegalBlockSizeException.class, "too large", () -> carry(oaep, pair, pair.getPrivate()));

        Files.write(Path.of("public.der"), software("RSA").getPublic().getEncoded());
        Files.write(Path.of("payload"), payload.getEncoded());
        command("openssl", "pkeyutl", "-encrypt", "-pubin", "-keyform", "DER", "-inkey", "public.der", "-in", "payload",
                "-out", "wrapped", "-pkeyopt", "rsa_padding_mode:oaep", "-pkeyopt", "rsa_oaep_md:sha256");
        PrivateKey key = imported("RSA", software("RSA")).getPrivate();
        sameKey(payload, cipher(hsm(), "RSA/ECB/OAEPPadding", Cipher.UNWRAP_MODE, key, oaep("SHA-256"))
                .unwrap(Files.readAllBytes(Path.of("wrapped")), "AES", Cipher.SECRET_KEY));
        OAEPUnwrapKeySpec spec = new OAEPUnwrapKeySpec(oaep("SHA-256"), map("LABEL", "by oaep", "TOKEN", true));
        cipher(hsm(), "RSA/ECB/OAEPPadding", Cipher.UNWRAP_MODE, key, spec)
                .unwrap(Files.readAllBytes(Path.of("wrapped")), "AES", Cipher.SECRET_KEY);
        sameKey(payload, keyStore().getKey(map("LABEL", "by oaep", "TOKEN", true)));
    }

    private Key carry(String name, KeyPair pair, Key key) throws Exception {
        byte[] wrapped = cipher(hsm(), name, Cipher.WRAP_MODE, pair.getPublic(), null).wrap(key);
        return cipher(hsm(), name, Cipher.UNWRAP_MODE, pair.getPrivate(), null)
                .unwrap(wrapped, key.getAlgorithm(), key instanceof SecretKey ? Cipher.SECRET_KEY : Cipher.PRIVATE_KEY);
    }
}
