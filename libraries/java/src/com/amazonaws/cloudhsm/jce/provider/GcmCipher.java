package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import java.nio.ByteBuffer;
import java.security.AlgorithmParameters;
import java.security.InvalidAlgorithmParameterException;
import java.security.spec.AlgorithmParameterSpec;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import javax.crypto.AEADBadTagException;
import javax.crypto.BadPaddingException;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.spec.GCMParameterSpec;
import localhsm.internal.Answer;
import localhsm.internal.Buffer;
import localhsm.internal.Caller;

/**
 * Implements AES-GCM. For encryption, the HSM generates the IV, and any IV from the application is ignored. Call
 * getIV() after the operation to get the generated IV.
 */
final class GcmCipher extends CloudHsmCipher {
    private static final int IV_LENGTH = 12;
    private static final int TAG_LENGTH = 16;
    private static final int MESSAGE_MAX = 16000;
    private static final String USE_GENERATED_IV = "The HSM generates the IV when it encrypts. Call getIV() after"
            + " doFinal or wrap, and store the IV with the ciphertext. To decrypt, pass new GCMParameterSpec(128, iv).";
    private static final String WRONG_TAG =
            USE_GENERATED_IV + " If the IV is right, check the key, the AAD, and that the ciphertext is complete.";
    private static final Map<String, String> FIXES = Map.of("DECRYPTION", WRONG_TAG, "UNWRAP_FAILED", WRONG_TAG);

    private final Buffer aad = new Buffer();
    private byte[] iv;
    /** The notes about the current message, which are withdrawn if the application reads the generated IV. */
    private final Set<String> notes = new HashSet<>();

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
        notes.clear();
        if (spec == null && encrypts()) {
            return;
        }
        if (!(spec instanceof GCMParameterSpec gcm)) {
            throw reported(new InvalidAlgorithmParameterException("GCM requires a GCMParameterSpec"),
                    encrypts() ? "Call init without parameters. " + USE_GENERATED_IV : USE_GENERATED_IV);
        }
        if (gcm.getTLen() != 8 * TAG_LENGTH) {
            throw reported(
                    new InvalidAlgorithmParameterException("GCM requires a GCMParameterSpec with a 128-bit tag"),
                    "Use a 128-bit tag, which is the only length that CloudHSM supports.");
        }
        if (encrypts()) {
            // AWS's examples pass an empty IV, which can't be mistaken for the real one.
            if (gcm.getIV().length > 0) {
                noteWrongIv("Cipher.init",
                        "ignored the IV in your GCMParameterSpec, so that IV can't decrypt the ciphertext.");
            }
            return;
        }
        if (gcm.getIV().length != IV_LENGTH) {
            throw reported(new InvalidAlgorithmParameterException(
                    "The IV must be the 12 bytes that getIV() returned after encryption"), USE_GENERATED_IV);
        }
        iv = gcm.getIV();
    }

    @Override
    Map<String, String> fixes() {
        return FIXES;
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
        try {
            checkLength(data);
            return super.finish(data);
        } catch (IllegalBlockSizeException e) {
            // CipherOutputStream.close() ignores this checked exception, so the message would be lost silently.
            if (new Caller().isCipherOutputStream()) {
                throw (InternalException) new InternalException(e.getMessage()).initCause(e);
            }
            throw e;
        }
    }

    private void checkLength(byte[] data) throws IllegalBlockSizeException, BadPaddingException {
        int length = data.length - (encrypts() ? 0 : TAG_LENGTH);
        if (length < 0) {
            throw reported(badData("Decryption failed: the data is shorter than the authentication tag"));
        }
        if (length > MESSAGE_MAX) {
            throw reported(new IllegalBlockSizeException(tooLong(length, "AES-GCM", MESSAGE_MAX)),
                    "Split the data into smaller messages, or encrypt it in software with a data key.");
        }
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
            noteWrongIv("Cipher.getIV",
                    "returned zeros instead of the IV, because it was called before doFinal or wrap.");
            return new byte[IV_LENGTH];
        }
        withdrawNotes();
        return iv == null ? null : iv.clone();
    }

    @Override
    protected AlgorithmParameters engineGetParameters() {
        if (iv == null && encrypts()) {
            noteWrongIv("Cipher.getParameters", "returned null, because it was called before doFinal or wrap.");
            return null;
        }
        withdrawNotes();
        return iv == null ? null : Jdk.parameters("GCM", "SunJCE", new GCMParameterSpec(8 * TAG_LENGTH, iv));
    }

    /** The note names the source line, so that withdrawing it doesn't hide the same mistake elsewhere. */
    private void noteWrongIv(String method, String problem) {
        String cause = method + new Caller().location() + " " + problem;
        notes.add(cause);
        session.note(cause, USE_GENERATED_IV);
    }

    private void withdrawNotes() {
        notes.forEach(cause -> session.withdrawNote(cause, USE_GENERATED_IV));
        notes.clear();
    }
}
