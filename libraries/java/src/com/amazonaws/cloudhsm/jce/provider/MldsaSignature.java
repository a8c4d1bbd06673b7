package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.security.InvalidKeyException;
import java.security.Key;

/** Implements ML-DSA. If the algorithm name specifies a parameter set, the key must use that set. */
final class MldsaSignature extends CloudHsmSignature {
    private final String algorithm;

    MldsaSignature(Session session, String algorithm) {
        super(session, Kind.ML_DSA, "ml-dsa", "message");
        this.algorithm = algorithm;
    }

    @Override
    void begin(Key given, String purpose) throws InvalidKeyException {
        if (!(given instanceof CloudHsmKey key) || !key.facts.parameter().startsWith(algorithm)) {
            throw reported(new InvalidKeyException("The key must be an " + algorithm + " key in the HSM"));
        }
        super.begin(given, purpose);
    }
}
