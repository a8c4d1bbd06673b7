package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.security.SecureRandomSpi;
import java.util.Arrays;

/** Generates random bytes in an HSM. */
final class CloudHsmSecureRandom extends SecureRandomSpi {
    private static final long serialVersionUID = 1L;

    private final transient Session session;

    CloudHsmSecureRandom(Session session) {
        this.session = session;
    }

    @Override
    protected void engineSetSeed(byte[] seed) {
        // The seed is ignored, because the HSM seeds its own generator.
    }

    @Override
    protected void engineNextBytes(byte[] bytes) {
        byte[] random = engineGenerateSeed(bytes.length);
        System.arraycopy(random, 0, bytes, 0, bytes.length);
        Arrays.fill(random, (byte) 0);
    }

    @Override
    protected byte[] engineGenerateSeed(int count) {
        return session.call("random", count).blob();
    }
}
