package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Session;

/** An Ed25519 private key in an HSM. */
public class CloudHsmEdDSAPrivateKey extends CloudHsmPrivateKey {
    private static final long serialVersionUID = 1L;

    CloudHsmEdDSAPrivateKey(Session session, KeyFacts facts) {
        super(session, facts);
    }
}
