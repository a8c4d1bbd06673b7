package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.math.BigInteger;
import java.security.interfaces.RSAPrivateCrtKey;

/** An RSA private key in an HSM. The getters for its private components return null unless the key can be extracted. */
public class CloudHsmRsaPrivateCrtKey extends CloudHsmPrivateKey implements RSAPrivateCrtKey {
    private static final long serialVersionUID = 1L;

    CloudHsmRsaPrivateCrtKey(Session session, KeyFacts facts) {
        super(session, facts);
    }

    @Override
    public BigInteger getModulus() {
        return facts.modulus();
    }

    @Override
    public BigInteger getPublicExponent() {
        return facts.publicExponent();
    }

    @Override
    public BigInteger getPrivateExponent() {
        return secretNumber(3);
    }

    @Override
    public BigInteger getPrimeP() {
        return secretNumber(4);
    }

    @Override
    public BigInteger getPrimeQ() {
        return secretNumber(5);
    }

    @Override
    public BigInteger getPrimeExponentP() {
        return secretNumber(6);
    }

    @Override
    public BigInteger getPrimeExponentQ() {
        return secretNumber(7);
    }

    @Override
    public BigInteger getCrtCoefficient() {
        return secretNumber(8);
    }
}
