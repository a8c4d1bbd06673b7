package com.amazonaws.cloudhsm.jce.jni.exception;

/** The reason that an {@link AuthenticationException} was thrown. */
public enum AuthenticationExceptionCause {
    UNAUTHENTICATED
}
