package com.amazonaws.cloudhsm.jce.jni;

import java.util.Objects;

/** The login credentials that a callback handler supplies. */
public class AuthenticationStrategy {
    final UserType type;
    final String username;
    final char[] password;

    private AuthenticationStrategy(UserType type, String username, char[] password) {
        this.type = Objects.requireNonNull(type, "The user type is null");
        this.username = Objects.requireNonNull(username, "The user name is null");
        this.password = Objects.requireNonNull(password, "The password is null").clone();
    }

    public static AuthenticationStrategy createUsernamePasswordStrategy(
            UserType type, String username, char[] password) {
        return new AuthenticationStrategy(type, username, password);
    }
}
