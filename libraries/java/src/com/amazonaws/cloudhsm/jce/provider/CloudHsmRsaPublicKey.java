package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.math.BigInteger;
import java.security.interfaces.RSAPublicKey;

/** An RSA public key in an HSM. */
public class CloudHsmRsaPublicKey extends CloudHsmKey implements RSAPublicKey {
    private static final long serialVersionUID = 1L;

    CloudHsmRsaPublicKey(Session session, KeyFacts facts) {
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
}
