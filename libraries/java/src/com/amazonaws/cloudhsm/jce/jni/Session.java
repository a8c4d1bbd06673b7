package com.amazonaws.cloudhsm.jce.jni;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException;
import com.amazonaws.cloudhsm.jce.jni.exception.FailedLoginException;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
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
    private final Set<String> withdrawn = Collections.synchronizedSet(new HashSet<>());
    private final Estate estate;
    private final Settings settings;
    private volatile boolean isClosed;
    private volatile boolean isTemporary;
    private boolean isDefaultProvider;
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

    /** Runs an operation in the native library, and reports a failure to the user. */
    public Answer call(String operation, Object... arguments) {
        return callWithFixes(Map.of(), operation, arguments);
    }

    /** Like {@link #call}, but {@code fixes} maps error codes to advice that is specific to this call. */
    public Answer callWithFixes(Map<String, String> fixes, String operation, Object... arguments) {
        try {
            return callQuietly(operation, arguments);
        } catch (RuntimeException e) {
            report(e, fixes);
            throw e;
        }
    }

    /**
     * Runs an operation in the native library, without reporting a failure. If the login was lost, logs in again and
     * retries once.
     */
    public Answer callQuietly(String operation, Object... arguments) {
        if (isClosed) {
            throw reported(new ProviderException("The provider is closed"),
                    "Close the provider only after its last use, or create a new CloudHsmProvider.");
        }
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

    /** Reports an exception that {@link #callQuietly} threw. */
    public void report(RuntimeException thrown, Map<String, String> fixes) {
        if (thrown.getCause() instanceof Refusal refusal) {
            refusal.report(number, fixes);
        }
    }

    public void open(String directory, boolean isThrowAway) {
        // The native library reports a failure itself, because the session has no log afterward.
        Answer options = callQuietly("open", directory, settings.arguments(isThrowAway));
        isTemporary = isThrowAway;
        extractsKeys = options.flag();
        agreesWithoutKdf = options.flag();
        validatesKeyAtInit = options.flag();
    }

    /**
     * Reconnects after the temporary test environment was reset. If the logged-in user still exists, logs in again. The
     * method is synchronized so that no other thread can log in first.
     */
    public synchronized void reopen(String directory, Function<String, char[]> passwords) {
        if (isClosed) {
            return;
        }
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
        isDefaultProvider = settings.servers().isEmpty() && estate.addDefaultProvider();
        try {
            if (settings.servers().isEmpty() && !isDefaultProvider) {
                callWithFixes(Map.of("STRICT", "Create one CloudHsmProvider and register it with Security.addProvider."
                        + " Elsewhere, get it with Security.getProvider(\"CloudHSM\")."),
                        "check-leniency", "second-provider");
            }
        } catch (InternalException e) {
            throw Refusal.of(e).asCauseOf(new ProviderInitializationException("HSM connection is already initialized"));
        }
    }

    /** Logs out and disconnects. Every later operation fails. */
    public void close() {
        synchronized (this) {
            if (isClosed) {
                return;
            }
            isClosed = true;
            forgetCredentials();
            disconnect();
        }
        // The estate locks itself before it locks a session, so call it without holding this session's lock.
        if (isDefaultProvider) {
            estate.removeDefaultProvider();
        }
    }

    /** Closes the native session, which also ends its login. {@link #open} can connect again. */
    public void disconnect() {
        Native.call("close", number);
    }

    /**
     * Returns the end of a sentence that says how to turn on a configuration option. The provider's own temporary
     * estate has no configuration file, so it needs a system property instead.
     */
    public String howToEnable(String option, String property) {
        return isTemporary
                ? "start Java with -Dlocalhsm.jce." + property + "=true."
                : "run 'configure-jce --enable-" + option + "' before you start Java. Under 'localhsm run', make that"
                        + " command a part of the run.";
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

    /** Logs in again with the saved credentials. Returns true if a user is logged in afterward. */
    private synchronized boolean restoreLogin() {
        try {
            if (user != null) {
                Native.call("login", number, user, password);
            }
        } catch (InternalException e) {
            if (Refusal.of(e).isOneOf(Set.of("CREDENTIALS", "USER_LOCKED"))) {
                // The saved password no longer works. Discard it, because more attempts would lock the user out.
                report(e, Map.of());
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
        if (!isClosed) {
            call("logout");
        }
    }

    /** Writes a message to the client log, unless this session has already logged the same message. */
    public void note(String line) {
        if (noted.add(line)) {
            Native.call("log", number, line);
        }
    }

    /**
     * Reports a likely mistake that makes no call fail, unless this session has already reported it. The note goes to
     * the client log, and to the summary that 'localhsm run' prints if the application fails.
     */
    public void note(String cause, String fix) {
        if (noted.add(cause)) {
            Native.call("note", number, Native.printable(cause), Native.printable(fix));
        }
    }

    /** Removes a note from the summary for good, because the application turned out to be correct. */
    public void withdrawNote(String cause, String fix) {
        if (withdrawn.add(cause)) {
            Native.call("withdraw-note", number, Native.printable(cause), Native.printable(fix));
        }
    }
}
