import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import java.security.InvalidKeyException;
import java.security.MessageDigest;
import java.security.Provider;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/** Tests HMAC, CMAC, and message digests. */
class Codes extends Program {
    @Override
    void run() throws Exception {
        for (String hash : HASHES) {
            String name = "HmacSHA" + hash;
            SecretKeySpec clear = new SecretKeySpec(random(40), name);
            for (Provider judge : judges("SunJCE")) {
                same(mac(judge, name, clear, DATA), mac(hsm(), name, imported(clear), DATA));
            }
            same(MessageDigest.getInstance("SHA-" + hash, bc()).digest(DATA),
                    MessageDigest.getInstance("SHA-" + hash, HSM).digest(DATA));
        }
        SecretKeySpec clear = new SecretKeySpec(random(16), "AES");
        same(mac(bc(), "AESCMAC", clear, DATA), mac(hsm(), "AESCMAC", clear, DATA));
        same(mac(bc(), "HmacSHA384", clear, DATA), mac(hsm(), "HmacSHA384", imported(clear), DATA));
        forbidden("sign", () -> mac(hsm(), "HmacSHA256", generate(hsm(), "AES", "SIZE", 128, "SIGN", false), DATA));
        refused(InvalidKeyException.class, "not EC", () -> mac(hsm(), "HmacSHA256", p256().getPrivate(), DATA));
        SecretKey key = KeyGenerator.getInstance("HmacSHA1", HSM).generateKey();
        same(20, mac(hsm(), "HmacSHA1", key, new byte[16288]).length);
        refused(InternalException.class, "at most 16288", () -> mac(hsm(), "HmacSHA1", key, new byte[16289]));
        refused(InvalidKeyException.class, "must be AES", () -> mac(hsm(), "AESCMAC", key, DATA));
    }
}
