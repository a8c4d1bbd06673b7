import com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.jni.exception.KeyUsageException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmCluster;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProviderConfig;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmServer;
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.OptionalParameters;
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.io.ByteArrayOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.Provider;
import java.security.Security;
import java.security.cert.Certificate;
import java.security.interfaces.ECPublicKey;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.SecretKeySpec;
import javax.security.auth.Destroyable;
import javax.security.auth.login.LoginException;
import localhsm.junit.LocalHsm;

/**
 * Tests the LocalHsm class, with which a Java test starts its own simulation, adds users, injects faults, turns on
 * strict mode, and resets the state. Run this program without HSM_USER.
 */
class Controlled extends Program {
    private static final String BUSY =
            "Unexpected error with the Provider: The HSM could not queue the request for processing.";

    @Override
    void run() throws Exception {
        Path home;
        try (LocalHsm estate = LocalHsm.start().user("alice", PASSWORD).user("Bob", PASSWORD)) {
            hsm().login(null, pin("bob:" + PASSWORD));
            SecretKey key = aes("token", true);
            byte[] code = mac(hsm(), "AESCMAC", key, DATA);
            System.setProperty("HSM_USER", "alice");
            System.setProperty("HSM_PASSWORD", PASSWORD);
            CloudHsmProvider implicit = new CloudHsmProvider();
            System.clearProperty("HSM_USER");
            SecretKey unused = aes("unused", true);
            estate.fault(LocalHsm.Fault.UNREACHABLE, 1);
            // The provider checks a key's availability only when it first looks up or uses the key.
            same(code, mac(hsm(), "AESCMAC", key, DATA));
            same("Cannot perform the requested key operation as the key must be available on at least 2 HSMs",
                    refused(InternalException.class, "", () -> mac(hsm(), "AESCMAC", unused, DATA)).getMessage());
            estate.fault(LocalHsm.Fault.UNREACHABLE);
            refused(ProviderException.class, LOST, () -> mac(hsm(), "AESCMAC", key, DATA));
            refused(ProviderInitializationException.class, "HSM is disconnected", CloudHsmProvider::new);
            refused(ProviderException.class, LOST, () -> generate(implicit, "HmacSHA1"));
            estate.clearFaults();
            generate(implicit, "HmacSHA1");
            same(code, mac(hsm(), "AESCMAC", key, DATA));
            keyCache(estate);
            logoutDuringOutage(estate, implicit);
            storeAfterFailures(estate);
            aliasOfDeletedKey();
            throttling(estate, key);
            lostAndLateAnswers(estate);
            leniencies(estate);
            resetWhileUsed(estate, implicit);
            loginToDamagedEstate(estate);
            home = estate.reset().home();
            same(0, keyStore().size());
            check(Files.exists(home), "the estate is there");
        }
        check(!Files.exists(home), "the estate is gone");
        same(null, Security.getProvider(HSM));
    }

    /** Follows the comments in KeyCacheExampleRunner, a sample in the package com.amazonaws.cloudhsm.examples. */
    private void keyCache(LocalHsm estate) throws Exception {
        aes("by label", true);
        aes("by attributes", true);
        KeyStoreWithAttributes store = KeyStoreWithAttributes.getInstance(HSM, hsm());
        store.load(null, null);
        KeyAttributesMap attributes = new KeyAttributesMap();
        attributes.put(KeyAttribute.LABEL, "by attributes");
        List<Key> cached = List.of(store.getKey("by label", null), store.getKey(attributes));
        estate.fault(LocalHsm.Fault.UNREACHABLE, 1);
        for (Key key : cached) {
            same(16, mac(hsm(), "AESCMAC", key, DATA).length);
        }
        String unavailable = "Key does not meet the availability requirements";
        refused(KeyUsageException.class, unavailable, () -> store.getKey("by label", null));
        refused(KeyUsageException.class, unavailable, () -> store.getEntry("by label", null));
        refused(KeyUsageException.class, unavailable, () -> store.getKey(attributes));
        refused(KeyUsageException.class, unavailable, () -> store.getKeys(attributes));
        // The sample covers only lookups.
        refused(InternalException.class, "at least 2 HSMs", store::aliases);
        refused(InternalException.class, "at least 2 HSMs", () -> aes("new", true));
        estate.clearFaults();
    }

