import com.amazonaws.cloudhsm.jce.provider.spec.EcdhWithX963KdfParamSpec;
import java.security.InvalidAlgorithmParameterException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.ECGenParameterSpec;
import java.util.List;
import javax.crypto.KeyAgreement;
import javax.crypto.SecretKey;
import javax.crypto.ShortBufferException;
import javax.crypto.spec.SecretKeySpec;

/** Tests exporting keys and ECDH shared secrets in plaintext, with a client configuration that allows it. */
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
        // Signing with BouncyCastle shows that every component of the RSA private key is readable.
        KeyPair pair = imported("RSA", software("RSA"));
        signBothWays(bc(), "SHA256withRSA", pair, pair);
        unlessFips(() -> {
            for (byte each : generate(hsm(), "DESede").getEncoded()) {
                same(1, Integer.bitCount(each & 0xff) % 2);
            }
        });
        for (String curve : List.of("secp224r1", "secp256r1", "secp256k1", "secp384r1", "secp521r1")) {
            agree(curve);
        }
        forbidden("derive", () -> agreement(hsm(), p256(), software("EC"), null).generateSecret());
        refused(InvalidAlgorithmParameterException.class, "ECDH accepts",
                () -> agreement(hsm(), p256(), software("EC"), new EcdhWithX963KdfParamSpec(DATA, map())));
    }

    private static KeyAgreement agreement(Provider provider, KeyPair own, KeyPair other, AlgorithmParameterSpec spec)
            throws Exception {
        KeyAgreement agreement = KeyAgreement.getInstance("ECDH", provider);
        agreement.init(own.getPrivate(), spec);
        agreement.doPhase(other.getPublic(), true);
        return agreement;
    }

    private void agree(String curve) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", bc());
        generator.initialize(new ECGenParameterSpec(curve));
        KeyPair theirs = generator.generateKeyPair();
        KeyPair ours = generatePair("EC", map("EC_PARAMS", ((ECPrivateKey) theirs.getPrivate()).getParams()),
                map("DERIVE", true, "EXTRACTABLE", false));
        byte[] secret = agreement(bc(), theirs, ours, null).generateSecret();
        same(secret, agreement(hsm(), ours, theirs, null).generateSecret());

        KeyAgreement intoBuffer = agreement(hsm(), ours, theirs, null);
        byte[] output = new byte[secret.length];
        refused(ShortBufferException.class, "must have space", () -> intoBuffer.generateSecret(output, 1));
        same(secret.length, intoBuffer.generateSecret(output, 0));
        same(secret, output);
        refused(IllegalStateException.class, "doPhase", intoBuffer::generateSecret);
        sameKey(new SecretKeySpec(secret, secret.length - 16, 16, "AES"),
                agreement(hsm(), ours, theirs, map("SIZE", 128)).generateSecret("AES"));
    }
}
