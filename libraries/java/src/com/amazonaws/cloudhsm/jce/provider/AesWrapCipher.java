package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.security.InvalidAlgorithmParameterException;
import java.security.spec.AlgorithmParameterSpec;

/** Implements AES key wrap with no padding, PKCS #5 padding, or zero padding. */
final class AesWrapCipher extends CloudHsmCipher {
    private static final int BLOCK = 8;

    private final String name;

    AesWrapCipher(Session session, String name) {
        super(session, Kind.AES, WRAPS);
        this.name = name;
    }

    @Override
    Object[] mechanism() {
        return mechanism(name, null, null, null);
    }

    @Override
    void setParameters(AlgorithmParameterSpec spec) throws InvalidAlgorithmParameterException {
        if (spec != null) {
            throw reported(new InvalidAlgorithmParameterException(
                    "AESWrap doesn't accept parameters, except for a KeyAttributesMap when you unwrap a key"));
        }
    }

    @Override
    protected int engineGetBlockSize() {
        return BLOCK;
    }

    @Override
    protected int engineGetOutputSize(int count) {
        return encrypts() ? (count / BLOCK + 2) * BLOCK : count;
    }
}
