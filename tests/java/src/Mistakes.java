import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidParameterException;
import java.security.KeyPairGenerator;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;

/** Makes three calls with invalid arguments, tries to export a non-extractable key, and exits with status 3. */
class Mistakes extends Program {
    @Override
    void run() throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", hsm());
        for (int i = 0; i < 2; i++) {
            refused(InvalidParameterException.class, "1024", () -> generator.initialize(1024));
        }
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", hsm());
        SecretKey key = aes("mistakes", false);
        refused(InvalidAlgorithmParameterException.class, "128",
                () -> cipher.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(96, new byte[12])));
        same(null, p256("EXTRACTABLE", false).getPrivate().getEncoded());
        System.exit(3);
    }
}
