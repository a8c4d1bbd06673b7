package com.amazonaws.cloudhsm.jce.provider.attributes;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.MldsaAlgorithm;
import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.util.ArrayList;
import java.util.List;

/** The attributes of a key. Each constant lists the Java types that are allowed for its value. */
public enum KeyAttribute {
    ALWAYS_SENSITIVE(Boolean.class),
    DECRYPT(Boolean.class),
    DERIVE(Boolean.class),
    DESTROYABLE(Boolean.class),
    ENCRYPT(Boolean.class),
    EXTRACTABLE(Boolean.class),
    LOCAL(Boolean.class),
    MODIFIABLE(Boolean.class),
    NEVER_EXTRACTABLE(Boolean.class),
    PRIVATE(Boolean.class),
    SENSITIVE(Boolean.class),
    SIGN(Boolean.class),
    TOKEN(Boolean.class),
    TRUSTED(Boolean.class),
    UNWRAP(Boolean.class),
    VERIFY(Boolean.class),
    WRAP(Boolean.class),
    WRAP_WITH_TRUSTED(Boolean.class),
    LABEL(String.class),
    ID(byte[].class),
    KEY_TYPE(KeyType.class),
    OBJECT_CLASS(ObjectClassType.class),
    /** The key size in bits. */
    SIZE(Integer.class),
    VALUE(byte[].class),
    MLDSA_ALGORITHM(MldsaAlgorithm.class),
    EC_PARAMS(byte[].class, ECParameterSpec.class),
    EC_POINT(byte[].class, ECPoint.class),
    MODULUS_BITS(Integer.class),
    MODULUS(byte[].class),
    PUBLIC_EXPONENT(byte[].class),
    PRIVATE_EXPONENT(byte[].class),
    PRIME_P(byte[].class),
    PRIME_Q(byte[].class),
    PRIME_EXPONENT_P(byte[].class),
    PRIME_EXPONENT_Q(byte[].class),
    CRT_COEFFICIENT(byte[].class);

    private final Class<?>[] types;

    KeyAttribute(Class<?>... types) {
        this.types = types;
    }

    void check(Object value) throws AddAttributeException {
        List<String> names = new ArrayList<>();
        for (Class<?> type : types) {
            if (type.isInstance(value)) {
                return;
            }
            names.add(type.getSimpleName());
        }
        throw reported(new AddAttributeException(
                "The attribute " + this + " requires a value of type " + String.join(" or ", names)
                + ", not " + (value == null ? "null" : value.getClass().getSimpleName())));
    }
}
