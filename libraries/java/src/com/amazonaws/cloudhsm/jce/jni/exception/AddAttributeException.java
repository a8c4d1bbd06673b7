package com.amazonaws.cloudhsm.jce.jni.exception;

/** Thrown if a value is not valid for a key attribute. */
public class AddAttributeException extends Exception {
    private static final long serialVersionUID = 1L;

    public AddAttributeException(String message) {
        super(message);
    }
}
