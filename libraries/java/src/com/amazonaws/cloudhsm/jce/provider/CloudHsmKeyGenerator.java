package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidParameterException;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.KeyGeneratorSpi;
import javax.crypto.SecretKey;

/** Generates secret keys. */
final class CloudHsmKeyGenerator extends KeyGeneratorSpi {
    private final Session session;
    private final Kind kind;
    /** The key size that the algorithm name implies, or 0 if the attributes must specify a SIZE. */
    private final int impliedBits;
    private Attributes attributes;
    private int length;

    CloudHsmKeyGenerator(Session session, Kind kind, int impliedBits) {
        this.session = session;
        this.kind = kind;
        this.impliedBits = impliedBits;
        engineInit(null);
    }

    @Override
    protected void engineInit(SecureRandom unused) {
        engineInit(impliedBits != 0 ? impliedBits : 256, unused);
    }

    @Override
    protected void engineInit(int bits, SecureRandom unused) {
        length = kind.size(bits, InvalidParameterException::new);
        attributes = new Attributes();
    }

    @Override
    protected void engineInit(AlgorithmParameterSpec spec, SecureRandom unused)
            throws InvalidAlgorithmParameterException {
        if (!(spec instanceof KeyAttributesMap map)) {
            throw reported(new InvalidAlgorithmParameterException("The parameters must be a KeyAttributesMap"));
        }
        Attributes given = Attributes.forGenerator(session, map);
        boolean isImplied = impliedBits != 0 && given.get(KeyAttribute.SIZE) == null;
        length = isImplied ? impliedBits / 8 : given.length(kind, InvalidAlgorithmParameterException::new);
        attributes = given;
    }

    @Override
    protected SecretKey engineGenerateKey() {
        CloudHsmKey.noteDefault(session, attributes);
        Object[] template = attributes.template(kind, ObjectClassType.SECRET_KEY);
        return (SecretKey) CloudHsmKey.read(session, session.call("generate", kind.word, length, template));
    }
}
