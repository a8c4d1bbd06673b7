package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.security.PublicKey;

/** An ML-DSA public key in an HSM. */
public class CloudHsmMldsaPublicKey extends CloudHsmKey implements PublicKey {
    private static final long serialVersionUID = 1L;

    CloudHsmMldsaPublicKey(Session session, KeyFacts facts) {
        super(session, facts);
    }
}
