package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import java.math.BigInteger;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidParameterException;
import java.security.KeyPair;
import java.security.KeyPairGeneratorSpi;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.NamedParameterSpec;
import java.security.spec.RSAKeyGenParameterSpec;
import java.util.function.Function;
import localhsm.internal.Answer;

/** Generates key pairs. */
final class CloudHsmKeyPairGenerator extends KeyPairGeneratorSpi {
    private final Session session;
    private final Kind kind;
    /** The curve or key size arguments for the native operation, or null until the generator is initialized. */
    private Object[] parameters;
    private Attributes publicKey;
    private Attributes privateKey;

    CloudHsmKeyPairGenerator(Session session, Kind kind) {
        this.session = session;
        this.kind = kind;
    }

    @Override
    public void initialize(int bits, SecureRandom unused) {
        if (kind == Kind.ED25519 && bits != 255 && bits != 256) {
            throw reported(new InvalidParameterException("Invalid key size: Ed25519 keys have 255 bits"));
        }
        Attributes implied = new Attributes()
                .with(KeyAttribute.EC_PARAMS, bits)
                .with(KeyAttribute.MODULUS_BITS, bits)
                .with(KeyAttribute.PUBLIC_EXPONENT, RSAKeyGenParameterSpec.F4);
        set(implied, new Attributes(), InvalidParameterException::new);
    }

    @Override
    public void initialize(AlgorithmParameterSpec spec, SecureRandom unused) throws InvalidAlgorithmParameterException {
        if (spec instanceof KeyPairAttributesMap pair) {
            set(Attributes.forGenerator(session, pair.getPublic()), Attributes.forGenerator(session, pair.getPrivate()),
                    InvalidAlgorithmParameterException::new);
        } else {
            set(implied(spec), new Attributes(), InvalidAlgorithmParameterException::new);
        }
    }

    private Attributes implied(AlgorithmParameterSpec spec) throws InvalidAlgorithmParameterException {
        String name = spec instanceof NamedParameterSpec named ? named.getName() : "";
        if (kind == Kind.RSA && spec instanceof RSAKeyGenParameterSpec rsa) {
            return new Attributes()
                    .with(KeyAttribute.MODULUS_BITS, rsa.getKeysize())
                    .with(KeyAttribute.PUBLIC_EXPONENT, rsa.getPublicExponent());
        }
        if (kind == Kind.EC) {
            return new Attributes().with(KeyAttribute.EC_PARAMS, name.isEmpty() ? spec : name);
        }
        if (kind == Kind.ED25519 && name.equalsIgnoreCase("Ed25519")) {
            return new Attributes();
        }
        throw reported(new InvalidAlgorithmParameterException("The parameters must be a KeyPairAttributesMap"));
    }

    private <E extends Exception> void set(Attributes ofPublic, Attributes ofPrivate, Function<String, E> exception)
            throws E {
        parameters = switch (kind) {
            case RSA -> rsa(ofPublic, exception);
            case EC -> named(Curve.of(ofPublic.get(KeyAttribute.EC_PARAMS), exception).word);
            case ML_DSA -> named(Attributes.text(ofPublic.require(KeyAttribute.MLDSA_ALGORITHM, exception)));
            default -> named("ed25519");
        };
        publicKey = ofPublic;
        privateKey = ofPrivate;
    }

    private static Object[] named(String parameter) {
        return new Object[] {parameter, 0, 0};
    }

    private static <E extends Exception> Object[] rsa(Attributes given, Function<String, E> exception) throws E {
        int bits = Kind.RSA.size((Integer) given.require(KeyAttribute.MODULUS_BITS, exception), exception);
        BigInteger exponent = new BigInteger(1, (byte[]) given.require(KeyAttribute.PUBLIC_EXPONENT, exception));
        if (exponent.bitLength() > Long.SIZE) {
            throw reported(exception.apply("Invalid public exponent: it must have at most 64 bits"));
        }
        return new Object[] {"", bits, exponent};
    }

    @Override
    public KeyPair generateKeyPair() {
        if (parameters == null) {
            initialize(kind == Kind.RSA ? 2048 : 256, null);
        }
        ProviderChoice.noteHandshakeKey(session);
        CloudHsmKey.noteDefault(session, privateKey);
        Answer keys = session.call("generate-pair", parameters, publicKey.template(kind, ObjectClassType.PUBLIC_KEY),
                privateKey.template(kind, ObjectClassType.PRIVATE_KEY));
        return new KeyPair((PublicKey) CloudHsmKey.read(session, keys), (PrivateKey) CloudHsmKey.read(session, keys));
    }
}
