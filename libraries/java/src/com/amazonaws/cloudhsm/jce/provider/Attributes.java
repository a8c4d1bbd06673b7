package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.MldsaAlgorithm;
import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyType;
import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import java.math.BigInteger;
import java.security.InvalidAlgorithmParameterException;
import java.security.spec.ECPoint;
import java.security.spec.InvalidKeySpecException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import localhsm.internal.Refusal;

/** Holds a copy of an application's key attributes, and converts them to the syntax of the native library. */
final class Attributes {
    /** The attributes that default to true in the JCE provider, in addition to the HSM's own defaults. */
    private static final Map<ObjectClassType, List<KeyAttribute>> DEFAULTS = Map.of(
            ObjectClassType.PUBLIC_KEY, List.of(KeyAttribute.VERIFY, KeyAttribute.ENCRYPT, KeyAttribute.WRAP),
            ObjectClassType.PRIVATE_KEY, List.of(KeyAttribute.SIGN, KeyAttribute.DECRYPT, KeyAttribute.UNWRAP),
            ObjectClassType.SECRET_KEY,
                    List.of(KeyAttribute.ENCRYPT, KeyAttribute.DECRYPT, KeyAttribute.WRAP, KeyAttribute.UNWRAP));

    /** The attributes that contain key material. PUBLIC_EXPONENT is omitted, because it is a generator's parameter. */
    private static final List<KeyAttribute> MATERIAL = List.of(KeyAttribute.VALUE, KeyAttribute.EC_POINT,
            KeyAttribute.MODULUS, KeyAttribute.PRIVATE_EXPONENT, KeyAttribute.PRIME_P, KeyAttribute.PRIME_Q,
            KeyAttribute.PRIME_EXPONENT_P, KeyAttribute.PRIME_EXPONENT_Q, KeyAttribute.CRT_COEFFICIENT);

    private final Map<KeyAttribute, Object> values = new EnumMap<>(KeyAttribute.class);

    Attributes() {}

    Attributes(KeyAttributesMap map) {
        for (KeyAttribute attribute : KeyAttribute.values()) {
            with(attribute, map.get(attribute));
        }
    }

    /** Copies the attributes of a key to be generated. In strict mode, rejects attributes that contain key material. */
    static Attributes forGenerator(Session session, KeyAttributesMap map) throws InvalidAlgorithmParameterException {
        Attributes given = new Attributes(map);
        List<String> names = MATERIAL.stream().filter(given.values::containsKey).map(KeyAttribute::name).toList();
        if (!names.isEmpty()) {
            String fix = "Remove " + String.join(", ", names) + " from the generator's attributes. To import existing"
                    + " key material, use KeyFactory or SecretKeyFactory.";
            try {
                session.callWithFixes(Map.of("STRICT", fix), "check-leniency", "generator-material");
            } catch (InternalException e) {
                throw Refusal.of(e).asCauseOf(new InvalidAlgorithmParameterException(e.getMessage()));
            }
        }
        return given;
    }

    Attributes with(KeyAttribute attribute, Object value) {
        if (value != null) {
            values.put(attribute, value instanceof BigInteger number ? number.toByteArray() : value);
        }
        return this;
    }

    Object get(KeyAttribute attribute) {
        return values.get(attribute);
    }

    <E extends Exception> Object require(KeyAttribute attribute, Function<String, E> exception) throws E {
        if (!values.containsKey(attribute)) {
            throw reported(exception.apply("The attribute " + attribute + " is required"));
        }
        return values.get(attribute);
    }

    /** Returns the length of a new secret key in bytes, based on the SIZE attribute. */
    <E extends Exception> int length(Kind kind, Function<String, E> exception) throws E {
        boolean isImplied = kind == Kind.DESEDE && get(KeyAttribute.SIZE) == null;
        return kind.size(isImplied ? 192 : (Integer) require(KeyAttribute.SIZE, exception), exception);
    }

