package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyType;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import localhsm.internal.Native;

/** The algorithms of keys: their names in Java, in attributes, and in the engine. */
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

    /** The first that fits, or null. */
    static Kind find(Predicate<Kind> fits) {
        return Stream.of(values()).filter(fits).findFirst().orElse(null);
    }

    /** By any name that keys of other providers have; null if HSMs have no such keys. */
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

    /** The size as the engine takes it: bytes of a secret, bits of a modulus. 3DES keys count with parity or not. */
    <E extends Exception> int size(int bits, Function<String, E> exception) throws E {
        int size = this == RSA ? bits : this == DESEDE && bits == 168 ? 24 : bits / 8;
        if (bits % 8 != 0 || !Native.callAlone("has-size", word, size).flag()) {
            throw reported(
                    exception.apply("Invalid key size: HSMs have no " + algorithm + " keys of " + bits + " bits"),
                    "Use a size that CloudHSM supports, such as 256 bits for AES or 2048 bits for RSA.");
        }
        return size;
    }
}
