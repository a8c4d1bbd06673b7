package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.PublicKey;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.crypto.SecretKey;
import localhsm.internal.Refusal;

/** A plaintext key to import. The key material is either in {@code encoded} or in the attributes. */
record ClearKey(Kind kind, ObjectClassType keyClass, String curve, byte[] encoded, Attributes attributes) {

    /** Converts a key from another provider so that it can be imported. */
    static ClearKey of(Key key, Kind kind) throws InvalidKeyException {
        if (key == null) {
            throw reported(new InvalidKeyException("The key is null"));
        }
        if (kind == null) {
            throw reported(new InvalidKeyException("CloudHSM doesn't support the key algorithm " + key.getAlgorithm()));
        }
        // Like the JDK's providers, accept a secret key of any algorithm as an HMAC key.
        if (kind.isSecret() != key instanceof SecretKey
                || kind != Kind.GENERIC_SECRET && kind != Kind.named(key.getAlgorithm())) {
            throw reported(wrongAlgorithm(key, kind));
        }
        byte[] bytes = key.getEncoded();
        if (bytes == null) {
            throw reported(
                    new InvalidKeyException("The key belongs to another provider and can't be exported in plaintext"),
                    "Use the key with the provider that created it.");
        }
        if (kind.isSecret()) {
            return secret(kind, new Attributes().with(KeyAttribute.VALUE, bytes));
        }
        ObjectClassType keyClass = key instanceof PublicKey ? ObjectClassType.PUBLIC_KEY : ObjectClassType.PRIVATE_KEY;
        return fromEncoding(kind, keyClass, bytes, InvalidKeyException::new);
    }

    static <E extends Exception> ClearKey fromEncoding(
            Kind kind, ObjectClassType keyClass, byte[] encoded, Function<String, E> exception) throws E {
        if (keyClass == ObjectClassType.PRIVATE_KEY) {
            ReferenceKey.rejectPlaceholder(kind, encoded, exception);
        }
        return new ClearKey(kind, keyClass, "", encoded, new Attributes());
    }

    static InvalidKeyException wrongAlgorithm(Key key, Kind kind) {
        return new InvalidKeyException("The key's algorithm must be " + kind.algorithm + ", not " + key.getAlgorithm());
    }

    static ClearKey secret(Kind kind, Attributes attributes) {
        return new ClearKey(kind, ObjectClassType.SECRET_KEY, "", null, attributes);
    }

    /** Returns the key unchanged if it already belongs to this session. Otherwise, imports it as a session key. */
    static CloudHsmKey translate(Session session, Key key, Kind kind) throws InvalidKeyException {
        UsedKey used = new UsedKey(session, key, kind);
        return used.own != null ? used.own : used.foreign.importInto(session, InvalidKeyException::new);
    }

    CloudHsmKey importInto(Session session) {
        Object[] numbers = Stream.of(KeyAttribute.VALUE, KeyAttribute.EC_POINT, KeyAttribute.MODULUS,
                        KeyAttribute.PUBLIC_EXPONENT, KeyAttribute.PRIVATE_EXPONENT, KeyAttribute.PRIME_P,
                        KeyAttribute.PRIME_Q)
                .map(attribute -> attributes.get(attribute) instanceof byte[] bytes ? bytes : null)
                .toArray();
        Map<String, String> fixes =
                kind == Kind.AES ? Map.of("KEY_NUMBERS", "Use an AES key of 16, 24, or 32 bytes.") : Map.of();
        return CloudHsmKey.read(session, session.callWithFixes(fixes, "import", kind.word, Attributes.word(keyClass),
                curve, encoded, numbers, attributes.template(kind, keyClass)));
    }

    <E extends Exception> CloudHsmKey importInto(Session session, Function<String, E> exception) throws E {
        try {
            return importInto(session);
        } catch (InternalException e) {
            Refusal.rethrow(e, Refusal.KEY, exception);
            throw e;
        }
    }
}
