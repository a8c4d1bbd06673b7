package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactorySpi;
import javax.crypto.spec.SecretKeySpec;
import localhsm.internal.Answer;

/** Imports and derives secret keys. */
final class CloudHsmSecretKeyFactory extends SecretKeyFactorySpi {
    private final Session session;
    private final Kind kind;

    CloudHsmSecretKeyFactory(Session session, Kind kind) {
        this.session = session;
        this.kind = kind;
    }

    @Override
    protected SecretKey engineGenerateSecret(KeySpec spec) throws InvalidKeySpecException {
        Attributes attributes;
        if (spec instanceof AesCmacKdfParameterSpec derivation) {
            return derive(derivation);
        } else if (spec instanceof KeyAttributesMap map) {
            attributes = new Attributes(map);
        } else if (spec instanceof SecretKeySpec key) {
            attributes = new Attributes().with(KeyAttribute.VALUE, key.getEncoded());
        } else {
            throw reported(new InvalidKeySpecException(
                    "The specification must be a KeyAttributesMap, a SecretKeySpec, or an AesCmacKdfParameterSpec"));
        }
        attributes.require(KeyAttribute.VALUE, InvalidKeySpecException::new);
        CloudHsmKey.noteDefault(session, attributes);
        return (SecretKey) ClearKey.secret(kind, attributes).importInto(session, InvalidKeySpecException::new);
    }

    private SecretKey derive(AesCmacKdfParameterSpec spec) throws InvalidKeySpecException {
        Attributes attributes = new Attributes(spec.attributes);
        int length = attributes.length(kind, InvalidKeySpecException::new);
        try {
            Answer key = new UsedKey(session, spec.base, Kind.AES).useChecked(base -> session.call("derive",
                    spec.input.counterWidthBits, spec.input.prefix, spec.input.suffix, base, kind.word, length,
                    attributes.template(kind, ObjectClassType.SECRET_KEY)));
            return (SecretKey) CloudHsmKey.read(session, key);
        } catch (InvalidKeyException e) {
            throw new InvalidKeySpecException(e.getMessage(), e.getCause());
        }
    }

    static byte[] encodingOf(Key key, Kind kind) throws InvalidKeySpecException {
        if (key == null || Kind.named(key.getAlgorithm()) != kind) {
            throw reported(new InvalidKeySpecException("The key's algorithm must be " + kind.algorithm));
        }
        byte[] encoded = key.getEncoded();
        if (encoded == null) {
            String fix = key instanceof CloudHsmKey ours && !ours.session.extractsKeys()
                    ? "To allow key extraction, " + ours.howToEnableExtraction()
                    : "Create the key with KeyAttribute.EXTRACTABLE set to true.";
            throw reported(new InvalidKeySpecException("The key cannot be exported in plaintext"), fix);
        }
        return encoded;
    }

    @Override
    protected KeySpec engineGetKeySpec(SecretKey key, Class<?> wanted) throws InvalidKeySpecException {
        if (wanted == null || !wanted.isAssignableFrom(SecretKeySpec.class)) {
            throw reported(new InvalidKeySpecException("A secret key can be converted only to a SecretKeySpec"));
        }
        return new SecretKeySpec(encodingOf(key, kind), kind.algorithm);
    }

    @Override
    protected SecretKey engineTranslateKey(SecretKey key) throws InvalidKeyException {
        return (SecretKey) ClearKey.translate(session, key, kind);
    }
}
