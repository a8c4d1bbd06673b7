package com.amazonaws.cloudhsm.jce.provider.attributes;

/** The values for {@link KeyAttribute#KEY_TYPE}. Ed25519 keys have the type EC. */
public enum KeyType {
    AES,
    DESEDE,
    EC,
    GENERIC_SECRET,
    RSA,
    MLDSA
}
