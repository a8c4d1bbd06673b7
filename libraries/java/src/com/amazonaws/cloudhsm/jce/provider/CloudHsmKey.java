package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.jni.exception.KeyUsageException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import java.io.NotSerializableException;
import java.io.ObjectStreamException;
import java.security.Key;
import java.security.KeyRep;
import java.security.PublicKey;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import javax.security.auth.DestroyFailedException;
import javax.security.auth.Destroyable;
import localhsm.internal.Answer;
import localhsm.internal.Caller;
import localhsm.internal.Refusal;

/** A key in an HSM. Garbage collection of this object doesn't delete the key. To delete it, call {@link #destroy}. */
public abstract class CloudHsmKey implements Key, Destroyable {
    private static final long serialVersionUID = 1L;

    final transient Session session;
    final transient KeyFacts facts;
    private transient volatile boolean destroyed;

    CloudHsmKey(Session session, KeyFacts facts) {
        this.session = session;
        this.facts = facts;
    }

    /** Reads the next key from a native response. */
    static CloudHsmKey read(Session session, Answer answer) {
        KeyFacts facts = KeyFacts.read(answer);
        boolean isPublic = facts.keyClass() == ObjectClassType.PUBLIC_KEY;
        return switch (facts.kind()) {
            case AES, DESEDE, GENERIC_SECRET -> new CloudHsmSecretKey(session, facts);
            case RSA ->
                isPublic ? new CloudHsmRsaPublicKey(session, facts) : new CloudHsmRsaPrivateCrtKey(session, facts);
            case EC -> isPublic ? new CloudHsmEcPublicKey(session, facts) : new CloudHsmEcPrivateKey(session, facts);
            case ED25519 ->
                isPublic ? new CloudHsmEdDSAPublicKey(session, facts) : new CloudHsmEdDSAPrivateKey(session, facts);
            case ML_DSA ->
                isPublic ? new CloudHsmMldsaPublicKey(session, facts) : new CloudHsmMldsaPrivateKey(session, facts);
        };
    }

    /**
     * Reminds the user that new keys are session keys by default, because users often think that such keys were lost.
     * Only a label suggests that the application expects to find the key again, so other keys get just a log message.
     */
    static void noteDefault(Session session, Attributes attributes) {
        if (attributes.get(KeyAttribute.TOKEN) != null) {
            return;
        }
        String problem = "New keys are session keys by default, so they are deleted at logout or when the JVM exits.";
        String fix = "If another process needs a key, set KeyAttribute.TOKEN to true when you create the key.";
        if (attributes.get(KeyAttribute.LABEL) != null) {
            session.note(problem, fix);
        } else {
            session.note(problem + " " + fix);
        }
    }

    @Override
    public String getAlgorithm() {
        return facts.kind().algorithm;
    }

    /**
     * Returns the encoded key. For a secret or private key, returns null unless both the configuration and the key's
     * attributes allow extraction.
     */
    @Override
    public byte[] getEncoded() {
        if (this instanceof PublicKey) {
            return facts.spki().clone();
        }
        if (!session.extractsKeys()) {
            explainNull("By default, secret and private keys can't be exported in plaintext.",
                    "Let the HSM use the key, or export it with Cipher.wrap. If you need the key in plaintext, "
                            + howToEnableExtraction());
            return null;
        }
        try {
            return session.callQuietly("extract", facts.reference()).blob();
        } catch (RuntimeException e) {
            if (e.getCause() instanceof Refusal refusal && refusal.isOneOf(Refusal.KEY)) {
                explainNull(refusal.cause(), refusal.fix());
                return null;
            }
            session.report(e, Map.of());
            throw e;
        }
    }

    final String howToEnableExtraction() {
        return session.howToEnable("clear-key-extraction-in-software", "clear-key-extraction");
    }

    private void explainNull(String cause, String fix) {
        Caller caller = new Caller();
        if (ProviderChoice.isUndecided(session, caller)) {
            return;
        }
        Optional<String> user = caller.keyUser();
        if (user.isEmpty()) {
            session.note("Key.getEncoded" + caller.location() + " returned null. " + cause, fix);
        } else if (!caller.isInProviderEngine()) {
            ProviderChoice.noteOtherProvider(this, caller, user.get());
        }
    }

    @Override
    public String getFormat() {
        byte[] encoded = getEncoded();
        if (encoded == null) {
            return null;
        }
        Arrays.fill(encoded, (byte) 0);
        return switch (facts.keyClass()) {
            case PUBLIC_KEY -> "X.509";
            case PRIVATE_KEY -> "PKCS#8";
            case SECRET_KEY -> "RAW";
        };
    }

    /** Deletes the key from the HSMs, even if it is a token key. */
    @Override
    public synchronized void destroy() throws DestroyFailedException {
        try {
            if (!destroyed) {
                session.call("delete", facts.reference());
                destroyed = true;
            }
        } catch (InternalException | KeyUsageException e) {
            throw Refusal.of(e).asCauseOf(new DestroyFailedException(e.getMessage()));
        }
    }

    @Override
    public boolean isDestroyed() {
        return destroyed;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof CloudHsmKey key && key.session == session && key.facts.reference() == facts.reference();
    }

    @Override
    public int hashCode() {
        return Long.hashCode(facts.reference());
    }

    @Override
    public String toString() {
        return String.format("%s %s 0x%016x", getAlgorithm(), Attributes.word(facts.keyClass()), facts.reference());
    }

    final Object writeReplace() throws ObjectStreamException {
        if (this instanceof PublicKey) {
            return new KeyRep(KeyRep.Type.PUBLIC, getAlgorithm(), getFormat(), getEncoded());
        }
        throw reported(new NotSerializableException(
                "A key in an HSM cannot be serialized. Store the key's label instead"));
    }
}
