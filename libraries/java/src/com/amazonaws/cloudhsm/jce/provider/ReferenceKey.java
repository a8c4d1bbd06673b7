package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import java.math.BigInteger;
import java.security.PrivateKey;
import java.util.HexFormat;
import java.util.function.Function;

/**
 * A placeholder for an HSM private key in a key store file. It is a PKCS #8 key that contains the key reference instead
 * of the secret value.
 *
 * <p>The placeholder must be parsable, because applications copy such entries with the JDK's own key store. However,
 * signing with it must fail instead of producing a wrong signature.
 */
final class ReferenceKey implements PrivateKey {
    private static final long serialVersionUID = 1L;

    /** The DER-encoded object identifier id-ecPublicKey from RFC 5480. */
    private static final byte[] EC_ALGORITHM = HexFormat.of().parseHex("06072a8648ce3d0201");
    /**
     * Setting this bit makes an EC private scalar too large to use. The bit must be above 768, because OpenSSL accepts
     * scalars of up to 768 bits on any curve.
     */
    private static final int OVERSIZE_BIT = 800;

    private final String algorithm;
    private final byte[] encoded;

    /**
     * Ed25519 and ML-DSA keys get an EC placeholder, because any byte string of the right length would be a usable key
     * for those algorithms.
     */
    ReferenceKey(KeyFacts facts) {
        boolean isRsa = facts.kind() == Kind.RSA;
        algorithm = (isRsa ? Kind.RSA : Kind.EC).algorithm;
        encoded = isRsa ? unusableRsa(facts) : unusableEc(facts);
    }

    /**
     * Builds an RSA key that can't sign. Every component is nonzero, so that the JDK verifies its own signature and
     * detects the error. The primes are even, which makes signing fail in OpenSSL.
     */
    private static byte[] unusableRsa(KeyFacts facts) {
        byte[] one = Der.integer(BigInteger.ONE);
        byte[] two = Der.integer(BigInteger.TWO);
        byte[] key = Der.element(Der.SEQUENCE, Der.integer(BigInteger.ZERO), Der.integer(facts.modulus()),
                Der.integer(facts.publicExponent()), Der.integer(BigInteger.valueOf(facts.reference())), two, two, one,
                one, one);
        return pkcs8(key, Der.content(facts.spki(), 0, 0));
    }

    /**
     * Builds an EC key that can't sign, because its private scalar is out of range. JDK 17 doesn't check the range, so
     * we also use the curve secp256k1, which that JDK can't sign with.
     */
    private static byte[] unusableEc(KeyFacts facts) {
        byte[] number = BigInteger.valueOf(facts.reference()).setBit(OVERSIZE_BIT).toByteArray();
        byte[] key = Der.element(Der.SEQUENCE, Der.integer(BigInteger.ONE), Der.element(Der.OCTET_STRING, number));
        return pkcs8(key, EC_ALGORITHM, EcParams.EC_CURVE_SECP256);
    }

    private static byte[] pkcs8(byte[] key, byte[]... algorithmIdentifier) {
        return Der.element(Der.SEQUENCE, Der.integer(BigInteger.ZERO), Der.element(Der.SEQUENCE, algorithmIdentifier),
                Der.element(Der.OCTET_STRING, key));
    }

    /**
     * Throws an exception if the key to import is only a placeholder. Placeholders from earlier localhsm releases would
     * otherwise be imported as valid keys.
     */
    static <E extends Exception> void rejectPlaceholder(Kind kind, byte[] pkcs8, Function<String, E> exception)
            throws E {
        BigInteger number = privateNumber(kind, pkcs8).clearBit(OVERSIZE_BIT);
        if (number.signum() > 0 && number.bitLength() <= Long.SIZE) {
            throw reported(exception.apply("The key is only a reference to a key in an HSM. "
                    + "Load the key from a CloudHSM key store instead"));
        }
    }

    /**
     * Returns the key's private value. Returns 0 if the encoding is malformed, because the HSM reports that error
     * later.
     */
    private static BigInteger privateNumber(Kind kind, byte[] pkcs8) {
        try {
            byte[] key = Der.content(pkcs8, 0, 2);
            return switch (kind) {
                case RSA -> Der.number(key, 0, 3);
                case EC -> Der.number(key, 0, 1);
                default -> Der.number(key, 0);
            };
        } catch (IndexOutOfBoundsException e) {
            return BigInteger.ZERO;
        }
    }

    @Override
    public String getAlgorithm() {
        return algorithm;
    }

    @Override
    public String getFormat() {
        return "PKCS#8";
    }

    @Override
    public byte[] getEncoded() {
        return encoded.clone();
    }
}
