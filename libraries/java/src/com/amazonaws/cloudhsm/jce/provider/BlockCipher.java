package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.security.AlgorithmParameters;
import java.security.InvalidAlgorithmParameterException;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Arrays;
import java.util.Set;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.spec.IvParameterSpec;

/**
 * Implements AES and 3DES in ECB and CBC modes, and AES in CTR mode. Complete blocks are sent to the HSM as they
 * arrive, along with the current IV.
 */
final class BlockCipher extends CloudHsmCipher {
    enum Mode {
        ECB,
        CBC,
        CTR
    }

    private static final Set<Integer> ALSO_UNWRAPS =
            Set.of(Cipher.ENCRYPT_MODE, Cipher.DECRYPT_MODE, Cipher.UNWRAP_MODE);

    private final Mode mode;
    private final boolean pads;
    private final int block;
    private final String name;
    private byte[] firstIv;
    private byte[] nextIv;

    BlockCipher(Session session, Kind kind, Mode mode, boolean pads) {
        super(session, kind, kind == Kind.AES && mode == Mode.CBC && !pads ? ALSO_UNWRAPS : CRYPTS);
        this.mode = mode;
        this.pads = pads;
        block = kind == Kind.AES ? 16 : 8;
        name = kind.word + "-" + Attributes.word(mode);
    }

    @Override
    Object[] mechanism() {
        return mechanism(name, null, nextIv, null);
    }

    @Override
    void setParameters(AlgorithmParameterSpec spec) throws InvalidAlgorithmParameterException {
        if (mode == Mode.ECB) {
            if (spec != null) {
                throw reported(new InvalidAlgorithmParameterException("ECB mode doesn't accept parameters"));
            }
        } else if (spec instanceof IvParameterSpec given && given.getIV().length == block) {
            firstIv = given.getIV();
        } else if (spec == null && encrypts()) {
            firstIv = session.call("random", block).blob();
        } else {
            throw reported(new InvalidAlgorithmParameterException(
                    mode + " mode requires an IvParameterSpec of " + block + " bytes"),
                    encrypts() ? "" : "Call getIV() when you encrypt. To decrypt, pass new IvParameterSpec(iv).");
        }
    }

    @Override
    void reset() {
        super.reset();
        nextIv = engineGetIV();
    }

    /** When we decrypt padded data, the last block is held back until doFinal(), because it may contain the padding. */
    @Override
    int updateLength(int count) {
        return Math.max(pending.length() + count - (pads && !encrypts() ? 1 : 0), 0) / block * block;
    }

    @Override
    protected byte[] engineUpdate(byte[] input, int offset, int count) {
        int ready = updateLength(count);
        if (ready == 0) {
            pending.add(input, offset, count);
            return new byte[0];
        }
        int taken = ready - pending.length();
        byte[] data = pending.with(input, offset, taken);
        byte[] result = send(data);
        pending.clear();
        pending.add(input, offset + taken, count - taken);
        advance(encrypts() ? result : data);
        Arrays.fill(data, (byte) 0);
        return result;
    }

    private void advance(byte[] ciphertext) {
        if (mode == Mode.CBC) {
            nextIv = Arrays.copyOfRange(ciphertext, ciphertext.length - block, ciphertext.length);
        } else if (mode == Mode.CTR) {
            for (int i = block - 1, carry = ciphertext.length / block; i >= 0; i--, carry >>>= 8) {
                carry += nextIv[i] & 0xff;
                nextIv[i] = (byte) carry;
            }
        }
    }

    @Override
    byte[] finish(byte[] data) throws IllegalBlockSizeException, BadPaddingException {
        if (pads && encrypts()) {
            byte[] padded = Arrays.copyOf(data, (data.length / block + 1) * block);
            Arrays.fill(padded, data.length, padded.length, (byte) (padded.length - data.length));
            return super.finish(padded);
        }
        if (mode != Mode.CTR && data.length % block != 0) {
            throw reported(
                    new IllegalBlockSizeException("Invalid data length: it must be a multiple of " + block + " bytes"),
                    "Pad the data, or use a transformation with PKCS5Padding.");
        }
        return pads ? unpad(super.finish(data)) : super.finish(data);
    }

    private byte[] unpad(byte[] padded) throws BadPaddingException {
        int count = padded.length == 0 ? 0 : padded[padded.length - 1];
        boolean isValid = count >= 1 && count <= block;
        for (int i = 1; isValid && i <= count; i++) {
            isValid = padded[padded.length - i] == count;
        }
        if (!isValid) {
            throw reported(badData(
                    "Decryption failed: the padding is wrong. Check the key, the IV, and the transformation"));
        }
        return Arrays.copyOf(padded, padded.length - count);
    }

    @Override
    protected int engineGetBlockSize() {
        return block;
    }

    @Override
    protected int engineGetOutputSize(int count) {
        int length = pending.length() + count;
        return pads && encrypts() ? (length / block + 1) * block : length;
    }

    @Override
    protected byte[] engineGetIV() {
        return firstIv == null ? null : firstIv.clone();
    }

    @Override
    protected AlgorithmParameters engineGetParameters() {
        return firstIv == null ? null : Jdk.parameters(kind.algorithm, "SunJCE", new IvParameterSpec(firstIv));
    }
}
