package com.amazonaws.cloudhsm.jce.provider;

import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.spec.AlgorithmParameterSpec;

/**
 * Helpers for calling the JDK's built-in providers. Always request those providers by name, because the CloudHSM
 * provider may be first in the search order.
 */
final class Jdk {
    interface Request<T> {
        T run() throws GeneralSecurityException, IOException;
    }

    private Jdk() {}

    /**
     * Runs a request that can fail only if a built-in provider is missing, and converts that failure to an unchecked
     * exception.
     */
    static <T> T get(Request<T> request) {
        try {
            return request.run();
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("The CloudHSM provider requires OpenJDK's standard providers", e);
        }
    }

    static AlgorithmParameters parameters(String algorithm, String provider, AlgorithmParameterSpec spec) {
        return get(() -> {
            AlgorithmParameters parameters = AlgorithmParameters.getInstance(algorithm, provider);
            parameters.init(spec);
            return parameters;
        });
    }
}
