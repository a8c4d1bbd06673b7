package com.amazonaws.cloudhsm.jce.jni;

/** The role of a user. Only crypto users can log in to a provider. */
public enum UserType {
    CRYPTO_USER,
    ADMIN
}
