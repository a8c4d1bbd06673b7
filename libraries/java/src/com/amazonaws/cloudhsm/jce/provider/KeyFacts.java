package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.Locale;
import localhsm.internal.Answer;

/**
 * A key's properties at the time that it was created or found. {@code parameter} is the key's curve or ML-DSA parameter
 * set, or an empty string for other key types.
 */
record KeyFacts(
        long reference, ObjectClassType keyClass, Kind kind, String label, String parameter, int length, byte[] spki) {

    static KeyFacts read(Answer answer) {
        long reference = answer.number();
        ObjectClassType keyClass = ObjectClassType.valueOf(answer.text().toUpperCase(Locale.ROOT).replace('-', '_'));
        String type = answer.text();
        String label = answer.text();
        String parameter = answer.text();
        Kind kind = parameter.equals("ed25519") ? Kind.ED25519 : Kind.find(each -> each.word.equals(type));
        return new KeyFacts(reference, keyClass, kind, label, parameter, (int) answer.number(), answer.blob());
    }

    /** Returns the subjectPublicKey field of the key's SubjectPublicKeyInfo. */
    byte[] publicBits() {
        byte[] bits = Der.content(spki, 0, 1);
        return Arrays.copyOfRange(bits, 1, bits.length);
    }

    BigInteger modulus() {
        return Der.number(publicBits(), 0, 0);
    }

    BigInteger publicExponent() {
        return Der.number(publicBits(), 0, 1);
    }

    Curve curve() {
        return Curve.valueOf(parameter.toUpperCase(Locale.ROOT));
    }
}
