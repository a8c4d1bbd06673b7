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

/** The connection and the login of one provider, for all threads. Applications do not use this class. */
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
    /** The credentials that restore the login after all HSMs were lost. Both are null without a login. */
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

    /** Runs an operation of the native library. */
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
     * Connects to a throw-away estate that was made anew, and logs in as before if the user has a password there.
     * The lock keeps other threads from logging in first.
     */
    public synchronized void reopen(String directory, Function<String, char[]> passwords) {
        open(directory, true);
        char[] known = user == null ? null : passwords.apply(user);
        if (known != null) {
            call("login", user, known);
        }
    }

    /** Throws if strict mode refuses a second provider without a CloudHsmProviderConfig. */
    public void countProvider() throws ProviderInitializationException {
        try {
            if (settings.servers().isEmpty() && !estate.addDefaultProvider()) {
                call("check-leniency", "second-provider");
            }
        } catch (InternalException e) {
            throw Refusal.of(e).asCauseOf(new ProviderInitializationException("HSM connection is already initialized"));
        }
    }

    /** Whether the configuration lets keys be read in clear. */
    public boolean extractsKeys() {
        return extractsKeys;
    }

    /** Whether the configuration allows ECDH without a key derivation function. */
    public boolean agreesWithoutKdf() {
        return agreesWithoutKdf;
    }

    /** Whether the HSM checks a key at the start of an operation. Otherwise the first request does. */
    public boolean validatesKeyAtInit() {
        return validatesKeyAtInit;
    }

    public void login(AuthenticationStrategy credentials) throws LoginException {
        if (credentials.type != UserType.CRYPTO_USER) {
            throw reported(new FailedLoginException("Only a crypto user can log in to the provider"));
        }
        login(credentials.username, credentials.password);
    }

    /** Keeps a copy of the password until the logout. */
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

    /** @deprecated The same as {@link #login(String, char[])}. It stays because released jars have it. */
    @Deprecated
    public void loginImplicitly(String username, char[] given) throws LoginException {
        login(username, given);
    }

    /** Returns whether there is a login afterwards. */
    private synchronized boolean restoreLogin() {
        try {
            if (user != null) {
                Native.call("login", number, user, password);
            }
        } catch (InternalException e) {
            if (Refusal.of(e).isOneOf(Set.of("CREDENTIALS", "USER_LOCKED"))) {
                // The password has changed, and more attempts would lock the user.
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

    /** Writes a line to the client's log, once. */
    public void note(String line) {
        if (noted.add(line)) {
            call("log", line);
        }
    }
}
