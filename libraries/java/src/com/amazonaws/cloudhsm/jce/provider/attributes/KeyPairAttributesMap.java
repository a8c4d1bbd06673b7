package com.amazonaws.cloudhsm.jce.provider.attributes;

import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;
import java.security.spec.AlgorithmParameterSpec;

/** The attributes of the public and private keys for generating a key pair. */
public class KeyPairAttributesMap implements AlgorithmParameterSpec {
    private final KeyAttributesMap publicKey;
    private final KeyAttributesMap privateKey;

    public KeyPairAttributesMap() {
        this(new KeyAttributesMap(), new KeyAttributesMap());
    }

    public KeyPairAttributesMap(KeyAttributesMap publicKey, KeyAttributesMap privateKey) {
        this.publicKey = publicKey.copy();
        this.privateKey = privateKey.copy();
    }

    public KeyAttributesMap getPublic() {
        return publicKey;
    }

    public KeyAttributesMap getPrivate() {
        return privateKey;
    }

    /** Returns an attribute of the public key, or null if it isn't set. */
    public Object getPublic(KeyAttribute attribute) {
        return publicKey.get(attribute);
    }

    /** Returns an attribute of the private key, or null if it isn't set. */
    public Object getPrivate(KeyAttribute attribute) {
        return privateKey.get(attribute);
    }

    /** Sets an attribute of the public key. Returns its previous value, or null. */
    public Object putPublic(KeyAttribute attribute, Object value) throws AddAttributeException {
        return publicKey.put(attribute, value);
    }

    /** Sets an attribute of the private key. Returns its previous value, or null. */
    public Object putPrivate(KeyAttribute attribute, Object value) throws AddAttributeException {
        return privateKey.put(attribute, value);
    }

    public void putAll(KeyPairAttributesMap other) throws AddAttributeException {
        publicKey.putAll(other.publicKey);
        privateKey.putAll(other.privateKey);
    }
}
