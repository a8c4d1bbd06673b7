import java.security.SecureRandom;
import javax.crypto.SecretKey;

/** A service for 'localhsm drill' that ignores errors, and never replaces its session key. */
class Drilled extends Program {
    @Override
    void run() throws Exception {
        SecureRandom.getInstance("AES-CTR-DRBG", hsm()).nextBytes(new byte[16]);
        aes("temporary", false).destroy();
        SecretKey key = aes("drilled", false);
        for (int i = 0; i < 10; i++) {
            try {
                mac(hsm(), "AESCMAC", key, DATA);
            } catch (Exception e) {
                System.err.println(e);
            }
        }
    }
}
