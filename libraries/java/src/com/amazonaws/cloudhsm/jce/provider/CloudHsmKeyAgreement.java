package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import com.amazonaws.cloudhsm.jce.provider.spec.EcdhWithX963KdfParamSpec;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.security.interfaces.ECKey;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.KeyAgreementSpi;
import javax.crypto.SecretKey;
import localhsm.internal.Answer;

/** ECDH with the key derivation of ANSI X9.63. The result is a key in the HSM. */
final class CloudHsmKeyAgreement extends KeyAgreementSpi {
    private static final String NEEDS = "The agreement needs a KeyAttributesMap or an EcdhWithX963KdfParamSpec";

    private final Session session;
    private final Hash hash;
    private UsedKey key;
    private Attributes attributes;
    private byte[] sharedInfo;
    private byte[] point;

    CloudHsmKeyAgreement(Session session, Hash hash) {
        this.session = session;
        this.hash = hash;
    }

    @Override
    protected void engineInit(Key given, SecureRandom unused) throws InvalidKeyException {
        throw new InvalidKeyException(NEEDS);
    }

    @Override
    protected void engineInit(Key given, AlgorithmParameterSpec spec, SecureRandom unused)
            throws InvalidKeyException, InvalidAlgorithmParameterException {
        key = null;
        point = null;
        if (spec instanceof KeyAttributesMap map) {
            attributes = new Attributes(map);
            sharedInfo = null;
        } else if (spec instanceof EcdhWithX963KdfParamSpec x963) {
            attributes = new Attributes(x963.getKeyAttributesMap());
            sharedInfo = x963.getSharedInfo();
        } else {
            throw new InvalidAlgorithmParameterException(NEEDS);
        }
        if (!(given instanceof ECPrivateKey)) {
            throw new InvalidKeyException("The key must be an EC private key");
        }
        key = new UsedKey(session, given, Kind.EC);
    }

    @Override
    protected Key engineDoPhase(Key other, boolean isLast) throws InvalidKeyException {
        if (key == null || !isLast) {
            throw new IllegalStateException("Call init, and then doPhase once, with lastPhase true");
        }
        Curve curve = Curve.of(((ECKey) key.given).getParams(), InvalidKeyException::new);
        if (!(other instanceof ECPublicKey peer) || Curve.of(peer.getParams(), InvalidKeyException::new) != curve) {
            throw new InvalidKeyException("The other key must be an EC public key on " + curve.word);
        }
        point = curve.encode(peer.getW());
        return null;
    }

    @Override
    protected SecretKey engineGenerateSecret(String algorithm) throws NoSuchAlgorithmException, InvalidKeyException {
        if (point == null) {
            throw new IllegalStateException("Call doPhase first");
        }
        Kind kind = Kind.named(algorithm);
        if (kind == null || !kind.isSecret()) {
            throw new NoSuchAlgorithmException("The algorithm must be AES, DESede or GenericSecret, not " + algorithm);
        }
        int length = attributes.length(kind, InvalidKeyException::new);
        Answer made = key.useChecked(base -> session.call("agree", hash.name(), point, sharedInfo, base, kind.word,
                length, attributes.template(kind, ObjectClassType.SECRET_KEY)));
        point = null;
        return (SecretKey) CloudHsmKey.read(session, made);
    }

    @Override
    protected byte[] engineGenerateSecret() {
        throw new UnsupportedOperationException("The secret stays in the HSM. Call generateSecret(\"AES\")");
    }

    @Override
    protected int engineGenerateSecret(byte[] output, int offset) {
        return engineGenerateSecret().length;
    }
}
