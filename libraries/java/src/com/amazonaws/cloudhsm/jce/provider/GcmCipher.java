package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.nio.ByteBuffer;
import java.security.AlgorithmParameters;
import java.security.InvalidAlgorithmParameterException;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.AEADBadTagException;
import javax.crypto.BadPaddingException;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.spec.GCMParameterSpec;
import localhsm.internal.Answer;
import localhsm.internal.Buffer;

/**
 * Implements AES-GCM. For encryption, the HSM generates the IV, and any IV from the application is ignored. Call
 * getIV() after the operation to get the generated IV.
 */
final class GcmCipher extends CloudHsmCipher {
    private static final int IV_LENGTH = 12;
    private static final int TAG_LENGTH = 16;
    private static final int MESSAGE_MAX = 16000;

    private final Buffer aad = new Buffer();
    private byte[] iv;

    GcmCipher(Session session) {
        super(session, Kind.AES, ALL);
    }

    @Override
    Object[] mechanism() {
        return mechanism("aes-gcm", null, iv, aad.copy());
    }

    @Override
    Class<GCMParameterSpec> parameterClass() {
        return GCMParameterSpec.class;
    }

    @Override
    void setParameters(AlgorithmParameterSpec spec) throws InvalidAlgorithmParameterException {
        iv = null;
        if (spec == null && encrypts()) {
            return;
        }
        if (!(spec instanceof GCMParameterSpec gcm) || gcm.getTLen() != 8 * TAG_LENGTH) {
            throw reported(
                    new InvalidAlgorithmParameterException("GCM requires a GCMParameterSpec with a 128-bit tag"),
                    "Use a 128-bit tag, which is the only length that CloudHSM supports.");
        }
        if (!encrypts() && gcm.getIV().length != IV_LENGTH) {
            throw reported(new InvalidAlgorithmParameterException(
                    "The IV must be the 12 bytes that getIV() returned after encryption"),
                    "The HSM generates the IV. Call getIV() after you encrypt, and store the result.");
        }
        iv = encrypts() ? null : gcm.getIV();
    }

    @Override
    byte[] result(Answer answer) {
        byte[] result = answer.blob();
        iv = answer.blob();
        return result;
    }

    @Override
    void reset() {
        super.reset();
        aad.clear();
    }

    @Override
    byte[] finish(byte[] data) throws IllegalBlockSizeException, BadPaddingException {
        int length = data.length - (encrypts() ? 0 : TAG_LENGTH);
        if (length < 0) {
            throw reported(badData("Decryption failed: the data is shorter than the authentication tag"));
        }
        if (length > MESSAGE_MAX) {
            throw reported(new IllegalBlockSizeException(tooLong(length, "AES-GCM", MESSAGE_MAX)),
                    "Split the data into smaller messages, or encrypt it in software with a data key.");
        }
        return super.finish(data);
    }

    @Override
    BadPaddingException badData(String text) {
        return new AEADBadTagException(text);
    }

    @Override
    protected void engineUpdateAAD(byte[] input, int offset, int count) {
        if (pending.length() > 0) {
            throw reported(new IllegalStateException("Call updateAAD before the first update"));
        }
        aad.add(input, offset, count);
    }

    @Override
    protected void engineUpdateAAD(ByteBuffer input) {
        byte[] bytes = new byte[input.remaining()];
        input.get(bytes);
        engineUpdateAAD(bytes, 0, bytes.length);
    }

    @Override
    protected int engineGetBlockSize() {
        return 16;
    }

    @Override
    protected int engineGetOutputSize(int count) {
        return Math.max(pending.length() + count + (encrypts() ? TAG_LENGTH : -TAG_LENGTH), 0);
    }

    @Override
    protected byte[] engineGetIV() {
        if (iv == null && encrypts()) {
            session.note("getIV() returns zeros until the HSM has generated the GCM IV."
                    + " Call getIV() after doFinal or wrap");
            return new byte[IV_LENGTH];
        }
        return iv == null ? null : iv.clone();
    }

    @Override
    protected AlgorithmParameters engineGetParameters() {
        return iv == null ? null : Jdk.parameters("GCM", "SunJCE", new GCMParameterSpec(8 * TAG_LENGTH, iv));
    }
}
