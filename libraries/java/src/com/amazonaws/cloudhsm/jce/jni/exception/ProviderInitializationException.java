package com.amazonaws.cloudhsm.jce.jni.exception;

/** The provider cannot read its configuration, or cannot reach its cluster. */
public class ProviderInitializationException extends Exception {
    private static final long serialVersionUID = 1L;

    public ProviderInitializationException(String message) {
        super(message);
    }
}
