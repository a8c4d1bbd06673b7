import java.security.KeyPair;
import java.security.interfaces.ECPrivateKey;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/** Keys in clear, where the configuration allows that. */
class Extraction extends Program {
    @Override
    void run() throws Exception {
        SecretKey key = aes("clear", false);
        same("RAW", key.getFormat());
        sameKey(new SecretKeySpec(key.getEncoded(), "AES"), key);
        same(null, p256("EXTRACTABLE", false).getPrivate().getEncoded());
        same(null, p256("WRAP_WITH_TRUSTED", true).getPrivate().getEncoded());
        same(((ECPrivateKey) software("EC").getPrivate()).getS(),
                ((ECPrivateKey) imported("EC", software("EC")).getPrivate()).getS());
        // BouncyCastle reads all numbers of the key.
        KeyPair pair = imported("RSA", software("RSA"));
        signBothWays(bc(), "SHA256withRSA", pair, pair);
        unlessFips(() -> {
            for (byte each : generate(hsm(), "DESede").getEncoded()) {
                same(1, Integer.bitCount(each & 0xff) % 2);
            }
        });
    }
}
