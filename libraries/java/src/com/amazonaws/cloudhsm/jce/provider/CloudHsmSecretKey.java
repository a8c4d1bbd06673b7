package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Session;
import javax.crypto.SecretKey;

/** An AES key, 3DES key, or generic secret key in an HSM. */
public class CloudHsmSecretKey extends CloudHsmKey implements SecretKey {
    private static final long serialVersionUID = 1L;

    CloudHsmSecretKey(Session session, KeyFacts facts) {
        super(session, facts);
    }
}
