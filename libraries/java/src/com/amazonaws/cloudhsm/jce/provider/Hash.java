package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import java.security.InvalidAlgorithmParameterException;
import java.security.MessageDigest;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.MGF1ParameterSpec;

/** The supported hash functions. Messages are hashed locally, not in the HSM. */
enum Hash {
    SHA1("SHA-1", 20, 16288),
    SHA224("SHA-224", 28, 16256),
    SHA256("SHA-256", 32, 16288),
    SHA384("SHA-384", 48, 16224),
    SHA512("SHA-512", 64, 16224);

    final String algorithm;
    final int length;
    /** Maximum message length for an HMAC, in bytes. */
    final int hmacLimit;

    Hash(String algorithm, int length, int hmacLimit) {
        this.algorithm = algorithm;
        this.length = length;
        this.hmacLimit = hmacLimit;
    }

    MessageDigest digest() {
        return Jdk.get(() -> MessageDigest.getInstance(algorithm, "SUN"));
    }

    private boolean hasName(String name) {
        return algorithm.equalsIgnoreCase(name) || name().equalsIgnoreCase(name);
    }

    /**
     * Returns the hash function that OAEP or PSS parameters specify. If the algorithm name implies a hash function,
     * pass it as {@code named} to require a match. Otherwise, pass null.
     */
    static Hash of(String digest, String mgf, AlgorithmParameterSpec mgfSpec, Hash named)
            throws InvalidAlgorithmParameterException {
        for (Hash hash : named == null ? values() : new Hash[] {named}) {
            if (hash.hasName(digest) && "MGF1".equalsIgnoreCase(mgf)
                    && mgfSpec instanceof MGF1ParameterSpec mgf1 && hash.hasName(mgf1.getDigestAlgorithm())) {
                return hash;
            }
        }
        throw reported(new InvalidAlgorithmParameterException("The parameters must specify "
                + (named == null ? "a SHA-1 or SHA-2 hash" : named.algorithm) + ", and MGF1 with the same hash"),
                "Specify the same hash function for the digest and for MGF1.");
    }
}
