package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.math.BigInteger;
import java.security.PrivateKey;
import java.util.Arrays;

/** A private key in an HSM. */
public class CloudHsmPrivateKey extends CloudHsmKey implements PrivateKey {
    private static final long serialVersionUID = 1L;

    CloudHsmPrivateKey(Session session, KeyFacts facts) {
        super(session, facts);
    }

    /**
     * Returns the integer at {@code index} in the private key structure inside the PKCS #8 encoding. Returns null if
     * the key can't be extracted.
     */
    BigInteger secretNumber(int index) {
        byte[] encoded = getEncoded();
        if (encoded == null) {
            return null;
        }
        BigInteger number = Der.number(encoded, 0, 2, 0, index);
        Arrays.fill(encoded, (byte) 0);
        return number;
    }
}
