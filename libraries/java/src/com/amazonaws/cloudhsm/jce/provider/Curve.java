package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import java.math.BigInteger;
import java.security.AlgorithmParameters;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.util.Arrays;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import localhsm.internal.Buffer;

/** The elliptic curves that are supported for ECDSA and ECDH. */
enum Curve {
    SECP224R1(224, EcParams.EC_CURVE_PRIME224),
    SECP256R1(256, EcParams.EC_CURVE_PRIME256),
    SECP256K1(256, EcParams.EC_CURVE_SECP256),
    SECP384R1(384, EcParams.EC_CURVE_PRIME384),
    SECP521R1(521, EcParams.EC_CURVE_SECP521);

    final String word = name().toLowerCase(Locale.ROOT);
    private final int bits;
    private final byte[] oid;
    private volatile ECParameterSpec spec;

    Curve(int bits, byte[] oid) {
        this.bits = bits;
        this.oid = oid.clone();
    }

    /** Finds a curve by its name, size in bits, DER-encoded object identifier, or ECParameterSpec. */
    static <E extends Exception> Curve of(Object given, Function<String, E> exception) throws E {
        for (Curve curve : values()) {
            if (curve.is(given)) {
                return curve;
            }
        }
        throw reported(exception.apply(
                "The curve (EC_PARAMS) must be secp224r1, secp256r1, secp256k1, secp384r1, or secp521r1"));
    }

    private boolean is(Object given) {
        if (given instanceof String name) {
            return name.equalsIgnoreCase(word) || name.matches("(?i)(NIST )?P-" + bits + "|prime" + bits + "v1");
        }
        if (given instanceof ECParameterSpec other) {
            return other.getCurve().equals(spec().getCurve()) && other.getGenerator().equals(spec().getGenerator());
        }
        return given instanceof byte[] der ? Arrays.equals(der, oid) : Objects.equals(given, bits);
    }

    ECParameterSpec spec() {
        if (spec == null) {
            AlgorithmParameters parameters = Jdk.parameters("EC", "SunEC", new ECGenParameterSpec(word));
            spec = Jdk.get(() -> parameters.getParameterSpec(ECParameterSpec.class));
        }
        return spec;
    }

    /** Returns the size of a coordinate in bytes. */
    int width() {
        return (bits + 7) / 8;
    }

    /**
     * Concatenates the numbers, padding each to the size of a coordinate. Returns an empty array if a number is out of
     * range.
     */
    byte[] join(BigInteger... numbers) {
        byte[] joined = new byte[numbers.length * width()];
        for (int i = 0; i < numbers.length; i++) {
            if (numbers[i] == null || numbers[i].signum() < 0 || numbers[i].bitLength() > bits) {
                return new byte[0];
            }
            byte[] bytes = numbers[i].toByteArray();
            int count = Math.min(bytes.length, width());
            System.arraycopy(bytes, bytes.length - count, joined, (i + 1) * width() - count, count);
        }
        return joined;
    }

    /** Encodes a point in the uncompressed format of ANSI X9.62. */
    byte[] encode(ECPoint point) {
        return new Buffer().addNumber(4, 1).add(join(point.getAffineX(), point.getAffineY())).take();
    }
}