    private void logoutDuringOutage(LocalHsm estate, CloudHsmProvider implicit) throws Exception {
        estate.fault(LocalHsm.Fault.UNREACHABLE);
        refused(ProviderException.class, LOST, hsm()::logout);
        refused(ProviderException.class, LOST, implicit::logout);
        estate.clearFaults();
        refused(AuthenticationException.class, "", () -> aes("after the logout", false));
        hsm().login(null, pin("bob:" + PASSWORD));
        implicit.login(null, pin("alice:" + PASSWORD));
    }

    private void storeAfterFailures(LocalHsm estate) throws Exception {
        KeyStoreWithAttributes store = keyStore();
        SecretKeySpec clear = new SecretKeySpec(random(16), "AES");
        for (String alias : List.of("lost", "also lost", "added again")) {
            store.setKeyEntry(alias, clear, null, null);
        }
        estate.fault(LocalHsm.Fault.UNREACHABLE).clearFaults();
        store.setKeyEntry("added again", clear, null, null);
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        Exception lost =
                refused(KeyUsageException.class, "Key not found", () -> store.store(file, PASSWORD.toCharArray()));
        check(lost.getCause().getMessage().contains("\"lost\""), "the cause names the alias");
        same(1, lost.getSuppressed().length);
        check(file.size() > 0, "the file was written");
        sameKey(clear, store.getKey(map("LABEL", "added again", "TOKEN", true)));
        store.store(null, null);

        store.deleteEntry("lost");
        store.setKeyEntry("lost", clear, null, null);
        estate.throttle(4);
        file.reset();
        refused(InternalException.class, BUSY, () -> store.store(file, PASSWORD.toCharArray()));
        check(file.size() > 0, "the file was written");
        store.store(null, null);
        sameKey(clear, store.getKey(map("LABEL", "lost", "TOKEN", true)));
    }

    private void aliasOfDeletedKey() throws Exception {
        KeyStore store = keyStore();
        KeyPair pair = software("EC");
        Certificate[] chain = certify(pair.getPublic(), pair.getPrivate(), "SHA256withECDSA");
        Action addAndDestroy = () -> {
            store.setKeyEntry("web", pair.getPrivate(), null, chain);
            ((Destroyable) store.getKey("web", null)).destroy();
        };
        addAndDestroy.run();
        store.deleteEntry("web");
        check(!store.containsAlias("web"), "the alias is free");
        store.store(null, null);
        addAndDestroy.run();
        // A deleted key looks like another user's key, so only deleteEntry may discard its certificates.
        Action addSecret = () -> store.setKeyEntry("web", new SecretKeySpec(random(16), "AES"), null, null);
        refused(KeyStoreException.class, "is in use", addSecret);
        same(chain[0], store.getCertificate("web"));
        store.deleteEntry("web");
        addSecret.run();
        same(null, store.getCertificateChain("web"));
        store.store(null, null);
    }

    /**
     * Checks that logging in with a damaged database throws a plain LoginException. FailedLoginException would imply
     * that the password is wrong.
     */
    private void loginToDamagedEstate(LocalHsm estate) throws Exception {
        CloudHsmProvider provider = new CloudHsmProvider();
        provider.logout();
        command("python3", "-c", "import sqlite3, sys; sqlite3.connect(sys.argv[1], isolation_level=None)"
                + ".execute('UPDATE user SET failures = 1')", estate.home() + "/estate.db");
        same(LoginException.class, refused(LoginException.class, "altered from outside",
                () -> provider.login(null, pin("alice:" + PASSWORD))).getClass());
    }

    private void throttling(LocalHsm estate, SecretKey key) throws Exception {
        refused(IllegalArgumentException.class, "from 1 to", () -> estate.throttle(0));
        estate.throttle(3);
        mac(hsm(), "AESCMAC", key, DATA);
        estate.throttle(4);
        same(BUSY, refused(InternalException.class, "", () -> mac(hsm(), "AESCMAC", key, DATA)).getMessage());

        System.setProperty("localhsm.jce.retry-mode", "off");
        CloudHsmProvider impatient = new CloudHsmProvider();
        System.clearProperty("localhsm.jce.retry-mode");
        impatient.login(null, pin("alice:" + PASSWORD));
        estate.throttle(1);
        refused(InternalException.class, BUSY, () -> generate(impatient, "HmacSHA1"));
        generate(impatient, "HmacSHA1");
        estate.fault(LocalHsm.Fault.THROTTLED);
        for (int i = 0; i < 5; i++) {
            refused(InternalException.class, BUSY, () -> generate(impatient, "HmacSHA1"));
        }
        estate.clearFaults();
    }

