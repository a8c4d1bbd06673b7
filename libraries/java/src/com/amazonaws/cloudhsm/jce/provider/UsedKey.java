package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.util.Map;
import java.util.function.LongFunction;
import localhsm.internal.Answer;
import localhsm.internal.Refusal;

/**
 * The key that an operation uses. A key from another provider is imported for each request and deleted afterward, so
 * that abandoned operations can't fill the HSM with session keys.
 */
final class UsedKey {
    final Key given;
    /** {@code own} is set if the key belongs to this provider. Otherwise, {@code foreign} is set. */
    final CloudHsmKey own;
    final ClearKey foreign;
    private final Session session;

    UsedKey(Session session, Key key, Kind kind) throws InvalidKeyException {
        this.session = session;
        given = key;
        own = key instanceof CloudHsmKey ours && ours.session == session ? ours : null;
        foreign = own == null ? ClearKey.of(key, kind) : null;
        if (own != null && own.facts.kind() != kind) {
            throw reported(ClearKey.wrongAlgorithm(key, kind));
        }
    }

    /** Accepts a key of any supported algorithm. */
    UsedKey(Session session, Key key) throws InvalidKeyException {
        this(session, key, key == null ? null : Kind.named(key.getAlgorithm()));
    }

    /** Runs a request, and passes it the key's reference. A key from another provider is imported temporarily. */
    Answer use(LongFunction<Answer> request) {
        if (own != null) {
            return request.apply(own.facts.reference());
        }
        long reference = foreign.importInto(session).facts.reference();
        try {
            return request.apply(reference);
        } finally {
            session.call("discard", reference);
        }
    }

    /** Like {@link #use}, but throws InvalidKeyException if the HSM rejects the key. */
    Answer useChecked(LongFunction<Answer> request) throws InvalidKeyException {
        checkOrigin();
        try {
            return use(request);
        } catch (InternalException e) {
            Refusal.rethrow(e, Refusal.KEY, InvalidKeyException::new);
            throw e;
        }
    }

    /**
     * Validates the key when an operation is initialized. The request to the HSM is skipped if the configuration
     * disables this check.
     */
    void validate(LongFunction<Answer> request) throws InvalidKeyException {
        if (session.validatesKeyAtInit()) {
            useChecked(request);
        } else {
            checkOrigin();
        }
    }

    /** Says how to import a key from another provider. {@code kind} is null if CloudHSM doesn't support the key. */
    static String howToImport(Kind kind) {
        if (kind == null) {
            return "Use a key that this provider created.";
        }
        return "Import the key with " + (kind.isSecret() ? "SecretKeyFactory" : "KeyFactory") + ".getInstance(\""
                + kind.algorithm + "\", provider).translateKey(key), and use the imported key.";
    }

    /** In strict mode, rejects a key from another provider. */
    private void checkOrigin() throws InvalidKeyException {
        try {
            if (foreign != null) {
                session.callWithFixes(Map.of("STRICT", howToImport(foreign.kind())), "check-leniency", "software-key");
            }
        } catch (InternalException e) {
            throw Refusal.of(e).asCauseOf(new InvalidKeyException(e.getMessage()));
        }
    }
}
