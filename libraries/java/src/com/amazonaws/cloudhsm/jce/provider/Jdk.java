package com.amazonaws.cloudhsm.jce.provider;

import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.spec.AlgorithmParameterSpec;

/** What the JDK's own providers do for this one. They are asked by name, because this one may be first in the list. */
final class Jdk {
    interface Request<T> {
        T run() throws GeneralSecurityException, IOException;
    }

    private Jdk() {}

    /** For requests that fail only if the JDK lacks the provider. */
    static <T> T get(Request<T> request) {
        try {
            return request.run();
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("The CloudHSM provider needs the standard providers of OpenJDK", e);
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
