package com.amazonaws.cloudhsm.jce.provider;

import static localhsm.internal.Rejection.reported;

import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.KeyStoreSpi;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.Enumeration;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import javax.crypto.SecretKey;
import localhsm.internal.Answer;
import localhsm.internal.Refusal;

/** A key store that combines keys in the HSM with certificates in a PKCS #12 file. A key's alias is its label. */
public class CloudHsmKeyStore extends KeyStoreSpi {
    private static final String ADD_CERTIFICATE = "The HSM stores only the key. Call keyStore.setKeyEntry(alias,"
            + " keyStore.getKey(alias, null), password, chain), save the keystore to a file with store(), and load"
            + " that file in the application. 'Certificates' in localhsm-jce(7) shows how to get the chain.";
    private static final String CHANGE_LABEL = "To change the label of a token key, run 'cloudhsm-cli key"
            + " set-attribute --filter key-reference=%s --name label --value LABEL'.";
    private static final String UNIQUE_LABELS = "Set a different KeyAttribute.LABEL for each key, including the two"
            + " keys of a pair. " + CHANGE_LABEL.formatted("REFERENCE");
    private static final String LOST_KEY = "The key with the alias \"%s\" wasn't saved, because the HSMs didn't find"
            + " it. A session key is lost when its HSM fails or the user logs out. If you still need the key, remove"
            + " the alias with deleteEntry, add the key again with setKeyEntry, and call store().";

    /** The added keys that store() has yet to convert to token keys, by alias. */
    private final Map<String, CloudHsmKey> unsaved = new LinkedHashMap<>();
    private final Session session;
    private volatile KeyStore file;
    /** True if the application has listed the aliases. It then probably asks every alias for a certificate. */
    private volatile boolean isListed;

    CloudHsmKeyStore(Session session) {
        this.session = session;
    }

    /**
     * Encodes an alias in hexadecimal, because PKCS #12 aliases are case-insensitive but HSM labels are case-sensitive.
     */
    private static String encode(String alias) {
        return HexFormat.of().formatHex(alias.getBytes(StandardCharsets.UTF_8));
    }

    private static String decode(String alias) {
        return new String(HexFormat.of().parseHex(alias), StandardCharsets.UTF_8);
    }

    /** An ordinary alias such as "ca" can consist of hexadecimal digits too, but it rarely decodes to valid UTF-8. */
    private static boolean isEncoded(String alias) {
        return alias.matches("[0-9a-f]*") && alias.length() % 2 == 0 && encode(decode(alias)).equals(alias);
    }

    private Answer ask(String operation, Object... arguments) {
        try {
            return session.call(operation, arguments);
        } catch (AuthenticationException e) {
            throw Refusal.of(e).asLostConnection();
        }
    }

    boolean isLoaded() {
        return file != null;
    }

    List<Key> find(List<String> filter) {
        return read(ask("find", filter));
    }

    private List<Key> read(Answer answer) {
        List<Key> keys = new ArrayList<>();
        while (answer.hasMore()) {
            keys.add(CloudHsmKey.read(session, answer));
        }
        return keys;
    }

    private static boolean isLabel(String alias) {
        return alias != null && !alias.isEmpty() && alias.indexOf('\0') < 0;
    }

    private List<Key> keysWithLabel(String alias) {
        return isLabel(alias) ? find(List.of("attr.label=" + alias)) : List.of();
    }

    static Key only(List<Key> keys, String asked) throws UnrecoverableKeyException {
        if (keys.size() > 1) {
            var several =
                    new UnrecoverableKeyException("KeyStore should return only one key for the provided " + asked);
            several.initCause(
                    new KeyStoreException(keys.size() + " keys match: " + keys.subList(0, Math.min(keys.size(), 10))));
            throw reported(several, UNIQUE_LABELS + " To choose among the keys instead, pass more attributes to"
                    + " KeyStoreWithAttributes.getKey.");
        }
        return keys.isEmpty() ? null : keys.get(0);
    }

    /** Returns the key that has this label, or null. Throws UnrecoverableKeyException if several keys have it. */
    @Override
    public Key engineGetKey(String alias, char[] unused) throws UnrecoverableKeyException {
        try {
            return only(keysWithLabel(alias), "alias " + alias);
        } catch (InternalException e) {
            throw Refusal.forLookup(e);
        }
    }

    @Override
    public KeyStore.Entry engineGetEntry(String alias, KeyStore.ProtectionParameter unused)
            throws KeyStoreException, UnrecoverableKeyException {
        if (engineIsCertificateEntry(alias)) {
            return new KeyStore.TrustedCertificateEntry(engineGetCertificate(alias));
        }
        Key key = engineGetKey(alias, null);
        Certificate[] chain = Jdk.get(() -> file.getCertificateChain(encode(alias)));
        if (key instanceof PrivateKey privateKey && chain != null) {
            return new KeyStore.PrivateKeyEntry(privateKey, chain);
        }
        if (key instanceof SecretKey secretKey) {
            return new KeyStore.SecretKeyEntry(secretKey);
        }
        if (key != null) {
            throw reported(new KeyStoreException(
                    "The key store has no certificate for the alias " + alias + ". Use getKey instead of getEntry"),
                    key instanceof PrivateKey ? ADD_CERTIFICATE : "");
        }
        return null;
    }

