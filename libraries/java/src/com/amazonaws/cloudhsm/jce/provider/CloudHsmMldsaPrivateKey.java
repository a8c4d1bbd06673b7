package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Session;

/** An ML-DSA private key in an HSM. */
public class CloudHsmMldsaPrivateKey extends CloudHsmPrivateKey {
    private static final long serialVersionUID = 1L;

    CloudHsmMldsaPrivateKey(Session session, KeyFacts facts) {
        super(session, facts);
    }
}
