package com.amazonaws.cloudhsm.jce.jni.exception;

/** Thrown if the connection to the cluster is lost. */
public class ProviderException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public ProviderException(String message) {
        super(message);
    }
}