    @Override
    public boolean engineEntryInstanceOf(String alias, Class<? extends KeyStore.Entry> type) {
        if (type == KeyStore.TrustedCertificateEntry.class) {
            return engineIsCertificateEntry(alias);
        }
        Class<?> wanted = type == KeyStore.PrivateKeyEntry.class ? PrivateKey.class : SecretKey.class;
        return keysWithLabel(alias).stream().anyMatch(wanted::isInstance);
    }

    @Override
    public Certificate[] engineGetCertificateChain(String alias) {
        noteMissingCertificate(alias);
        return Jdk.get(() -> file.getCertificateChain(encode(alias)));
    }

    @Override
    public Certificate engineGetCertificate(String alias) {
        if (!isListed) {
            noteMissingCertificate(alias);
        }
        return Jdk.get(() -> file.getCertificate(encode(alias)));
    }

    /** Reports a note if the alias is a private key without a certificate, because Java's tools skip such a key. */
    private void noteMissingCertificate(String alias) {
        if (!isLabel(alias) || Jdk.get(() -> file.containsAlias(encode(alias)))) {
            return;
        }
        Answer keys;
        try {
            keys = session.callQuietly("peek", List.of("attr.label=" + alias));
        } catch (RuntimeException e) {
            // Certificates come from the file, so the application's call must succeed even without an HSM or a login.
            return;
        }
        if (read(keys).stream().anyMatch(PrivateKey.class::isInstance)) {
            session.note("The private key \"" + alias + "\" has no certificate in the keystore, so jarsigner and TLS"
                    + " can't use the key.", ADD_CERTIFICATE);
        }
    }

    @Override
    public String engineGetCertificateAlias(Certificate certificate) {
        String alias = Jdk.get(() -> file.getCertificateAlias(certificate));
        return alias == null ? null : decode(alias);
    }

    @Override
    public Date engineGetCreationDate(String alias) {
        return Jdk.get(() -> file.getCreationDate(encode(alias)));
    }

    @Override
    public boolean engineIsCertificateEntry(String alias) {
        return Jdk.get(() -> file.isCertificateEntry(encode(alias)));
    }

    @Override
    public boolean engineIsKeyEntry(String alias) {
        return Jdk.get(() -> file.isKeyEntry(encode(alias))) || !keysWithLabel(alias).isEmpty();
    }

    @Override
    public boolean engineContainsAlias(String alias) {
        return engineIsCertificateEntry(alias) || engineIsKeyEntry(alias);
    }

    private Set<String> aliases() {
        Set<String> aliases = new TreeSet<>();
        Collections.list(Jdk.get(file::aliases)).forEach(alias -> aliases.add(decode(alias)));
        for (Answer labels = ask("labels"); labels.hasMore(); ) {
            aliases.add(labels.text());
        }
        return aliases;
    }

    @Override
    public Enumeration<String> engineAliases() {
        isListed = true;
        return Collections.enumeration(aliases());
    }

    @Override
    public int engineSize() {
        return aliases().size();
    }

    private static KeyStoreException inUse(String alias) {
        return new KeyStoreException("The alias " + alias + " is in use. Choose another one");
    }

    /**
     * Adds a key entry. An existing HSM key can be set again under its own label with a new certificate chain, because
     * keytool -importcert does that.
     */
    @Override
    public synchronized void engineSetKeyEntry(String alias, Key given, char[] password, Certificate[] chain)
            throws KeyStoreException {
        if (alias == null || alias.isEmpty() || given instanceof PublicKey) {
            throw reported(new KeyStoreException("A key entry requires an alias and a private or secret key"));
        }
        UsedKey used;
        try {
            used = new UsedKey(session, given);
        } catch (InvalidKeyException e) {
            throw new KeyStoreException(e.getMessage(), e);
        }
        CloudHsmKey key = used.own != null ? checkLabel(alias, used.own) : importAs(alias, used.foreign);
        try {
            if (key instanceof PrivateKey) {
                char[] protection = password == null ? new char[0] : password;
                file.setKeyEntry(encode(alias), new ReferenceKey(key.facts), protection, chain);
            }
        } catch (KeyStoreException | RuntimeException e) {
            if (used.own == null) {
                session.call("discard", key.facts.reference());
            }
            throw e;
        }
        unsaved.put(alias, key);
    }

