package com.amazonaws.cloudhsm.jce.provider;

import java.security.MessageDigest;
import java.security.MessageDigestSpi;

/** Computes message digests locally, without contacting an HSM. */
final class CloudHsmMessageDigest extends MessageDigestSpi implements Cloneable {
    private MessageDigest digest;

    CloudHsmMessageDigest(Hash hash) {
        digest = hash.digest();
    }

    @Override
    protected int engineGetDigestLength() {
        return digest.getDigestLength();
    }

    @Override
    protected void engineUpdate(byte input) {
        digest.update(input);
    }

    @Override
    protected void engineUpdate(byte[] input, int offset, int count) {
        digest.update(input, offset, count);
    }

    @Override
    protected byte[] engineDigest() {
        return digest.digest();
    }

    @Override
    protected void engineReset() {
        digest.reset();
    }

    @Override
    public Object clone() throws CloneNotSupportedException {
        CloudHsmMessageDigest copy = (CloudHsmMessageDigest) super.clone();
        copy.digest = (MessageDigest) digest.clone();
        return copy;
    }
}
