import com.amazonaws.cloudhsm.jce.provider.CloudHsmPrivateKey;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.SignatureException;
import java.security.spec.InvalidKeySpecException;

/** Tests Ed25519 and Ed25519ph signatures. */
class Edwards extends Program {
    @Override
    void run() throws Exception {
        unlessFips(this::generated);
        for (Provider judge : judges("SunEC")) {
            KeyPair theirs = KeyPairGenerator.getInstance("Ed25519", judge).generateKeyPair();
            KeyFactory factory = KeyFactory.getInstance("Ed25519", HSM);
            unlessFips(() -> signBothWays(judge, "Ed25519", theirs, imported("Ed25519", theirs)));
            unlessFips(() -> signBothWays(judge, "EdDSA", theirs, new KeyPair(
                    factory.generatePublic(map("EC_POINT", theirs.getPublic().getEncoded())),
                    factory.generatePrivate(map("VALUE", theirs.getPrivate().getEncoded())))));
        }
        refused(InvalidKeySpecException.class, "must be EdDSA", () -> imported("Ed25519", software("EC")));
    }

    private void generated() throws Exception {
        KeyPair pair = generatePair("Ed25519", map(), map());
        same("CloudHsmEdDSAPublicKey", pair.getPublic().getClass().getSimpleName());
        same("CloudHsmEdDSAPrivateKey", pair.getPrivate().getClass().getSimpleName());
        check(pair.getPrivate() instanceof CloudHsmPrivateKey, "the class of earlier releases");
        signBothWays(hsm(), "Ed25519", pair, pair);
        refused(SignatureException.class, "16000", () -> sign(hsm(), "Ed25519", pair.getPrivate(), new byte[16001]));
        withOpenssl("3.2", () -> signBothWays(hsm(), "Ed25519ph", pair, pair));
    }
}
