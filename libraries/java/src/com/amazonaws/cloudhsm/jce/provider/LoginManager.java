package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.jni.exception.FailedLoginException;
import com.amazonaws.cloudhsm.jce.provider.authentication.AuthenticationStrategyCallback;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Function;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.LoginException;

/** Logs in with credentials from system properties, environment variables, or a callback handler. */
final class LoginManager {
    private final Session session;
    /** Describes where the credentials for an implicit login came from, or is null if there was no implicit login. */
    private volatile String source;
    private volatile CallbackHandler defaultHandler;

    LoginManager(Session session) throws LoginException {
        this.session = session;
        if (!loginFrom("the system properties", System::getProperty)) {
            loginFrom("the environment", System::getenv);
        }
    }

    private boolean loginFrom(String place, Function<String, String> values) throws LoginException {
        String user = values.apply("HSM_USER");
        String password = values.apply("HSM_PASSWORD");
        if (user == null || password == null || user.isEmpty()) {
            return false;
        }
        session.login(user, password.toCharArray());
        source = place;
        return true;
    }

    void setHandler(CallbackHandler handler) {
        defaultHandler = handler;
    }

    void login(CallbackHandler given) throws LoginException {
        if (source != null) {
            // The misspelling "Explict" matches AWS's message.
            throw reported(new IllegalStateException("Explict login unavailable using system credentials.",
                    new LoginException(
                            "HSM_USER and HSM_PASSWORD are set in " + source + ". Unset them to call login()")),
                    "Don't call login(), or unset HSM_USER and HSM_PASSWORD.");
        }
        CallbackHandler handler = given != null ? given : defaultHandler;
        if (handler == null) {
            throw reported(new LoginException("There is no CallbackHandler. Pass one to login or setCallbackHandler"));
        }
        PasswordCallback pin = new PasswordCallback("user:password", false);
        AuthenticationStrategyCallback strategy = new AuthenticationStrategyCallback();
        try {
            // A handler may throw at the first callback type that it doesn't support, so retry with only the second
            // callback.
            if (!ask(handler, pin, strategy) && strategy.getAuthenticationStrategy() == null) {
                ask(handler, strategy);
            }
            if (strategy.getAuthenticationStrategy() != null) {
                session.login(strategy.getAuthenticationStrategy());
            } else {
                loginWithPin(Objects.requireNonNullElse(pin.getPassword(), new char[0]));
            }
        } finally {
            pin.clearPassword();
        }
    }

    private static boolean ask(CallbackHandler handler, Callback... callbacks) throws LoginException {
        try {
            handler.handle(callbacks);
            return true;
        } catch (UnsupportedCallbackException e) {
            return false;
        } catch (IOException e) {
            throw (LoginException) new LoginException("The CallbackHandler failed: " + e).initCause(e);
        }
    }

    private void loginWithPin(char[] pin) throws LoginException {
        int colon = 0;
        while (colon < pin.length && pin[colon] != ':') {
            colon++;
        }
        char[] password = Arrays.copyOfRange(pin, Math.min(colon + 1, pin.length), pin.length);
        try {
            if (colon == pin.length) {
                throw reported(new FailedLoginException(
                        "The CallbackHandler must set a password of the form user:password"));
            }
            session.login(new String(pin, 0, colon), password);
        } finally {
            Arrays.fill(pin, '\0');
            Arrays.fill(password, '\0');
        }
    }

    void logout() {
        // The session forgets its credentials even if the logout fails.
        source = null;
        session.logout();
    }
}
