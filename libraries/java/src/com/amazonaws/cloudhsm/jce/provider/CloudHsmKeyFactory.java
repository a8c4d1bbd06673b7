package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import java.math.BigInteger;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.KeyFactorySpi;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.ECPoint;
import java.security.spec.ECPrivateKeySpec;
import java.security.spec.ECPublicKeySpec;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPrivateCrtKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;

/** Imports public and private keys, and converts keys to key specifications. */
final class CloudHsmKeyFactory extends KeyFactorySpi {
    private final Session session;
    private final Kind kind;

    CloudHsmKeyFactory(Session session, Kind kind) {
        this.session = session;
        this.kind = kind;
    }

    @Override
    protected PublicKey engineGeneratePublic(KeySpec spec) throws InvalidKeySpecException {
        byte[] encoded = spec instanceof X509EncodedKeySpec x509 ? x509.getEncoded() : null;
        return (PublicKey) generate(ObjectClassType.PUBLIC_KEY, encoded, spec);
    }

    @Override
    protected PrivateKey engineGeneratePrivate(KeySpec spec) throws InvalidKeySpecException {
        byte[] encoded = spec instanceof PKCS8EncodedKeySpec pkcs8 ? pkcs8.getEncoded() : null;
        return (PrivateKey) generate(ObjectClassType.PRIVATE_KEY, encoded, spec);
    }

    private Key generate(ObjectClassType keyClass, byte[] encoded, KeySpec spec) throws InvalidKeySpecException {
        if (kind == Kind.ML_DSA) {
            throw reported(new InvalidKeySpecException("ML-DSA keys cannot be imported"));
        }
        ClearKey clear = encoded != null
                ? ClearKey.fromEncoding(kind, keyClass, encoded, InvalidKeySpecException::new)
                : fromNumbers(keyClass, attributesOf(spec));
        CloudHsmKey key = clear.importInto(session, InvalidKeySpecException::new);
        // The HSM has a single key type for Ed25519 and other EC keys, so check the curve after the import.
        if (key.facts.kind() != kind) {
            session.call("discard", key.facts.reference());
            throw reported(new InvalidKeySpecException(ClearKey.wrongAlgorithm(key, kind).getMessage()));
        }
        return key;
    }

    private Attributes attributesOf(KeySpec spec) throws InvalidKeySpecException {
        Attributes numbers = new Attributes();
        if (spec instanceof KeyAttributesMap map) {
            return new Attributes(map);
        }
        if (spec instanceof RSAPublicKeySpec rsa) {
            return numbers.with(KeyAttribute.MODULUS, rsa.getModulus())
                    .with(KeyAttribute.PUBLIC_EXPONENT, rsa.getPublicExponent());
        }
        if (spec instanceof RSAPrivateCrtKeySpec rsa) {
            return numbers.with(KeyAttribute.MODULUS, rsa.getModulus())
                    .with(KeyAttribute.PUBLIC_EXPONENT, rsa.getPublicExponent())
                    .with(KeyAttribute.PRIVATE_EXPONENT, rsa.getPrivateExponent())
                    .with(KeyAttribute.PRIME_P, rsa.getPrimeP())
                    .with(KeyAttribute.PRIME_Q, rsa.getPrimeQ());
        }
        if (spec instanceof ECPublicKeySpec ec) {
            return numbers.with(KeyAttribute.EC_PARAMS, ec.getParams()).with(KeyAttribute.EC_POINT, ec.getW());
        }
        if (spec instanceof ECPrivateKeySpec ec) {
            return numbers.with(KeyAttribute.EC_PARAMS, ec.getParams()).with(KeyAttribute.VALUE, ec.getS());
        }
        throw reported(new InvalidKeySpecException(
                "A key cannot be created from " + (spec == null ? null : spec.getClass())
                + ". Use a KeyAttributesMap, an X509EncodedKeySpec (public keys),"
                + " or a PKCS8EncodedKeySpec (private keys)"));
    }

    private ClearKey fromNumbers(ObjectClassType keyClass, Attributes given) throws InvalidKeySpecException {
        boolean isPublic = keyClass == ObjectClassType.PUBLIC_KEY;
        if (kind == Kind.RSA) {
            given.require(KeyAttribute.MODULUS, InvalidKeySpecException::new);
            given.require(KeyAttribute.PUBLIC_EXPONENT, InvalidKeySpecException::new);
            return new ClearKey(kind, keyClass, "", null, given);
        }
        Object key = given.require(isPublic ? KeyAttribute.EC_POINT : KeyAttribute.VALUE, InvalidKeySpecException::new);
        if (kind == Kind.ED25519 && key instanceof byte[] encoded) {
            return new ClearKey(kind, keyClass, "", encoded, given);
        }
        Curve curve = given.curve();
        if (key instanceof ECPoint point) {
            given.with(KeyAttribute.EC_POINT, curve.encode(point));
        } else if (!isPublic) {
            given.with(KeyAttribute.VALUE, curve.join(new BigInteger(1, (byte[]) key)));
        }
        return new ClearKey(kind, keyClass, curve.word, null, given);
    }

    @Override
    protected <T extends KeySpec> T engineGetKeySpec(Key key, Class<T> wanted) throws InvalidKeySpecException {
        byte[] encoded = CloudHsmSecretKeyFactory.encodingOf(key, kind);
        KeySpec whole = key instanceof PublicKey ? new X509EncodedKeySpec(encoded) : new PKCS8EncodedKeySpec(encoded);
        if (wanted.isInstance(whole)) {
            return wanted.cast(whole);
        }
        if (kind == Kind.ML_DSA) {
            throw reported(new InvalidKeySpecException("An ML-DSA key can be converted only to an X509EncodedKeySpec"));
        }
        String provider = kind == Kind.RSA ? "SunRsaSign" : "SunEC";
        KeyFactory jdk = Jdk.get(() -> KeyFactory.getInstance(kind.algorithm, provider));
        Key copy = key instanceof PublicKey ? jdk.generatePublic(whole) : jdk.generatePrivate(whole);
        return jdk.getKeySpec(copy, wanted);
    }

    @Override
    protected Key engineTranslateKey(Key key) throws InvalidKeyException {
        return ClearKey.translate(session, key, kind);
    }
}
