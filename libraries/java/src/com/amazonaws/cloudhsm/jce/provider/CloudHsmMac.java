package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.MacSpi;
import localhsm.internal.Buffer;

/** Implements HMAC and AES-CMAC. The message is buffered and sent to the HSM in a single request. */
final class CloudHsmMac extends MacSpi {
    private final Buffer message = new Buffer();
    private final Session session;
    /** The hash function for HMAC, or null for CMAC. */
    private final Hash hash;
    private final Object[] mechanism;
    private UsedKey key;

    CloudHsmMac(Session session, Hash hash) {
        this.session = session;
        this.hash = hash;
        mechanism = CloudHsmCipher.mechanism(hash == null ? "aes-cmac" : "hmac", hash, null, null);
    }

    @Override
    protected int engineGetMacLength() {
        return hash == null ? 16 : hash.length;
    }

    @Override
    protected void engineInit(Key given, AlgorithmParameterSpec spec)
            throws InvalidKeyException, InvalidAlgorithmParameterException {
        if (spec != null) {
            throw reported(new InvalidAlgorithmParameterException("This algorithm doesn't accept parameters"));
        }
        message.clear();
        // HMAC also accepts an AES key that is in the HSM. Any software key is imported as a generic secret.
        boolean isAes = hash == null || given instanceof CloudHsmKey ours && ours.facts.kind() == Kind.AES;
        key = new UsedKey(session, given, isAes ? Kind.AES : Kind.GENERIC_SECRET);
        key.validate(reference -> session.call("cipher", mechanism, "sign", reference));
    }

    @Override
    protected void engineUpdate(byte input) {
        message.addNumber(input, 1);
    }

    @Override
    protected void engineUpdate(byte[] input, int offset, int count) {
        message.add(input, offset, count);
    }

    @Override
    protected byte[] engineDoFinal() {
        byte[] data = message.take();
        if (hash != null && data.length > hash.hmacLimit) {
            throw reported(new InternalException(CloudHsmCipher.tooLong(data.length, "Hmac" + hash, hash.hmacLimit)),
                    "Hash the data first, and compute the HMAC of the hash.");
        }
        return key.use(reference -> session.call("cipher", mechanism, "sign", reference, data)).blob();
    }

    @Override
    protected void engineReset() {
        message.clear();
    }
}
