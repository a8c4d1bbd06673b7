package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.util.function.LongFunction;
import localhsm.internal.Answer;
import localhsm.internal.Refusal;

/**
 * The key of an operation. A key of another provider is a session key only while a request lasts, so that operations
 * that are dropped cannot fill the HSM.
 */
final class UsedKey {
    final Key given;
    /** One of these two is null. */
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

    /** Of whatever kind it is. */
    UsedKey(Session session, Key key) throws InvalidKeyException {
        this(session, key, key == null ? null : Kind.named(key.getAlgorithm()));
    }

    /** Runs a request with the key's reference. */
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

    /** The same, where the JCA has a checked exception for a key that does not fit. */
    Answer useChecked(LongFunction<Answer> request) throws InvalidKeyException {
        checkOrigin();
        try {
            return use(request);
        } catch (InternalException e) {
            Refusal.rethrow(e, Refusal.KEY, InvalidKeyException::new);
            throw e;
        }
    }

    /** Runs the request that checks the key at the start of an operation, unless the configuration skips it. */
    void validate(LongFunction<Answer> request) throws InvalidKeyException {
        if (session.validatesKeyAtInit()) {
            useChecked(request);
        } else {
            checkOrigin();
        }
    }

    /** Strict mode refuses a key of another provider. */
    private void checkOrigin() throws InvalidKeyException {
        try {
            if (foreign != null) {
                session.call("check-leniency", "software-key");
            }
        } catch (InternalException e) {
            throw Refusal.of(e).asCauseOf(new InvalidKeyException(e.getMessage()));
        }
    }
}
