package com.amazonaws.cloudhsm.jce.provider.attributes;

import java.security.spec.KeySpec;

/** Identifies a key by its key reference, as shown by cloudhsm-cli. */
public class KeyReferenceSpec implements KeySpec {
    private final long reference;

    private KeyReferenceSpec(long reference) {
        this.reference = reference;
    }

    public static KeyReferenceSpec getInstance(long reference) {
        return new KeyReferenceSpec(reference);
    }

    public long getKeyReferenceValue() {
        return reference;
    }
}
