package com.amazonaws.cloudhsm.jce.jni;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException;
import com.amazonaws.cloudhsm.jce.jni.exception.FailedLoginException;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import javax.security.auth.login.LoginException;
import localhsm.internal.Answer;
import localhsm.internal.Estate;
import localhsm.internal.Native;
import localhsm.internal.Refusal;
import localhsm.internal.Rejection;
import localhsm.internal.Settings;

/** Holds the connection and login of one provider, which all threads share. This class is for internal use only. */
public final class Session {
    private static final Cleaner CLEANER = Cleaner.create();
    private static final AtomicLong NUMBERS = new AtomicLong();

    private final long number = NUMBERS.incrementAndGet();
    private final Set<String> noted = Collections.synchronizedSet(new HashSet<>());
    private final Estate estate;
    private final Settings settings;
    private volatile boolean extractsKeys;
    private volatile boolean agreesWithoutKdf;
    private volatile boolean validatesKeyAtInit;
    /**
     * The credentials are saved so that we can log in again after an outage of all HSMs. Both fields are null if no
     * user is logged in.
     */
    private String user;
    private char[] password;

    public Session(Settings settings) {
        this.settings = settings;
        estate = Estate.select(settings);
        long closed = number;
        CLEANER.register(this, () -> Native.call("close", closed));
        estate.connect(this);
        Rejection.enable();
    }

    /** Runs an operation in the native library. If the login was lost, logs in again and retries once. */
    public Answer call(String operation, Object... arguments) {
        try {
            return Native.call(operation, number, arguments);
        } catch (AuthenticationException e) {
            if (!restoreLogin()) {
                throw e;
            }
            return Native.call(operation, number, arguments);
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    public void open(String directory, boolean isThrowAway) {
        Answer options = call("open", directory, settings.arguments(isThrowAway));
        extractsKeys = options.flag();
        agreesWithoutKdf = options.flag();
        validatesKeyAtInit = options.flag();
    }

    /**
     * Reconnects after the temporary test environment was reset. If the logged-in user still exists, logs in again. The
     * method is synchronized so that no other thread can log in first.
     */
    public synchronized void reopen(String directory, Function<String, char[]> passwords) {
        open(directory, true);
        char[] known = user == null ? null : passwords.apply(user);
        if (known != null) {
            call("login", user, known);
        }
    }

    /**
     * Registers this provider with its estate. In strict mode, throws an exception if this is the second provider that
     * was created without a CloudHsmProviderConfig.
     */
    public void countProvider() throws ProviderInitializationException {
        try {
            if (settings.servers().isEmpty() && !estate.addDefaultProvider()) {
                call("check-leniency", "second-provider");
            }
        } catch (InternalException e) {
            throw Refusal.of(e).asCauseOf(new ProviderInitializationException("HSM connection is already initialized"));
        }
    }

    /** Returns true if the configuration allows keys to be extracted in plaintext. */
    public boolean extractsKeys() {
        return extractsKeys;
    }

    /** Returns true if the configuration allows ECDH without a key derivation function. */
    public boolean agreesWithoutKdf() {
        return agreesWithoutKdf;
    }

    /** Returns true if keys are validated when an operation is initialized, rather than on first use. */
    public boolean validatesKeyAtInit() {
        return validatesKeyAtInit;
    }

    public void login(AuthenticationStrategy credentials) throws LoginException {
        if (credentials.type != UserType.CRYPTO_USER) {
            throw reported(new FailedLoginException("Only a crypto user can log in to the provider"));
        }
        login(credentials.username, credentials.password);
    }

    /** Logs in, and keeps a copy of the password until logout so that a lost login can be restored. */
    public void login(String username, char[] given) throws LoginException {
        try {
            estate.welcome(username, given);
            synchronized (this) {
                call("login", username, given);
                forgetCredentials();
                user = username;
                password = given.clone();
            }
        } catch (InternalException e) {
            throw Refusal.of(e).forLogin();
        }
    }

    /** @deprecated Use {@link #login(String, char[])}. This method remains for compatibility with earlier releases. */
    @Deprecated
    public void loginImplicitly(String username, char[] given) throws LoginException {
        login(username, given);
    }

    /** Logs in again with the saved credentials. Returns true if a user is logged in afterward. */
    private synchronized boolean restoreLogin() {
        try {
            if (user != null) {
                Native.call("login", number, user, password);
            }
        } catch (InternalException e) {
            if (Refusal.of(e).isOneOf(Set.of("CREDENTIALS", "USER_LOCKED"))) {
                // The saved password no longer works. Discard it, because more attempts would lock the user out.
                forgetCredentials();
            } else if (!Refusal.of(e).isOneOf(Set.of("ALREADY_LOGGED_IN"))) {
                throw e;
            }
        }
        return user != null;
    }

    private void forgetCredentials() {
        if (password != null) {
            Arrays.fill(password, '\0');
        }
        user = null;
        password = null;
    }

    public synchronized void logout() {
        forgetCredentials();
        call("logout");
    }

    /** Writes a message to the client log, unless this session has already logged the same message. */
    public void note(String line) {
        if (noted.add(line)) {
            call("log", line);
        }
    }
}
