package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyReferenceSpec;
import java.security.Key;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.NoSuchAlgorithmException;
import java.security.NoSuchProviderException;
import java.security.Provider;
import java.security.UnrecoverableKeyException;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import java.util.List;
import localhsm.internal.Refusal;

/** A key store that can also find keys by their attributes or key reference. */
public class KeyStoreWithAttributes extends KeyStore {
    private final CloudHsmKeyStore keys;

    private KeyStoreWithAttributes(CloudHsmKeyStore keys, Provider provider, String type) {
        super(keys, provider, type);
        this.keys = keys;
    }

    public static KeyStoreWithAttributes getInstance(String type) throws KeyStoreException {
        return getInstance(type, KeyStore.getInstance(type).getProvider());
    }

    public static KeyStoreWithAttributes getInstance(String type, String provider)
            throws KeyStoreException, NoSuchProviderException {
        return getInstance(type, KeyStore.getInstance(type, provider).getProvider());
    }

    public static KeyStoreWithAttributes getInstance(String type, Provider provider) throws KeyStoreException {
        if (!(provider instanceof CloudHsmProvider ours) || ours.getService("KeyStore", type) == null) {
            throw reported(new KeyStoreException(type + " not found"));
        }
        return new KeyStoreWithAttributes(new CloudHsmKeyStore(ours.session), provider, type);
    }

    /** Returns the only key that matches, or null if none does. Throws an exception if several keys match. */
    public Key getKey(KeySpec spec)
            throws InvalidKeySpecException, KeyStoreException, NoSuchAlgorithmException, UnrecoverableKeyException {
        return CloudHsmKeyStore.only(getKeys(spec), "attributes");
    }

    /** Returns all keys that match. An empty attribute map matches every key. */
    public List<Key> getKeys(KeySpec spec)
            throws InvalidKeySpecException, KeyStoreException, NoSuchAlgorithmException, UnrecoverableKeyException {
        if (!keys.isLoaded()) {
            throw reported(new KeyStoreException("Uninitialized keystore"));
        }
        try {
            return keys.find(filterOf(spec));
        } catch (InternalException e) {
            Refusal.rethrow(e, Refusal.KEY, InvalidKeySpecException::new);
            throw Refusal.forLookup(e);
        }
    }

    private static List<String> filterOf(KeySpec spec) throws InvalidKeySpecException {
        if (spec instanceof KeyReferenceSpec reference) {
            return List.of("key-reference=0x" + Long.toHexString(reference.getKeyReferenceValue()));
        }
        if (spec instanceof KeyAttributesMap map) {
            return new Attributes(map).filter();
        }
        throw reported(new InvalidKeySpecException(
                "The specification must be a KeyAttributesMap or a KeyReferenceSpec"));
    }

    // We don't know which parameter types AWS's JAR declares, so these overloads provide binary compatibility.

    public Key getKey(KeyAttributesMap spec)
            throws InvalidKeySpecException, KeyStoreException, NoSuchAlgorithmException, UnrecoverableKeyException {
        return getKey((KeySpec) spec);
    }

    public Key getKey(KeyReferenceSpec spec)
            throws InvalidKeySpecException, KeyStoreException, NoSuchAlgorithmException, UnrecoverableKeyException {
        return getKey((KeySpec) spec);
    }

    public List<Key> getKeys(KeyAttributesMap spec)
            throws InvalidKeySpecException, KeyStoreException, NoSuchAlgorithmException, UnrecoverableKeyException {
        return getKeys((KeySpec) spec);
    }
}
