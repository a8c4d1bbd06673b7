package localhsm.internal;

/**
 * Reports the exceptions that the provider throws without calling an HSM, such as for an unsupported key size. They
 * then appear in the log, in the summary that 'localhsm run' prints, and in the journal.
 *
 * <p>Report an exception once, where it is created. Don't report one that has a {@link Refusal} as its cause, because
 * the session has already reported that error. The exception's message must not contain a secret.
 */
public final class Rejection {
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

    /**
     * Reports an exception with advice on how to avoid it, and returns the exception. The advice also becomes the
     * exception's cause, so that it appears in a stack trace.
     */
    public static <E extends Exception> E reported(E exception, String fix) {
        if (!fix.isEmpty() && exception.getCause() == null) {
            exception.initCause(new Advice(fix));
        }
        if (isEnabled) {
            Native.callAlone("report", new Caller().method(), 0, Native.printable(exception.getMessage()),
                    Native.printable(fix));
        }
        return exception;
    }

    private static final class Advice extends Exception {
        private static final long serialVersionUID = 1L;

        Advice(String text) {
            super(text, null, false, false);
        }
    }
}