    /**
     * Converts an enum constant to cloudhsm-cli's spelling. For example, WRAP_WITH_TRUSTED becomes "wrap-with-trusted".
     */
    static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Formats an attribute value in cloudhsm-cli syntax. */
    static String text(Object value) {
        if (value instanceof byte[] bytes) {
            return "0x" + HexFormat.of().formatHex(bytes);
        }
        if (value instanceof KeyType type) {
            return Kind.find(kind -> kind.type == type).word;
        }
        if (value instanceof MldsaAlgorithm algorithm) {
            return algorithm.name().replace("MlDsa", "ML-DSA-");
        }
        return value instanceof ObjectClassType keyClass ? word(keyClass) : value.toString();
    }

    /**
     * Returns the template arguments for a native operation that creates a key. Read-only attributes are passed
     * through, so that the HSM rejects them.
     */
    Object[] template(Kind kind, ObjectClassType keyClass) {
        Map<KeyAttribute, Object> all = new EnumMap<>(values);
        boolean onlySigns = kind == Kind.ED25519 || kind == Kind.ML_DSA;
        for (KeyAttribute attribute : DEFAULTS.get(keyClass)) {
            boolean isForSignatures = attribute == KeyAttribute.SIGN || attribute == KeyAttribute.VERIFY;
            all.putIfAbsent(attribute, isForSignatures || !onlySigns);
        }
        boolean isToken = Boolean.TRUE.equals(all.remove(KeyAttribute.TOKEN));
        all.remove(KeyAttribute.TRUSTED, false);
        all.remove(KeyAttribute.KEY_TYPE, kind.type);
        all.remove(KeyAttribute.OBJECT_CLASS, keyClass);
        List<String> words = new ArrayList<>();
        all.forEach((attribute, value) -> {
            if (value instanceof Boolean || attribute == KeyAttribute.ID || attribute == KeyAttribute.KEY_TYPE) {
                words.add(word(attribute) + "=" + text(value));
            } else if (attribute == KeyAttribute.OBJECT_CLASS) {
                words.add("class=" + text(value));
            }
        });
        return new Object[] {all.getOrDefault(KeyAttribute.LABEL, ""), isToken ? 1 : 0, words};
    }

    /** Returns a search filter that matches keys with these attributes. */
    List<String> filter() throws InvalidKeySpecException {
        List<String> words = new ArrayList<>();
        for (Map.Entry<KeyAttribute, Object> entry : values.entrySet()) {
            words.add("attr." + condition(entry.getKey(), entry.getValue()));
        }
        return words;
    }

    private String condition(KeyAttribute attribute, Object value) throws InvalidKeySpecException {
        return switch (attribute) {
            case OBJECT_CLASS -> "class=" + text(value);
            case SIZE -> "key-length-bytes=" + ((Integer) value % 8 == 0 ? (Integer) value / 8 : 0);
            case MODULUS_BITS -> "modulus-size-bits=" + value;
            case MODULUS, PUBLIC_EXPONENT -> word(attribute) + "=0x" + new BigInteger(1, (byte[]) value).toString(16);
            case EC_PARAMS ->
                "curve=" + (Objects.deepEquals(value, EcParams.EC_CURVE_ED25519) ? "ed25519" : curve().word);
            case EC_POINT -> "ec-point=" + text(
                    value instanceof ECPoint point ? Der.element(Der.OCTET_STRING, curve().encode(point)) : value);
            case VALUE, PRIVATE_EXPONENT, PRIME_P, PRIME_Q, PRIME_EXPONENT_P, PRIME_EXPONENT_Q, CRT_COEFFICIENT ->
                throw reported(new InvalidKeySpecException(
                        "You can't search for keys by the secret attribute " + attribute));
            default -> word(attribute) + "=" + text(value);
        };
    }

    Curve curve() throws InvalidKeySpecException {
        return Curve.of(get(KeyAttribute.EC_PARAMS), InvalidKeySpecException::new);
    }
}
