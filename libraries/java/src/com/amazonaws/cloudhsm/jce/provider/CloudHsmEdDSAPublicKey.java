package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.security.PublicKey;

/** An Ed25519 public key in an HSM. */
public class CloudHsmEdDSAPublicKey extends CloudHsmKey implements PublicKey {
    private static final long serialVersionUID = 1L;

    CloudHsmEdDSAPublicKey(Session session, KeyFacts facts) {
        super(session, facts);
    }
}
