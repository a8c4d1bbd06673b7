package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import com.amazonaws.cloudhsm.jce.provider.spec.OAEPUnwrapKeySpec;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.security.interfaces.RSAKey;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.InvalidParameterSpecException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.CipherSpi;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.NoSuchPaddingException;
import javax.crypto.ShortBufferException;
import javax.crypto.spec.IvParameterSpec;
import localhsm.internal.Answer;
import localhsm.internal.Buffer;
import localhsm.internal.Refusal;

/**
 * The base class of all ciphers. The state of a message is kept in Java, so an abandoned cipher doesn't leak resources
 * in the HSM.
 */
abstract class CloudHsmCipher extends CipherSpi {
    static final Set<Integer> CRYPTS = Set.of(Cipher.ENCRYPT_MODE, Cipher.DECRYPT_MODE);
    static final Set<Integer> WRAPS = Set.of(Cipher.WRAP_MODE, Cipher.UNWRAP_MODE);
    static final Set<Integer> ALL =
            Set.of(Cipher.ENCRYPT_MODE, Cipher.DECRYPT_MODE, Cipher.WRAP_MODE, Cipher.UNWRAP_MODE);

    private static final List<String> VERBS = List.of("encrypt", "decrypt", "wrap", "unwrap");

    final Session session;
    final Kind kind;
    /** Input that hasn't been sent to the HSM yet. */
    final Buffer pending = new Buffer();
    UsedKey key;
    private final Set<Integer> operations;
    private int operation;
    private Attributes unwrapped;

    CloudHsmCipher(Session session, Kind kind, Set<Integer> operations) {
        this.session = session;
        this.kind = kind;
        this.operations = operations;
    }

    /**
     * Builds the mechanism arguments for a native operation. Pass null for any parameter that the mechanism doesn't
     * use.
     */
    static Object[] mechanism(String name, Hash hash, byte[] iv, byte[] aad) {
        return new Object[] {name, (hash == null ? Hash.SHA1 : hash).name(), iv, aad};
    }

    static String tooLong(int length, String algorithm, int limit) {
        return "Invalid data length: the data has " + length + " bytes, but " + algorithm + " accepts at most " + limit
                + " bytes";
    }

    /** Returns the mechanism arguments for the next native operation. */
    abstract Object[] mechanism();

    /** Validates and stores the application's parameters. {@code spec} may be null. */
    abstract void setParameters(AlgorithmParameterSpec spec) throws InvalidAlgorithmParameterException;

    Class<? extends AlgorithmParameterSpec> parameterClass() {
        return IvParameterSpec.class;
    }

    /** Maps the HSM's error codes to advice that is specific to this cipher. */
    Map<String, String> fixes() {
        return Map.of();
    }

    /** Reads the output from the response to an encrypt, decrypt, or wrap request. */
    byte[] result(Answer answer) {
        return answer.blob();
    }

    /** Resets the cipher for the next message. */
    void reset() {
        pending.clear();
    }

    final boolean encrypts() {
        return operation == Cipher.ENCRYPT_MODE || operation == Cipher.WRAP_MODE;
    }

    private String verb() {
        return VERBS.get(operation - Cipher.ENCRYPT_MODE);
    }

    final byte[] send(byte[] data) {
        return result(key.use(
                reference -> session.callWithFixes(fixes(), "cipher", mechanism(), verb(), reference, data)));
    }

    /**
     * Processes the final part of a message. This method doesn't consume the buffered input, because the application
     * may have to retry with a larger output buffer.
     */
    byte[] finish(byte[] data) throws IllegalBlockSizeException, BadPaddingException {
        try {
            return send(data);
        } catch (InternalException e) {
            Refusal.rethrow(e, Refusal.LENGTH, IllegalBlockSizeException::new);
            // For RSA encryption, a CRYPTO error means that the input is larger than the modulus. For other operations,
            // that error doesn't indicate bad data.
            boolean isRsaEncryption = this instanceof RsaCipher && encrypts();
            Refusal.rethrow(e, Set.of(isRsaEncryption ? "CRYPTO" : "DECRYPTION"), this::badData);
            throw e;
        }
    }

    BadPaddingException badData(String text) {
        return new BadPaddingException(text);
    }

    @Override
    protected void engineInit(int mode, Key given, SecureRandom unused) throws InvalidKeyException {
        try {
            engineInit(mode, given, (AlgorithmParameterSpec) null, unused);
        } catch (InvalidAlgorithmParameterException e) {
            throw new InvalidKeyException(e.getMessage(), e);
        }
    }

    @Override
    protected void engineInit(int mode, Key given, AlgorithmParameters parameters, SecureRandom unused)
            throws InvalidKeyException, InvalidAlgorithmParameterException {
        try {
            engineInit(mode, given, parameters == null ? null : parameters.getParameterSpec(parameterClass()), unused);
        } catch (InvalidParameterSpecException e) {
            throw new InvalidAlgorithmParameterException(e.getMessage(), e);
        }
    }

