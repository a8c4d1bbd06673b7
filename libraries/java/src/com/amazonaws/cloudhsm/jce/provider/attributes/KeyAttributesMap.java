package com.amazonaws.cloudhsm.jce.provider.attributes;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.KeySpec;
import java.util.EnumMap;
import java.util.Map;

/** A set of attributes for creating or finding a key. */
public class KeyAttributesMap implements AlgorithmParameterSpec, KeySpec {
    final Map<KeyAttribute, Object> values = new EnumMap<>(KeyAttribute.class);

    /** Sets an attribute. Returns its previous value, or null. */
    public Object put(KeyAttribute attribute, Object value) throws AddAttributeException {
        if (attribute == null) {
            throw reported(new AddAttributeException("The attribute is null"));
        }
        attribute.check(value);
        return values.put(attribute, value instanceof byte[] bytes ? bytes.clone() : value);
    }

    public void putAll(KeyAttributesMap other) throws AddAttributeException {
        values.putAll(other.values);
    }

    public Object get(KeyAttribute attribute) {
        Object value = values.get(attribute);
        return value instanceof byte[] bytes ? bytes.clone() : value;
    }

    public Object remove(KeyAttribute attribute) {
        return values.remove(attribute);
    }

    /** Lists only the attribute names, because the values may be secret. */
    @Override
    public String toString() {
        return "KeyAttributesMap" + values.keySet();
    }

    KeyAttributesMap copy() {
        KeyAttributesMap copy = new KeyAttributesMap();
        copy.values.putAll(values);
        return copy;
    }
}
