package com.amazonaws.cloudhsm.jce.jni;

/** The role of an HSM user. Only crypto users can log in to the provider. */
public enum UserType {
    CRYPTO_USER,
    ADMIN
}