    private CloudHsmKey checkLabel(String alias, CloudHsmKey key) throws KeyStoreException {
        if (!alias.equals(key.facts.label())) {
            // The user may have changed the label since the application obtained this Key object.
            List<Key> current = find(List.of("key-reference=0x" + Long.toHexString(key.facts.reference())));
            KeyFacts facts = current.isEmpty() ? key.facts : ((CloudHsmKey) current.get(0)).facts;
            if (!alias.equals(facts.label())) {
                throw reported(new KeyStoreException(
                        "The given alias \"" + alias + "\" does not match label \"" + facts.label() + "\""),
                        howToMatchLabel(facts));
            }
        }
        for (Key other : keysWithLabel(alias)) {
            if (!other.equals(key)) {
                throw reported(new KeyStoreException(
                        "The alias " + alias + " is in use, because another key has the same label: " + other),
                        UNIQUE_LABELS);
            }
        }
        if (engineIsCertificateEntry(alias)) {
            throw reported(new KeyStoreException("The alias " + alias + " is in use by a certificate"),
                    "Remove the certificate with deleteEntry, and then add the key.");
        }
        return key;
    }

    private static String howToMatchLabel(KeyFacts key) {
        if (key.label().isEmpty()) {
            return "Set KeyAttribute.LABEL to the alias when you create the key. keytool can't set a label, so omit its"
                    + " -providername option. keytool then generates the key in software, and imports it into the HSM"
                    + " with the alias as its label.";
        }
        return "Use the key's label as the alias, or set KeyAttribute.LABEL to the alias when you create the key. "
                + CHANGE_LABEL.formatted("0x%016x".formatted(key.reference()));
    }

    private CloudHsmKey importAs(String alias, ClearKey key) throws KeyStoreException {
        // An entry in the file counts even if no key is found, because the key may belong to another user.
        if (engineContainsAlias(alias)) {
            throw reported(inUse(alias));
        }
        key.attributes().with(KeyAttribute.LABEL, alias);
        return key.importInto(session, KeyStoreException::new);
    }

    @Override
    public void engineSetKeyEntry(String alias, byte[] key, Certificate[] chain) throws KeyStoreException {
        throw reported(new KeyStoreException(
                "The key store doesn't accept a key as an encrypted byte array. Pass a Key object instead"));
    }

    @Override
    public synchronized void engineSetCertificateEntry(String alias, Certificate certificate) throws KeyStoreException {
        if (engineContainsAlias(alias)) {
            throw reported(inUse(alias));
        }
        file.setCertificateEntry(encode(alias), certificate);
    }

    @Override
    public synchronized void engineDeleteEntry(String alias) throws KeyStoreException {
        if (!engineIsCertificateEntry(alias) && !keysWithLabel(alias).isEmpty()) {
            throw reported(new KeyStoreException(
                    "The key store deletes only certificates. Call destroy() on the key " + alias));
        }
        file.deleteEntry(encode(alias));
        unsaved.remove(alias);
    }

    /**
     * Converts the added keys to token keys, and writes the file. A key's failure is thrown only afterward, because the
     * caller has usually truncated the file already. A lost key is reported once. After any other failure, the next
     * call tries the key again.
     */
    @Override
    public synchronized void engineStore(OutputStream out, char[] password)
            throws IOException, NoSuchAlgorithmException, CertificateException {
        List<RuntimeException> failures = persistKeys();
        try {
            if (out != null) {
                file.store(out, password);
            }
        } catch (KeyStoreException e) {
            throw new IOException(e);
        }
        for (RuntimeException failure : failures) {
            if (!(failure.getCause() instanceof Refusal refusal && refusal.isOneOf(Set.of("KEY_NOT_SINGLE")))) {
                throw failure;
            }
        }
        // Only lost keys remain.
        unsaved.clear();
        if (!failures.isEmpty()) {
            RuntimeException first = failures.remove(0);
            failures.forEach(first::addSuppressed);
            throw first;
        }
    }

    /** Tries to convert each unsaved key to a token key. Returns an exception for each key that remains unsaved. */
    private List<RuntimeException> persistKeys() {
        List<RuntimeException> failures = new ArrayList<>();
        for (String alias : List.copyOf(unsaved.keySet())) {
            CloudHsmKey key = unsaved.get(alias);
            try {
                if (!key.isDestroyed()) {
                    session.callWithFixes(
                            Map.of("KEY_NOT_SINGLE", LOST_KEY.formatted(alias)), "persist", key.facts.reference());
                }
                unsaved.remove(alias);
            } catch (RuntimeException e) {
                failures.add(e);
            }
        }
        return failures;
    }

    @Override
    public synchronized void engineLoad(InputStream in, char[] password)
            throws IOException, NoSuchAlgorithmException, CertificateException {
        KeyStore loaded = Jdk.get(() -> KeyStore.getInstance("PKCS12", "SUN"));
        loaded.load(in, password);
        for (String alias : Collections.list(Jdk.get(loaded::aliases))) {
            if (!isEncoded(alias)) {
                throw reported(new IOException(
                        "The file is not a CloudHSM key store. Convert it with keytool -importkeystore"));
            }
        }
        file = loaded;
        unsaved.clear();
    }
}
