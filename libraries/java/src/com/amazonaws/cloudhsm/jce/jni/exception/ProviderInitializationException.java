package com.amazonaws.cloudhsm.jce.jni.exception;

/** Thrown if the provider can't read its configuration or connect to its cluster. */
public class ProviderInitializationException extends Exception {
    private static final long serialVersionUID = 1L;

    public ProviderInitializationException(String message) {
        super(message);
    }
}
