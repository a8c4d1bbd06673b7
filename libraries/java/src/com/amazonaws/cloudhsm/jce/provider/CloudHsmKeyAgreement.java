package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import com.amazonaws.cloudhsm.jce.provider.spec.EcdhWithX963KdfParamSpec;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.KeyAgreementSpi;
import javax.crypto.SecretKey;
import javax.crypto.ShortBufferException;
import localhsm.internal.Answer;

/**
 * Implements ECDH, with or without the ANSI X9.63 key derivation function (KDF). The shared secret can leave the HSM
 * only if no KDF is used.
 */
final class CloudHsmKeyAgreement extends KeyAgreementSpi {
    private final Session session;
    /** The KDF's hash function, or null for plain ECDH. */
    private final Hash hash;
    private UsedKey key;
    private Attributes attributes;
    private byte[] sharedInfo;
    private Curve curve;
    private byte[] point;

    CloudHsmKeyAgreement(Session session, Hash hash) {
        this.session = session;
        this.hash = hash;
    }

    @Override
    protected void engineInit(Key given, SecureRandom unused) throws InvalidKeyException {
        try {
            engineInit(given, null, unused);
        } catch (InvalidAlgorithmParameterException e) {
            throw new InvalidKeyException(e.getMessage(), e);
        }
    }

    @Override
    protected void engineInit(Key given, AlgorithmParameterSpec spec, SecureRandom unused)
            throws InvalidKeyException, InvalidAlgorithmParameterException {
        key = null;
        point = null;
        setParameters(spec);
        if (!(given instanceof ECPrivateKey ec)) {
            throw reported(new InvalidKeyException("The key must be an EC private key"));
        }
        curve = Curve.of(ec.getParams(), InvalidKeyException::new);
        key = new UsedKey(session, given, Kind.EC);
    }

    private void setParameters(AlgorithmParameterSpec spec) throws InvalidAlgorithmParameterException {
        sharedInfo = null;
        if (spec instanceof KeyAttributesMap map) {
            attributes = new Attributes(map);
        } else if (hash == null && spec == null) {
            attributes = new Attributes();
        } else if (hash != null && spec instanceof EcdhWithX963KdfParamSpec x963) {
            attributes = new Attributes(x963.getKeyAttributesMap());
            sharedInfo = x963.getSharedInfo();
        } else {
            throw reported(new InvalidAlgorithmParameterException(hash == null
                    ? "ECDH accepts only a KeyAttributesMap, or no parameters"
                    : "This key agreement requires a KeyAttributesMap or an EcdhWithX963KdfParamSpec"));
        }
    }

    @Override
    protected Key engineDoPhase(Key other, boolean isLast) throws InvalidKeyException {
        if (key == null || !isLast) {
            throw reported(new IllegalStateException("Call init first. Then call doPhase once, with lastPhase true"));
        }
        if (!(other instanceof ECPublicKey peer) || Curve.of(peer.getParams(), InvalidKeyException::new) != curve) {
            throw reported(new InvalidKeyException("The peer's key must be an EC public key on " + curve.word));
        }
        point = curve.encode(peer.getW());
        return null;
    }

    private void requirePhase() {
        if (point == null) {
            throw reported(new IllegalStateException("Call doPhase first"));
        }
    }

    @Override
    protected SecretKey engineGenerateSecret(String algorithm) throws NoSuchAlgorithmException, InvalidKeyException {
        requirePhase();
        Kind kind = Kind.named(algorithm);
        if (kind == null || !kind.isSecret()) {
            throw reported(new NoSuchAlgorithmException(
                    "The algorithm must be AES, DESede, or GenericSecret, not " + algorithm));
        }
        int length = attributes.length(kind, InvalidKeyException::new);
        Object[] kdf = hash == null ? new Object[] {0, Hash.SHA1.name()} : new Object[] {1, hash.name()};
        Answer made = key.useChecked(base -> session.call("agree", kdf, point, sharedInfo, base, kind.word, length,
                attributes.template(kind, ObjectClassType.SECRET_KEY)));
        point = null;
        return (SecretKey) CloudHsmKey.read(session, made);
    }

    private void requireClearSecret() {
        if (hash != null) {
            throw reported(new UnsupportedOperationException(
                    "The derived secret can't leave the HSM. Call generateSecret(\"AES\") to get it as a key"));
        }
        requirePhase();
    }

    @Override
    protected byte[] engineGenerateSecret() {
        requireClearSecret();
        byte[] secret = key.use(base -> session.call("agree-in-clear", point, base, curve.width())).blob();
        point = null;
        return secret;
    }

    @Override
    protected int engineGenerateSecret(byte[] output, int offset) throws ShortBufferException {
        requireClearSecret();
        CloudHsmCipher.checkCapacity(curve.width(), output, offset);
        return CloudHsmCipher.move(engineGenerateSecret(), output, offset);
    }
}
