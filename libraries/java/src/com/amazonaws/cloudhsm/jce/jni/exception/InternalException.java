package com.amazonaws.cloudhsm.jce.jni.exception;

/** Thrown if a request fails and no more specific exception applies. */
public class InternalException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public InternalException(String message) {
        super(message);
    }
}
