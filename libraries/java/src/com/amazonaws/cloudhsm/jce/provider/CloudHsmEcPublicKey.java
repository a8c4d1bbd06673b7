package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.math.BigInteger;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;

/** An EC public key in an HSM. */
public class CloudHsmEcPublicKey extends CloudHsmKey implements ECPublicKey {
    private static final long serialVersionUID = 1L;

    CloudHsmEcPublicKey(Session session, KeyFacts facts) {
        super(session, facts);
    }

    @Override
    public ECParameterSpec getParams() {
        return facts.curve().spec();
    }

    @Override
    public ECPoint getW() {
        byte[] point = facts.publicBits();
        int width = facts.curve().width();
        return new ECPoint(new BigInteger(1, point, 1, width), new BigInteger(1, point, 1 + width, width));
    }
}
