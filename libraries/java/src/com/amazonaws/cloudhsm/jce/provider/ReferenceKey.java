package com.amazonaws.cloudhsm.jce.provider;

import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.security.PrivateKey;

/**
 * What stands for a private key in the file of a key store: a PKCS #8 of the same algorithm, with the reference in
 * place of the secret. Applications copy such entries with the JDK's own key store, which has to parse them.
 */
final class ReferenceKey implements PrivateKey {
    private static final long serialVersionUID = 1L;

    private final String algorithm;
    private final byte[] encoded;

    ReferenceKey(KeyFacts facts) {
        BigInteger reference = BigInteger.valueOf(facts.reference());
        byte[] zero = Der.integer(BigInteger.ZERO);
        byte[] key = switch (facts.kind()) {
            case RSA -> Der.element(Der.SEQUENCE, zero, Der.integer(facts.modulus()), zero, Der.integer(reference),
                    zero, zero, zero, zero, zero);
            case EC -> Der.element(Der.SEQUENCE, Der.integer(BigInteger.ONE),
                    Der.element(Der.OCTET_STRING, facts.curve().join(reference)));
            default -> Der.element(Der.OCTET_STRING, ByteBuffer.allocate(32).putLong(24, facts.reference()).array());
        };
        algorithm = facts.kind().algorithm;
        encoded = Der.element(Der.SEQUENCE, zero, Der.element(Der.SEQUENCE, Der.content(facts.spki(), 0, 0)),
                Der.element(Der.OCTET_STRING, key));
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
