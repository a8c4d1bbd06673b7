package com.amazonaws.cloudhsm.jce.jni.exception;

import javax.security.auth.login.LoginException;

/** Thrown if a user is already logged in to the provider. */
public class AccountAlreadyLoggedInException extends LoginException {
    private static final long serialVersionUID = 1L;

    public AccountAlreadyLoggedInException(String message) {
        super(message);
    }
}
