import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyReferenceSpec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.Provider;
import java.security.SignatureException;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import javax.crypto.spec.SecretKeySpec;

/** Tests the CloudHSM KeyStore, which finds HSM keys by label and keeps certificates in a PKCS #12 file. */
class KeyStores extends Program {
    private final KeyStore.PasswordProtection protection = new KeyStore.PasswordProtection(PASSWORD.toCharArray());

    @Override
    void run() throws Exception {
        keep("Kept:Private", rsa("Kept", false), "SHA512withRSA");
        keep("kept ec", p256("LABEL", "kept ec"), "SHA256withECDSA");
        unlessFips(() -> keep("kept ed", generatePair("Ed25519", map(), map("LABEL", "kept ed")), "Ed25519"));
        refuseReleasedEntry("EC", "3041020100301306072a8648ce3d020106082a8648ce3d030107042730250201010420",
                "SHA256withECDSA");
        refuseReleasedEntry("Ed25519", "302e020100300506032b657004220420", "Ed25519");

        KeyStoreWithAttributes store = keyStore();
        for (String alias : new String[] {null, "", "kept:private", "x".repeat(600), "kept ec\0"}) {
            same(null, store.getKey(alias, null));
        }
        same(null, store.getKey(KeyReferenceSpec.getInstance(-1)));
        List<Key> twins = List.of(aes("twin", false), aes("twin", true));
        Exception several = refused(UnrecoverableKeyException.class,
                "KeyStore should return only one key for the provided alias twin", () -> store.getKey("twin", null));
        check(twins.stream().allMatch(key -> several.getCause().getMessage().contains(key.toString())), "references");
        refused(UnrecoverableKeyException.class, "only one key", () -> store.getKey(map("LABEL", "twin")));
        refused(UnrecoverableKeyException.class, "only one key", () -> store.getEntry("twin", protection));
        check(store.getKeys(map()).containsAll(twins), "an empty map finds all keys");

        SecretKeySpec clear = new SecretKeySpec(random(16), "AES");
        store.setKeyEntry("brought", clear, null, null);
        sameKey(clear, store.getKey(map("LABEL", "brought", "TOKEN", false, "EXTRACTABLE", true)));
        refused(KeyStoreException.class, "in use", () -> store.setKeyEntry("brought", clear, null, null));
        refused(KeyStoreException.class, "only certificates", () -> store.deleteEntry("brought"));
        refused(KeyStoreException.class, "label", () -> store.setKeyEntry("other", twins.get(0), null, null));
    }

    private static void cannotSign(Key reference) throws Exception {
        boolean isRsa = reference.getAlgorithm().equals("RSA");
        String algorithm = isRsa ? "SHA256withRSA" : "SHA256withECDSA";
        refused(InvalidKeyException.class, "only a reference", () -> sign(hsm(), algorithm, reference, DATA));
        for (Provider judge : judges(isRsa ? "SunRsaSign" : "SunEC")) {
            try {
                sign(judge, algorithm, reference, DATA);
            } catch (InvalidKeyException | SignatureException | IllegalArgumentException e) {
                continue;
            }
            throw new AssertionError(judge + " signs with a reference: " + algorithm);
        }
    }

    /**
     * Checks that a placeholder key from an earlier release's key store can't sign or be imported. Those placeholders
     * are valid private keys whose 32 secret bytes contain the key reference.
     */
    private static void refuseReleasedEntry(String type, String header, String algorithm) throws Exception {
        var encoded = new PKCS8EncodedKeySpec(HexFormat.of().parseHex(header + "%064x".formatted(0x2e06bf)));
        Key reference = KeyFactory.getInstance(type, "SunEC").generatePrivate(encoded);
        refused(InvalidKeyException.class, "only a reference", () -> sign(hsm(), algorithm, reference, DATA));
        refused(InvalidKeySpecException.class, "only a reference",
                () -> KeyFactory.getInstance(type, hsm()).generatePrivate(encoded));
    }

    private void keep(String label, KeyPair pair, String algorithm) throws Exception {
        Certificate[] chain = certify(pair.getPublic(), pair.getPrivate(), algorithm);
        KeyStoreWithAttributes store = keyStore();
        store.setEntry(label, new KeyStore.PrivateKeyEntry(pair.getPrivate(), chain), protection);
        store.setCertificateEntry("trusted", chain[0]);
        refused(KeyStoreException.class, "in use", () -> store.setCertificateEntry(label, chain[0]));
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        store.store(file, protection.getPassword());
        same(pair.getPrivate(), store.getKey(map("LABEL", label, "TOKEN", true)));

        KeyStore plain = KeyStore.getInstance("pkcs12");
        plain.load(new ByteArrayInputStream(file.toByteArray()), protection.getPassword());
        String hex = HexFormat.of().formatHex(label.getBytes(StandardCharsets.UTF_8));
        Key reference = plain.getKey(hex, protection.getPassword());
        cannotSign(reference);
        plain.setKeyEntry(hex, reference, protection.getPassword(), plain.getCertificateChain(hex));
        if (!algorithm.equals("Ed25519")) {
            same(chain, ((KeyStore.PrivateKeyEntry) plain.getEntry(hex, protection)).getCertificateChain());
        }

        KeyStore again = KeyStore.getInstance("CLOUDHSM");
        again.load(new ByteArrayInputStream(file.toByteArray()), protection.getPassword());
        same(pair.getPrivate(), ((KeyStore.PrivateKeyEntry) again.getEntry(label, protection)).getPrivateKey());
        check(Collections.list(again.aliases()).containsAll(List.of(label, "trusted", "Kept:Public")), "aliases");
        again.deleteEntry("trusted");
        same(label, again.getCertificateAlias(chain[0]));
    }
}
