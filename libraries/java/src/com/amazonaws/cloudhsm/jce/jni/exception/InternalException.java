package com.amazonaws.cloudhsm.jce.jni.exception;

/** An HSM has refused a request, and no other exception stands for the reason. */
public class InternalException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public InternalException(String message) {
        super(message);
    }
}
