import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import java.math.BigInteger;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPrivateKeySpec;
import java.security.spec.ECPublicKeySpec;
import java.security.spec.InvalidKeySpecException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/** Tests ECDSA on each curve, and importing EC keys from their numeric components. */
class Ecdsa extends Program {
    @Override
    void run() throws Exception {
        for (String curve : List.of("secp224r1", "secp256r1", "secp256k1", "secp384r1", "secp521r1")) {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", hsm());
            generator.initialize(new ECGenParameterSpec(curve));
            KeyPair pair = generator.generateKeyPair();
            byte[] signed = sign(hsm(), "SHA512withECDSA", pair.getPrivate(), DATA);
            check(verifies(bc(), "SHA512withECDSA", pair.getPublic(), DATA, signed), curve);
            check(verifies(hsm(), "SHA512withECDSA", pair.getPublic(), DATA, signed), curve);
            for (int length : new int[] {0, 9, signed.length + 1}) {
                byte[] malformed = Arrays.copyOf(signed, length);
                check(!verifies(hsm(), "SHA512withECDSA", pair.getPublic(), DATA, malformed), "strict DER");
            }
        }
        KeyPair theirs = software("EC");
        KeyPair ours = imported("EC", theirs);
        for (Provider judge : judges("SunEC")) {
            for (String hash : List.of("NONE", "SHA1", "SHA224", "SHA256", "SHA384", "SHA512")) {
                Action both = () -> signBothWays(judge, hash + "withECDSA", theirs, ours);
                if (FIPS && hash.matches("SHA1|SHA224")) {
                    refused(InvalidKeyException.class, "Invalid mechanism", both);
                } else {
                    both.run();
                }
            }
        }
        fromNumbers(theirs);
        forbidden("sign", () -> sign(hsm(), "SHA256withECDSA", p256("SIGN", false).getPrivate(), DATA));
    }

    private void fromNumbers(KeyPair theirs) throws Exception {
        KeyFactory factory = KeyFactory.getInstance("EC", HSM);
        ECParameterSpec curve = ((ECPublicKey) theirs.getPublic()).getParams();
        ECPoint point = ((ECPublicKey) theirs.getPublic()).getW();
        BigInteger secret = ((ECPrivateKey) theirs.getPrivate()).getS();
        signBothWays(bc(), "SHA256withECDSA", theirs, new KeyPair(
                factory.generatePublic(new ECPublicKeySpec(point, curve)),
                factory.generatePrivate(new ECPrivateKeySpec(secret, curve))));
        byte[] withZeros = HexFormat.of().parseHex(String.format("%066x", secret));
        signBothWays(bc(), "SHA256withECDSA", theirs, new KeyPair(
                factory.generatePublic(map("EC_PARAMS", curve, "EC_POINT", point)),
                factory.generatePrivate(map("EC_PARAMS", EcParams.EC_CURVE_PRIME256, "VALUE", withZeros))));
        refused(InvalidKeySpecException.class, "Invalid key components",
                () -> factory.generatePublic(new ECPublicKeySpec(new ECPoint(secret, secret), curve)));
        refused(InvalidKeySpecException.class, "a different key type", () -> imported("EC", software("RSA")));
    }
}
