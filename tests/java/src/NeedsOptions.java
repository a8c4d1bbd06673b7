import java.security.KeyPair;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;

/**
 * Exports a key and uses plain ECDH, which are both disabled by default. The program also passes two GCM IVs, but reads
 * the generated IV only for the first one.
 */
class NeedsOptions extends Program {
    @Override
    void run() throws Exception {
        SecretKey key = aes("options", false);
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", hsm());
        cipher.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(128, new byte[12]));
        cipher.doFinal(DATA);
        cipher.getIV();
        cipher.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(128, new byte[12]));

        byte[] exported = key.getEncoded();
        KeyAgreement agreement = KeyAgreement.getInstance("ECDH", hsm());
        KeyPair pair = p256("DERIVE", true);
        agreement.init(pair.getPrivate());
        agreement.doPhase(pair.getPublic(), true);
        same(32, agreement.generateSecret().length);
        same(32, exported.length);
    }
}
