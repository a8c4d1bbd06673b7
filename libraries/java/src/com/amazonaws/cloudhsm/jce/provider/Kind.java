package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyType;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import localhsm.internal.Native;

/** The supported key algorithms. Each has a JCA name, a KeyType attribute value, and a name in the native library. */
enum Kind {
    AES("AES", KeyType.AES, "aes"),
    DESEDE("DESede", KeyType.DESEDE, "des3"),
    GENERIC_SECRET("GenericSecret", KeyType.GENERIC_SECRET, "generic-secret"),
    RSA("RSA", KeyType.RSA, "rsa"),
    EC("EC", KeyType.EC, "ec"),
    ED25519("EdDSA", KeyType.EC, "ec"),
    ML_DSA("ML-DSA", KeyType.MLDSA, "ml-dsa");

    final String algorithm;
    final KeyType type;
    final String word;

    Kind(String algorithm, KeyType type, String word) {
        this.algorithm = algorithm;
        this.type = type;
        this.word = word;
    }

    /** Returns the first algorithm that matches the predicate, or null. */
    static Kind find(Predicate<Kind> fits) {
        return Stream.of(values()).filter(fits).findFirst().orElse(null);
    }

    /** Finds an algorithm by its JCA name or a common alias. Returns null if CloudHSM doesn't support the algorithm. */
    static Kind named(String algorithm) {
        String name = String.valueOf(algorithm).toUpperCase(Locale.ROOT);
        return switch (name) {
            case "ECDSA", "ECDH" -> EC;
            case "ED25519" -> ED25519;
            case "TRIPLEDES" -> DESEDE;
            default -> name.startsWith("HMAC") ? GENERIC_SECRET : find(kind -> kind.algorithm.equalsIgnoreCase(name));
        };
    }

    boolean isSecret() {
        return compareTo(GENERIC_SECRET) <= 0;
    }

    /**
     * Validates a key size, and converts it to the native library's unit: bytes for secret keys, or bits for RSA. A
     * 3DES size may include the parity bits (192) or exclude them (168).
     */
    <E extends Exception> int size(int bits, Function<String, E> exception) throws E {
        int size = this == RSA ? bits : this == DESEDE && bits == 168 ? 24 : bits / 8;
        if (bits % 8 != 0 || !Native.callAlone("has-size", word, size).flag()) {
            throw reported(exception.apply(
                    "Invalid key size: CloudHSM doesn't support " + bits + "-bit " + algorithm + " keys"),
                    "Use a size that CloudHSM supports, such as 256 bits for AES or 2048 bits for RSA.");
        }
        return size;
    }
}
