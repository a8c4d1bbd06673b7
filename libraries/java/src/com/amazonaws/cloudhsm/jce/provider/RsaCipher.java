package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.security.AlgorithmParameters;
import java.security.InvalidAlgorithmParameterException;
import java.security.interfaces.RSAKey;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.MGF1ParameterSpec;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;

/** Implements RSA encryption with each supported padding, and RSA-AES key wrap. */
final class RsaCipher extends CloudHsmCipher {
    enum Padding {
        RAW(CRYPTS),
        PKCS(ALL),
        OAEP(ALL),
        AES(WRAPS);

        private final Set<Integer> operations;

        Padding(Set<Integer> operations) {
            this.operations = operations;
        }
    }

    private final Padding padding;
    /** The hash function that the transformation name specifies, or null. */
    private final Hash named;
    private Hash hash;

    RsaCipher(Session session, Padding padding, Hash named) {
        super(session, Kind.RSA, padding.operations);
        this.padding = padding;
        this.named = named;
    }

    @Override
    Object[] mechanism() {
        return mechanism("rsa-" + Attributes.word(padding), hash, null, null);
    }

    @Override
    Map<String, String> fixes() {
        Map<String, String> fixes = new HashMap<>();
        if (padding == Padding.PKCS) {
            fixes.put("POLICY", "Use RSA/ECB/OAEPWithSHA-256ANDMGF1Padding. PKCS #1 v1.5 padding needs a cluster in"
                    + " NON_FIPS mode.");
        }
        if (encrypts()) {
            fixes.put("DATA_LENGTH", "Encrypt the data with an AES key, and use RSA only to wrap that key.");
        } else if (padding == Padding.OAEP && hash != Hash.SHA1) {
            String fix = "Check that you use the matching key. If the JDK encrypted the data, it used MGF1 with SHA-1"
                    + " by default. Encrypt with new OAEPParameterSpec(\"" + hash.algorithm + "\", \"MGF1\","
                    + " MGF1ParameterSpec." + hash + ", PSource.PSpecified.DEFAULT).";
            fixes.put("DECRYPTION", fix);
            fixes.put("UNWRAP_FAILED", fix);
        }
        return fixes;
    }

    @Override
    Class<OAEPParameterSpec> parameterClass() {
        return OAEPParameterSpec.class;
    }

    @Override
    void setParameters(AlgorithmParameterSpec spec) throws InvalidAlgorithmParameterException {
        if (padding == Padding.RAW || padding == Padding.PKCS) {
            if (spec != null) {
                throw reported(new InvalidAlgorithmParameterException("This padding doesn't accept parameters"));
            }
        } else if (spec == null) {
            hash = named == null ? Hash.SHA1 : named;
        } else if (spec instanceof OAEPParameterSpec oaep
                && oaep.getPSource() instanceof PSource.PSpecified label && label.getValue().length == 0) {
            hash = Hash.of(oaep.getDigestAlgorithm(), oaep.getMGFAlgorithm(), oaep.getMGFParameters(), named);
        } else {
            throw reported(new InvalidAlgorithmParameterException(
                    "The parameters must be an OAEPParameterSpec without a label"));
        }
    }

    @Override
    protected int engineGetBlockSize() {
        return 0;
    }

    @Override
    protected int engineGetOutputSize(int count) {
        int modulus = (((RSAKey) key.given).getModulus().bitLength() + 7) / 8;
        return padding == Padding.AES ? modulus + count + 16 : modulus;
    }

    @Override
    protected AlgorithmParameters engineGetParameters() {
        return hash == null ? null : Jdk.parameters("OAEP", "SunJCE", new OAEPParameterSpec(
                hash.algorithm, "MGF1", new MGF1ParameterSpec(hash.algorithm), PSource.PSpecified.DEFAULT));
    }
}
