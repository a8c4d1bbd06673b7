package localhsm.internal;

import com.amazonaws.cloudhsm.jce.jni.exception.AccountAlreadyLoggedInException;
import com.amazonaws.cloudhsm.jce.jni.exception.AccountLockedException;
import com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException;
import com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationExceptionCause;
import com.amazonaws.cloudhsm.jce.jni.exception.FailedLoginException;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.jni.exception.KeyUsageException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import javax.security.auth.login.LoginException;

/**
 * An error from the native library. This class maps each error to the exception and message that AWS's provider would
 * throw. The Refusal becomes that exception's cause, and adds advice for the user.
 */
public final class Refusal extends Exception {
    private static final long serialVersionUID = 1L;

    /** The error codes which mean that a key is unsuitable for the operation. */
    public static final Set<String> KEY = Set.of("KEY_NOT_SINGLE", "KEY_NOT_PERMITTED", "KEY_TYPE_MISMATCH",
            "KEY_NOT_EXTRACTABLE", "KEY_NOT_OWNER", "WRAP_TRUSTED", "WRAP_TEMPLATE", "UNWRAP_TEMPLATE",
            "UNWRAP_FAILED", "KEY_NUMBERS", "KEY_SIZE", "KEY_LABEL", "PUBLIC_EXPONENT", "ATTRIBUTE_VALUE", "DERIVE",
            "MECHANISM", "USAGE");
    /** The error codes which mean that the data is too long or too short. */
    public static final Set<String> LENGTH =
            Set.of("DATA_LENGTH", "SALT_LENGTH", "WRAP_TOO_LARGE", "WRAP_LENGTH", "WRAP_SHORT");

    private static final String LOST = "The underlying Provider connection was lost: "
            + "Communication with the device was lost during the execution of the function.";
    private static final String UNEXPECTED = "Unexpected error with the Provider: ";

    private final String code;
    /** The numeric value of the error code, or 0 to report the error as one of localhsm's own. */
    private long number;
    private final String text;
    private String fix;

    /** {@code namesTool} is true if the message or hint tells the user to run configure-jce. */
    Refusal(String code, long number, String text, String hint, boolean namesTool) {
        super(null, null, false, false);
        this.code = code;
        this.number = number;
        this.text = text;
        fix = (hint + (namesTool ? aboutConfigFile() : "")).strip();
    }

    @Override
    public String getMessage() {
        return (cause() + " " + fix).strip();
    }

    /** Returns the native library's message as a sentence. */
    public String cause() {
        return text.endsWith(".") ? text : text + ".";
    }

    public String fix() {
        return fix;
    }

    /**
     * Reports this error under the name of the method that the application called. {@code fixes} maps error codes to
     * advice that replaces the native library's more general advice.
     */
    public void report(long session, Map<String, String> fixes) {
        if (fixes.containsKey(code)) {
            fix = fixes.get(code);
            number = 0;
        }
        Native.call("report", session, new Caller().method(), number, text, Native.printable(fix));
    }

    /**
     * Returns a warning if the provider uses a custom configuration file, because configure-jce edits only the default
     * file.
     */
    private static String aboutConfigFile() {
        String file = System.getenv().getOrDefault("CLOUDHSM_CONFIG_FILENAME", "");
        if (file.isEmpty() || file.endsWith("/etc/cloudhsm-jce.cfg")) {
            return "";
        }
        return " configure-jce does not edit " + file + ". Edit that file by hand, or use the default file.";
    }

    public static Refusal of(RuntimeException thrown) {
        if (thrown.getCause() instanceof Refusal refusal) {
            return refusal;
        }
        throw thrown;
    }

    /** If the native error is one of {@code codes}, rethrows it as the checked exception that the JCA specifies. */
    public static <E extends Exception> void rethrow(
            RuntimeException thrown, Set<String> codes, Function<String, E> exception) throws E {
        if (of(thrown).isOneOf(codes)) {
            throw of(thrown).asCauseOf(exception.apply(thrown.getMessage()));
        }
    }

    public boolean isOneOf(Set<String> codes) {
        return codes.contains(code);
    }

    public <E extends Exception> E asCauseOf(E exception) {
        exception.initCause(this);
        return exception;
    }

    RuntimeException unchecked() {
        return asCauseOf(switch (code) {
            case "USER_REQUIRED", "CRYPTO_USER_REQUIRED" -> new AuthenticationException(
                    AuthenticationExceptionCause.UNAUTHENTICATED, "The user must be logged in for this operation.");
            case "HSM_DISCONNECTED", "ANSWER_LOST", "CERTIFICATE", "ESTATE_CLOSED", "ESTATE_REPLACED",
                    "ESTATE_MISSING", "DATABASE_CONNECT", "DATABASE_FULL", "DATABASE_LOST" ->
                new ProviderException(LOST);
            case "KEY_AVAILABILITY" -> new InternalException(
                    "Cannot perform the requested key operation as the key must be available on at least 2 HSMs");
            case "KEY_NOT_SINGLE" -> new KeyUsageException("Key not found");
            case "KEY_NOT_PERMITTED" -> new KeyUsageException("An attempt has been made to use a key for a"
                    + " cryptographic purpose that the key's attributes are not set to allow it to do.");
            case "CONFIG_HOSTNAME" -> new InternalException(UNEXPECTED + text);
            case "THROTTLED" ->
                new InternalException(UNEXPECTED + "The HSM could not queue the request for processing.");
            default -> new InternalException(text);
        });
    }

    /**
     * Returns the exception for a failed key lookup. According to the JCE sample KeyCacheExampleRunner, a lookup that
     * fails the key availability check throws the same class as a deleted key does. The message comes from a user's
     * report, which shows InternalException instead. See the guess JCE_LOOKUP_EXCEPTION.
     */
    public static RuntimeException forLookup(InternalException thrown) {
        Refusal refusal = of(thrown);
        return refusal.code.equals("KEY_AVAILABILITY")
                ? refusal.asCauseOf(new KeyUsageException("Key does not meet the availability requirements")) : thrown;
    }

    /** Returns the exception that a key store throws if no user is logged in. */
    public ProviderException asLostConnection() {
        return asCauseOf(new ProviderException(LOST));
    }

    public ProviderInitializationException forConstructor() {
        return asCauseOf(new ProviderInitializationException(text));
    }

    public LoginException forLogin() {
        return asCauseOf(switch (code) {
            case "ALREADY_LOGGED_IN" -> new AccountAlreadyLoggedInException(text);
            case "USER_LOCKED" -> new AccountLockedException("The user is locked after too many failed logins.");
            case "CREDENTIALS", "NOT_ACTIVATED" ->
                new FailedLoginException("Incorrect credentials are passed for this operation: " + text + ".");
            case "PASSWORD_LENGTH", "PASSWORD_COLON", "MFA_REQUIRED" -> new FailedLoginException(text);
            // Don't throw FailedLoginException for other errors, because the credentials may be correct.
            default -> new LoginException(text);
        });
    }
}