    @Override
    protected void engineInit(int mode, Key given, AlgorithmParameterSpec spec, SecureRandom unused)
            throws InvalidKeyException, InvalidAlgorithmParameterException {
        operation = mode;
        if (!operations.contains(mode)) {
            throw reported(new UnsupportedOperationException("This transformation cannot " + verb()),
                    CRYPTS.contains(mode)
                            ? "To encrypt data, use a transformation such as AES/GCM/NoPadding."
                            : "To wrap keys, use AESWrap/ECB/ZeroPadding or RSA/ECB/OAEPWithSHA-256ANDMGF1Padding.");
        }
        key = new UsedKey(session, given, kind);
        if (mode == Cipher.UNWRAP_MODE && spec instanceof KeyAttributesMap map) {
            unwrapped = new Attributes(map);
            setParameters(null);
        } else if (mode == Cipher.UNWRAP_MODE && spec instanceof OAEPUnwrapKeySpec oaep) {
            unwrapped = new Attributes(oaep.getKeyAttributesMap());
            setParameters(oaep.getOAEPParameterSpec());
        } else {
            unwrapped = new Attributes();
            setParameters(spec);
        }
        reset();
        if (CRYPTS.contains(mode)) {
            key.validate(reference -> session.callWithFixes(fixes(), "cipher", mechanism(), verb(), reference));
        }
    }

    /** Returns the number of bytes that an update with {@code count} input bytes would output. */
    int updateLength(int count) {
        return 0;
    }

    @Override
    protected byte[] engineUpdate(byte[] input, int offset, int count) {
        pending.add(input, offset, count);
        return null;
    }

    @Override
    protected int engineUpdate(byte[] input, int offset, int count, byte[] output, int at) throws ShortBufferException {
        checkCapacity(updateLength(count), output, at);
        return move(engineUpdate(input, offset, count), output, at);
    }

    private byte[] finishOrReset(byte[] input, int offset, int count)
            throws IllegalBlockSizeException, BadPaddingException {
        byte[] data = pending.with(input, offset, count);
        try {
            return finish(data);
        } catch (GeneralSecurityException | RuntimeException e) {
            reset();
            throw e;
        } finally {
            Arrays.fill(data, (byte) 0);
        }
    }

    @Override
    protected byte[] engineDoFinal(byte[] input, int offset, int count)
            throws IllegalBlockSizeException, BadPaddingException {
        byte[] result = finishOrReset(input, offset, count);
        reset();
        return result;
    }

    @Override
    protected int engineDoFinal(byte[] input, int offset, int count, byte[] output, int at)
            throws ShortBufferException, IllegalBlockSizeException, BadPaddingException {
        byte[] result = finishOrReset(input, offset, count);
        checkCapacity(result.length, output, at);
        reset();
        return move(result, output, at);
    }

    static void checkCapacity(int needed, byte[] output, int at) throws ShortBufferException {
        if (needed > 0 && (output == null || needed > output.length - at)) {
            throw new ShortBufferException("The output buffer must have space for " + needed + " bytes");
        }
    }

    static int move(byte[] result, byte[] output, int at) {
        if (result == null || result.length == 0) {
            return 0;
        }
        System.arraycopy(result, 0, output, at, result.length);
        Arrays.fill(result, (byte) 0);
        return result.length;
    }

    @Override
    protected byte[] engineWrap(Key given) throws IllegalBlockSizeException, InvalidKeyException {
        if (!(given instanceof CloudHsmKey payload) || payload.session != session) {
            throw reported(new InvalidKeyException("Non CloudHsm key is not supported for this cipher operation."),
                    UsedKey.howToImport(given == null ? null : Kind.named(given.getAlgorithm())));
        }
        try {
            return result(key.useChecked(wrapping ->
                    session.callWithFixes(fixes(), "wrap", mechanism(), wrapping, payload.facts.reference())));
        } catch (InternalException e) {
            Refusal.rethrow(e, Refusal.LENGTH, IllegalBlockSizeException::new);
            throw e;
        }
    }

    @Override
    protected Key engineUnwrap(byte[] wrapped, String algorithm, int type)
            throws InvalidKeyException, NoSuchAlgorithmException {
        Kind inside = Kind.named(algorithm);
        if (inside == null) {
            throw reported(new NoSuchAlgorithmException("CloudHSM doesn't support the key algorithm " + algorithm));
        }
        ObjectClassType keyClass = inside.isSecret() ? ObjectClassType.SECRET_KEY : ObjectClassType.PRIVATE_KEY;
        if (type != (inside.isSecret() ? Cipher.SECRET_KEY : Cipher.PRIVATE_KEY)) {
            throw reported(new InvalidKeyException("To unwrap " + algorithm + " keys, pass Cipher." + keyClass));
        }
        CloudHsmKey.noteDefault(session, unwrapped);
        Object[] template = unwrapped.template(inside, keyClass);
        return CloudHsmKey.read(session, key.useChecked(reference -> session.callWithFixes(fixes(), "unwrap",
                mechanism(), reference, wrapped, inside.word, Attributes.word(keyClass), template)));
    }

    @Override
    protected int engineGetKeySize(Key given) throws InvalidKeyException {
        if (given instanceof RSAKey rsa) {
            return rsa.getModulus().bitLength();
        }
        UsedKey used = new UsedKey(session, given, kind);
        return 8 * (used.own != null ? used.own.facts.length() : given.getEncoded().length);
    }

    @Override
    protected byte[] engineGetIV() {
        return null;
    }

    @Override
    protected AlgorithmParameters engineGetParameters() {
        return null;
    }

    @Override
    protected void engineSetMode(String mode) throws NoSuchAlgorithmException {
        throw new NoSuchAlgorithmException("Specify the mode in the transformation name");
    }

    @Override
    protected void engineSetPadding(String padding) throws NoSuchPaddingException {
        throw new NoSuchPaddingException("Specify the padding in the transformation name");
    }
}
