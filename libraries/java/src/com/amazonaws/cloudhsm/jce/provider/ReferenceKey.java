package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import java.math.BigInteger;
import java.security.PrivateKey;
import java.util.HexFormat;
import java.util.function.Function;

/**
 * What stands for a private key in the file of a key store: a PKCS #8 with the reference in place of the secret.
 * Applications copy such entries with the JDK's own key store, so it must parse. Signing with it must fail.
 */
final class ReferenceKey implements PrivateKey {
    private static final long serialVersionUID = 1L;

    /** id-ecPublicKey of RFC 5480. */
    private static final byte[] EC_ALGORITHM = HexFormat.of().parseHex("06072a8648ce3d0201");
    /** OpenSSL signs with private numbers of up to 768 bits, whatever the curve. */
    private static final int OVERSIZE_BIT = 800;

    private final String algorithm;
    private final byte[] encoded;

    /** Any bytes make a valid key of Ed25519 or ML-DSA, so an EC key stands for those, too. */
    ReferenceKey(KeyFacts facts) {
        boolean isRsa = facts.kind() == Kind.RSA;
        algorithm = (isRsa ? Kind.RSA : Kind.EC).algorithm;
        encoded = isRsa ? unusableRsa(facts) : unusableEc(facts);
    }

    /** The JDK checks its result only if no number is 0. OpenSSL fails only if a prime is even. */
    private static byte[] unusableRsa(KeyFacts facts) {
        byte[] one = Der.integer(BigInteger.ONE);
        byte[] two = Der.integer(BigInteger.TWO);
        byte[] key = Der.element(Der.SEQUENCE, Der.integer(BigInteger.ZERO), Der.integer(facts.modulus()),
                Der.integer(facts.publicExponent()), Der.integer(BigInteger.valueOf(facts.reference())), two, two, one,
                one, one);
        return pkcs8(key, Der.content(facts.spki(), 0, 0));
    }

    /** The private number is out of range. JDK 17 does not check that, but it does not sign on secp256k1. */
    private static byte[] unusableEc(KeyFacts facts) {
        byte[] number = BigInteger.valueOf(facts.reference()).setBit(OVERSIZE_BIT).toByteArray();
        byte[] key = Der.element(Der.SEQUENCE, Der.integer(BigInteger.ONE), Der.element(Der.OCTET_STRING, number));
        return pkcs8(key, EC_ALGORITHM, EcParams.EC_CURVE_SECP256);
    }

    private static byte[] pkcs8(byte[] key, byte[]... algorithmIdentifier) {
        return Der.element(Der.SEQUENCE, Der.integer(BigInteger.ZERO), Der.element(Der.SEQUENCE, algorithmIdentifier),
                Der.element(Der.OCTET_STRING, key));
    }

    /** Refuses to import a reference. Those in the key store files of earlier releases would make valid keys. */
    static <E extends Exception> void refuse(Kind kind, byte[] pkcs8, Function<String, E> exception) throws E {
        BigInteger number = privateNumber(kind, pkcs8).clearBit(OVERSIZE_BIT);
        if (number.signum() > 0 && number.bitLength() <= Long.SIZE) {
            throw reported(exception.apply("The key is only a reference to a key in an HSM. "
                    + "Get that key from a key store of the type CloudHSM"));
        }
    }

    /** 0 if the encoding is malformed, which the HSM reports. */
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
