package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.security.AlgorithmParameters;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.SignatureException;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import localhsm.internal.Answer;

/**
 * Implements RSASSA-PSS. The parameters can be set before or after initialization, but not in the middle of a message.
 */
final class PssSignature extends CloudHsmSignature {
    /** The hash function that the algorithm name specifies, or null. */
    private final Hash named;
    private PSSParameterSpec parameters;
    private boolean hasData;

    PssSignature(Session session, Hash named) {
        super(session, Kind.RSA, "rsa-pkcs-pss", "any");
        this.named = named;
        if (named != null) {
            set(named, named.length);
        }
    }

    private void set(Hash hash, int saltLength) {
        hashWith(hash, saltLength);
        parameters = new PSSParameterSpec(hash.algorithm, "MGF1", new MGF1ParameterSpec(hash.algorithm), saltLength, 1);
    }

    private void requireParameters() throws SignatureException {
        if (parameters == null) {
            throw reported(new SignatureException(
                    "RSASSA-PSS requires parameters. Call setParameter with a PSSParameterSpec"));
        }
    }

    @Override
    protected void engineSetParameter(AlgorithmParameterSpec spec) throws InvalidAlgorithmParameterException {
        if (!(spec instanceof PSSParameterSpec pss) || pss.getTrailerField() != 1) {
            throw reported(new InvalidAlgorithmParameterException(
                    "The parameters must be a PSSParameterSpec whose trailer field is 1"));
        }
        if (hasData) {
            throw reported(new InvalidAlgorithmParameterException("Set the parameters before the first update"));
        }
        Hash hash = Hash.of(pss.getDigestAlgorithm(), pss.getMGFAlgorithm(), pss.getMGFParameters(), named);
        set(hash, pss.getSaltLength());
    }

    @Override
    protected AlgorithmParameters engineGetParameters() {
        return parameters == null ? null : Jdk.parameters("RSASSA-PSS", "SunRsaSign", parameters);
    }

    @Override
    void begin(Key given, String purpose) throws InvalidKeyException {
        super.begin(given, purpose);
        hasData = false;
    }

    @Override
    protected void engineUpdate(byte[] input, int offset, int count) throws SignatureException {
        requireParameters();
        hasData = true;
        super.engineUpdate(input, offset, count);
    }

    @Override
    Answer finish(String purpose, byte[] signature) throws SignatureException {
        requireParameters();
        hasData = false;
        return super.finish(purpose, signature);
    }
}
