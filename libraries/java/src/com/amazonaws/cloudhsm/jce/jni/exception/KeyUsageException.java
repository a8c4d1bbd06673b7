package com.amazonaws.cloudhsm.jce.jni.exception;

/** Thrown if a key's attributes don't allow the operation, or if the key no longer exists. */
public class KeyUsageException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public KeyUsageException(String message) {
        super(message);
    }
}
