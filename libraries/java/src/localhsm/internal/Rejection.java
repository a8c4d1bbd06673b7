package localhsm.internal;

import java.util.List;

/**
 * Reports the exceptions that the provider throws without calling an HSM, such as for an unsupported key size. They
 * then appear in the log, in the summary that 'localhsm run' prints, and in the journal.
 *
 * <p>Report an exception once, where it is created. Don't report one that has a {@link Refusal} as its cause, because
 * the native library has already reported that error. The exception's message must not contain a secret.
 */
public final class Rejection {
    private static final List<String> API_PACKAGES =
            List.of("com.amazonaws.cloudhsm.jce.", "java.security.", "javax.crypto.");

    /**
     * False until a provider exists. Applications can build attribute maps without a provider, and reporting an error
     * from those maps must not load the native library.
     */
    private static volatile boolean isEnabled;

    private Rejection() {}

    /** Starts reporting. The native library must already be loaded. */
    public static void enable() {
        isEnabled = true;
    }

    /** Reports an exception whose message already says what to do, and returns the exception. */
    public static <E extends Exception> E reported(E exception) {
        return reported(exception, "");
    }

    /** Reports an exception with advice on how to avoid it, and returns the exception. */
    public static <E extends Exception> E reported(E exception, String fix) {
        if (isEnabled) {
            // Replace NUL characters, which can come from an alias, because the native library rejects them.
            String cause = exception.getMessage().replace('\0', '?');
            Native.callAlone("report", calledMethod(exception), cause, fix);
        }
        return exception;
    }

    /** Returns the method that the application called, such as "Cipher.init". */
    private static String calledMethod(Exception exception) {
        String method = "provider";
        for (StackTraceElement frame : exception.getStackTrace()) {
            String className = frame.getClassName();
            if (API_PACKAGES.stream().noneMatch(className::startsWith)) {
                break;
            }
            method = className.substring(className.lastIndexOf('.') + 1) + "." + frame.getMethodName();
        }
        return method;
    }
}
