package com.amazonaws.cloudhsm.jce.jni;

import com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException;
import com.amazonaws.cloudhsm.jce.jni.exception.FailedLoginException;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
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
    private volatile String user;
    /** The password of a login that is made again after all HSMs were lost; or null. */
    private char[] standing;

    public Session(Settings settings) {
        this.settings = settings;
        estate = Estate.select(settings);
        long closed = number;
        CLEANER.register(this, () -> Native.call("close", closed));
        estate.connect(this);
    }

    /** Runs an operation of the native library. */
    public Answer call(String operation, Object... arguments) {
        try {
            return Native.call(operation, number, arguments);
        } catch (AuthenticationException e) {
            if (!loginAgain()) {
                throw e;
            }
            return Native.call(operation, number, arguments);
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    public void open(String directory, boolean isThrowAway) {
        extractsKeys = call("open", directory, settings.arguments(isThrowAway)).flag();
    }

    /**
     * Connects to a throw-away estate that was made anew, and logs in as before if the user has a password there.
     * The lock keeps other threads from logging in first.
     */
    public synchronized void reopen(String directory, Function<String, char[]> passwords) {
        open(directory, true);
        char[] password = user == null ? null : passwords.apply(user);
        if (password != null) {
            call("login", user, password);
        }
    }

    /** Whether the configuration lets keys be read in clear. */
    public boolean extractsKeys() {
        return extractsKeys;
    }

    public void login(AuthenticationStrategy credentials) throws LoginException {
        if (credentials.type != UserType.CRYPTO_USER) {
            throw new FailedLoginException("Only a crypto user can log in to the provider");
        }
        login(credentials.username, credentials.password);
    }

    public void login(String username, char[] password) throws LoginException {
        try {
            estate.welcome(username, password);
            call("login", username, password);
            user = username;
        } catch (InternalException e) {
            throw Refusal.of(e).forLogin();
        }
    }

    /** The service keeps credentials from properties and the environment, and not those from a handler. */
    public void loginImplicitly(String username, char[] password) throws LoginException {
        login(username, password);
        synchronized (this) {
            standing = password;
        }
    }

    private synchronized boolean loginAgain() {
        try {
            if (standing != null) {
                Native.call("login", number, user, standing);
            }
        } catch (InternalException e) {
            // Another thread was first, or the password has changed: more attempts would lock the user.
            if (!Refusal.of(e).isOneOf(Set.of("ALREADY_LOGGED_IN"))) {
                standing = null;
            }
        }
        return standing != null;
    }

    public synchronized void logout() {
        standing = null;
        call("logout");
        user = null;
    }

    /** Writes a line to the client's log, once. */
    public void note(String line) {
        if (noted.add(line)) {
            call("log", line);
        }
    }
}
