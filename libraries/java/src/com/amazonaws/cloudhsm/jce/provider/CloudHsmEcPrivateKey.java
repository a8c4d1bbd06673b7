package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.math.BigInteger;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.ECParameterSpec;

/** An EC private key in an HSM. getS() returns null unless the key can be extracted. */
public class CloudHsmEcPrivateKey extends CloudHsmPrivateKey implements ECPrivateKey {
    private static final long serialVersionUID = 1L;

    CloudHsmEcPrivateKey(Session session, KeyFacts facts) {
        super(session, facts);
    }

    @Override
    public ECParameterSpec getParams() {
        return facts.curve().spec();
    }

    @Override
    public BigInteger getS() {
        return secretNumber(1);
    }
}