    private void lostAndLateAnswers(LocalHsm estate) throws Exception {
        estate.loseAnswers(1);
        refused(ProviderException.class, LOST, () -> aes("unanswered", true));
        aes("answered", true);
        check(keyStore().containsAlias("unanswered"), "the key was made");

        estate.slow(Duration.ofMillis(37));
        String faults = command("env", "LOCALHSM_HOME=" + estate.home(), "localhsm", "fault", "list");
        check(faults.contains("\"delay-ms\": 37"), faults);
        estate.clearFaults();
    }

    /** Generates a token key while only one HSM is reachable. 'option' is the value for KEY_AVAILABILITY_CHECK. */
    private static void useOneHsm(LocalHsm estate, boolean option) throws Exception {
        CloudHsmCluster cluster = CloudHsmCluster.builder()
                .withServer(CloudHsmServer.builder().withHostIP("10.0.1.4").build())
                .withOptions(OptionalParameters.KEY_AVAILABILITY_CHECK, option)
                .build();
        CloudHsmProvider provider = new CloudHsmProvider(CloudHsmProviderConfig.builder().withCluster(cluster).build());
        provider.login(null, pin("alice:" + PASSWORD));
        estate.fault(LocalHsm.Fault.UNREACHABLE, 1);
        try {
            generate(provider, "AES", "SIZE", 128, "TOKEN", true);
        } finally {
            estate.clearFaults();
        }
    }

    private static String logOf(LocalHsm estate) throws Exception {
        StringBuilder log = new StringBuilder();
        try (var files = Files.newDirectoryStream(estate.home().resolve("client/run"), "cloudhsm-jce.log*")) {
            for (Path file : files) {
                log.append(Files.readString(file));
            }
        }
        return log.toString();
    }

    private void leniencies(LocalHsm estate) throws Exception {
        SecretKeySpec clear = new SecretKeySpec(random(16), "AES");
        byte[] code = mac(hsm(), "AESCMAC", clear, DATA);
        refused(InternalException.class, "at least 2 HSMs", () -> useOneHsm(estate, false));
        same(null, hsm().getService("KeyAgreement", "ECDH"));
        var p521 = (ECPublicKey) generatePair("EC", map("EC_PARAMS", EcParams.EC_CURVE_SECP521), map()).getPublic();
        same(521, p521.getParams().getOrder().bitLength());
        var point = p521.getW();
        List<Action> withMaterial = List.of(() -> p256("EC_POINT", point),
                () -> generatePair("EC", map("EC_PARAMS", EcParams.EC_CURVE_SECP521, "EC_POINT", point), map()),
                () -> generate(hsm(), "AES", "SIZE", 128, "VALUE", random(16)));
        for (Action action : withMaterial) {
            action.run();
        }
        String log = logOf(estate);
        for (String text : List.of("stored in Java memory", "allows a second call", "contain key material",
                "-Dlocalhsm.jce.ecdh-without-kdf=true")) {
            check(log.contains(text), text);
        }

        estate.strict(true).reset();
        for (Action action : withMaterial) {
            refused(InvalidAlgorithmParameterException.class, "contain key material", action);
        }
        rsa("with-public-exponent", false);
        SecretKeyFactory.getInstance("AES", hsm()).generateSecret(map("VALUE", random(16)));
        refused(InvalidKeyException.class, "translateKey", () -> mac(hsm(), "AESCMAC", clear, DATA));
        same(code, mac(hsm(), "AESCMAC", SecretKeyFactory.getInstance("AES", hsm()).translateKey(clear), DATA));
        refused(ProviderInitializationException.class, "already initialized", CloudHsmProvider::new);
        useOneHsm(estate, true);
        estate.strict(false).reset();
    }

    /**
     * Resets the simulation while another thread uses the provider, because an application's threads can outlive a
     * test.
     */
    private void resetWhileUsed(LocalHsm estate, Provider provider) throws Exception {
        AtomicBoolean isOver = new AtomicBoolean();
        KeyStore store = KeyStore.getInstance(HSM, provider);
        store.load(null, null);
        FutureTask<Void> reader = new FutureTask<>(() -> {
            while (!isOver.get()) {
                try {
                    store.size();
                } catch (ProviderException e) {
                    same(LOST, e.getMessage());
                }
            }
            return null;
        });
        new Thread(reader).start();
        try {
            for (int i = 0; i < 8; i++) {
                estate.reset();
            }
        } finally {
            isOver.set(true);
        }
        reader.get();
        same(0, store.size());
        aes("before the next reset", true);
    }
}
