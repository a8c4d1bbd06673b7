package com.amazonaws.cloudhsm.jce.jni.exception;

/** Thrown if an operation requires a login, but no user is logged in. */
public class AuthenticationException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final AuthenticationExceptionCause reason;

    public AuthenticationException(AuthenticationExceptionCause reason, String message) {
        super(message);
        this.reason = reason;
    }

    public AuthenticationExceptionCause getCloudHsmExceptionCause() {
        return reason;
    }
}
