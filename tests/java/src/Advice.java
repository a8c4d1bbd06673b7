import com.amazonaws.cloudhsm.jce.provider.CloudHsmCluster;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProviderConfig;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmServer;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.ObjectOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Key;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.Provider;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Security;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.PSSParameterSpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;
import javax.crypto.spec.SecretKeySpec;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.X509KeyManager;

/**
 * Makes common mistakes, reads the provider's advice from the client log, and follows that advice. Run this program in
 * strict mode, with cloudhsm-cli's credentials in the environment.
 */
class Advice extends Program {
    private static final String GCM = "AES/GCM/NoPadding";
    private static final String OAEP = "RSA/ECB/OAEPWithSHA-256AndMGF1Padding";
    private static final String READ_IV = "Call getIV\\(\\) after doFinal or wrap.* new GCMParameterSpec\\(128, iv\\)";
    private static final char[] PROTECTION = PASSWORD.toCharArray();

    private SecretKey key;
    private KeyPair rsa;

    private interface Lookup {
        void of(String algorithm) throws Exception;
    }

    @Override
    void run() throws Exception {
        key = aes("advice", true);
        rsa = rsa("advice", true);
        correctCodeGetsNoAdvice();
        gcmIv();
        parameters();
        rsaCiphers();
        wrapping();
        algorithmNames();
        unnamedProvider();
        softwareKeys();
        keysOfAnotherToken();
        attributes();
        aliases();
        certificates();
        signatures();
        derivation();
        keyObjects();
        builders();
        told("Don't call login\\(\\)", () -> hsm().login(null, pin("alice:" + PASSWORD)));
        aes("without login()", false);
        told("new CloudHsmProvider: .*Security.getProvider\\(\"CloudHSM\"\\)", CloudHsmProvider::new);
        same(hsm(), Security.getProvider("CloudHSM"));
    }

    private static String log() throws Exception {
        StringBuilder log = new StringBuilder();
        Path directory = Path.of(System.getenv("LOCALHSM_CLIENT"), "run");
        try (var files = Files.list(directory)) {
            for (Path file : files.filter(each -> each.toString().contains("cloudhsm-jce.log")).sorted().toList()) {
                log.append(Files.readString(file));
            }
        }
        return log.toString();
    }

    /** Asserts that the mistake fails, and that the provider logs a line that matches the pattern. */
    private static Matcher told(String pattern, Action mistake) throws Exception {
        int before = log().length();
        try {
            mistake.run();
        } catch (Exception e) {
            String added = log().substring(before);
            Matcher matcher = Pattern.compile(pattern).matcher(added);
            if (!matcher.find()) {
                throw new AssertionError("expected " + pattern + " in: " + added, e);
            }
            return matcher;
        }
        throw new AssertionError("the mistake caused no failure: " + pattern);
    }

    /** Runs a cloudhsm-cli command that the advice quotes. */
    private static void follow(String command) throws Exception {
        command(command.split(" "));
    }

    private void correctCodeGetsNoAdvice() throws Exception {
        String before = log();
        Signature signer = Signature.getInstance("SHA256withRSA");
        signer.initSign(rsa.getPrivate());
        signer.sign();
        Cipher cipher = Cipher.getInstance(GCM);
        cipher.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(128, new byte[0]));
        cipher.doFinal(DATA);
        cipher.getIV();
        Cipher.getInstance("ChaCha20-Poly1305");
        KeyStore store = keyStore();
        store.aliases();
        same(null, store.getCertificate("advice:Private"));
        same(null, store.getCertificateChain("advice"));
        same(before, log());
    }

    private byte[] decrypt(byte[] iv, byte[] sealed) throws Exception {
        return cipher(hsm(), GCM, Cipher.DECRYPT_MODE, key, new GCMParameterSpec(128, iv)).doFinal(sealed);
    }

    private void gcmIv() throws Exception {
        GCMParameterSpec mine = new GCMParameterSpec(128, random(12));
        Cipher cipher = Cipher.getInstance(GCM, hsm());
        told("Cipher.init \\(Advice.java:\\d+\\) ignored the IV.*" + READ_IV + "(?s).*Cipher.doFinal: .*" + READ_IV,
                () -> {
                    cipher.init(Cipher.ENCRYPT_MODE, key, mine);
                    decrypt(mine.getIV(), cipher.doFinal(DATA));
                });
        cipher.init(Cipher.ENCRYPT_MODE, key);
        told("Cipher.getParameters .* returned null.*" + READ_IV, () -> cipher.getParameters().getEncoded());
        told("Cipher.getIV .* returned zeros.*" + READ_IV, () -> decrypt(cipher.getIV(), cipher.doFinal(DATA)));
        told("Cipher.init: .*" + READ_IV, () -> cipher.init(Cipher.DECRYPT_MODE, key));
        told("Cipher.init: .*Call init without parameters. .*" + READ_IV,
                () -> cipher.init(Cipher.ENCRYPT_MODE, key, new IvParameterSpec(new byte[12])));
        cipher.init(Cipher.ENCRYPT_MODE, key);
        byte[] sealed = cipher.doFinal(DATA);
        same(DATA, decrypt(cipher.getIV(), sealed));

        cipher.init(Cipher.WRAP_MODE, key, mine);
        byte[] wrapped = cipher.wrap(key);
        Cipher opener = cipher(hsm(), GCM, Cipher.UNWRAP_MODE, key, mine);
        told("Cipher.unwrap: .*" + READ_IV, () -> opener.unwrap(wrapped, "AES", Cipher.SECRET_KEY));
        opener.init(Cipher.UNWRAP_MODE, key, new GCMParameterSpec(128, cipher.getIV()));
        opener.unwrap(wrapped, "AES", Cipher.SECRET_KEY);
    }

    private void parameters() throws Exception {
        Cipher gcm = Cipher.getInstance(GCM, hsm());
        told("Use a 128-bit tag", () -> gcm.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(96, new byte[0])));
        gcm.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(128, new byte[0]));
        told("Cipher.doFinal: .*at most 16000 .*Split the data", () -> gcm.doFinal(new byte[32000]));
        gcm.doFinal(new byte[16000]);
        gcm.update(DATA);
        told("Call updateAAD before the first update", () -> gcm.updateAAD(DATA));
        gcm.init(Cipher.ENCRYPT_MODE, key);
        gcm.updateAAD(DATA);
        gcm.update(DATA);
        byte[] authenticated = gcm.doFinal();
        Cipher opener = cipher(hsm(), GCM, Cipher.DECRYPT_MODE, key, new GCMParameterSpec(128, gcm.getIV()));
        opener.updateAAD(DATA);
        same(DATA, opener.doFinal(authenticated));

        told("Mac.doFinal: .*Hash the data first", () -> mac(hsm(), "HmacSHA256", key, new byte[32000]));
        mac(hsm(), "HmacSHA256", key, MessageDigest.getInstance("SHA-256").digest(new byte[32000]));
        told("PKCS5Padding", () -> cipher(hsm(), "AES/CBC/NoPadding", Cipher.ENCRYPT_MODE, key, null).doFinal(DATA));
        Cipher cbc = cipher(hsm(), "AES/CBC/PKCS5Padding", Cipher.ENCRYPT_MODE, key, null);
        byte[] sealed = cbc.doFinal(DATA);
        byte[] iv = cbc.getIV();
        told("getIV.*new IvParameterSpec\\(iv\\)", () -> cbc.init(Cipher.DECRYPT_MODE, key));
        cbc.init(Cipher.DECRYPT_MODE, key, new IvParameterSpec(iv));
        same(DATA, cbc.doFinal(sealed));

        told("16, 24, or 32 bytes", () -> imported(new SecretKeySpec(random(10), "AES")));
        imported(new SecretKeySpec(random(24), "AES"));

        Matcher wraps = told("To wrap keys, use (\\S+) or (\\S+)\\.",
                () -> cipher(hsm(), "AES/ECB/NoPadding", Cipher.WRAP_MODE, key, null));
        cipher(hsm(), wraps.group(1), Cipher.WRAP_MODE, key, null).wrap(key);
        cipher(hsm(), wraps.group(2), Cipher.WRAP_MODE, rsa.getPublic(), null).wrap(key);
        Matcher encrypts = told("such as (\\S+)\\.",
                () -> cipher(hsm(), wraps.group(1), Cipher.ENCRYPT_MODE, key, null));
        cipher(hsm(), encrypts.group(1), Cipher.ENCRYPT_MODE, key, null).doFinal(DATA);

        var mixed = new OAEPParameterSpec("SHA-256", "MGF1", MGF1ParameterSpec.SHA1, PSource.PSpecified.DEFAULT);
        told("same hash function", () -> cipher(hsm(), OAEP, Cipher.ENCRYPT_MODE, rsa.getPublic(), mixed));
        cipher(hsm(), OAEP, Cipher.ENCRYPT_MODE, rsa.getPublic(), oaep("SHA-256")).doFinal(DATA);

        KeyGenerator generator = KeyGenerator.getInstance("AES", hsm());
        String bits = told("KeyGenerator.init: .* (\\d+) bits for AES", () -> generator.init(512)).group(1);
        generator.init(Integer.parseInt(bits));
        generator.generateKey();
    }

    private void rsaCiphers() throws Exception {
        String advised = told("Use (\\S+)\\. PKCS #1",
                () -> cipher(hsm(), "RSA/ECB/PKCS1Padding", Cipher.ENCRYPT_MODE, rsa.getPublic(), null)).group(1);
        Cipher encryptor = cipher(hsm(), advised, Cipher.ENCRYPT_MODE, rsa.getPublic(), null);
        Matcher limit = told("the limit is (\\d+)\\. Encrypt the data with an AES key",
                () -> encryptor.doFinal(new byte[500]));
        encryptor.doFinal(new byte[Integer.parseInt(limit.group(1))]);

        var jdk = Security.getProvider("SunJCE");
        Cipher decryptor = cipher(hsm(), OAEP, Cipher.DECRYPT_MODE, rsa.getPrivate(), null);
        told("new OAEPParameterSpec\\(\"SHA-256\", \"MGF1\", MGF1ParameterSpec.SHA256, PSource.PSpecified.DEFAULT",
                () -> decryptor.doFinal(cipher(jdk, OAEP, Cipher.ENCRYPT_MODE, rsa.getPublic(), null).doFinal(DATA)));
        var spec = new OAEPParameterSpec("SHA-256", "MGF1", MGF1ParameterSpec.SHA256, PSource.PSpecified.DEFAULT);
        same(DATA, decryptor.doFinal(cipher(jdk, OAEP, Cipher.ENCRYPT_MODE, rsa.getPublic(), spec).doFinal(DATA)));
    }

    private static byte[] wrap(String transformation, Key wrapping, Key payload) throws Exception {
        return cipher(hsm(), transformation, Cipher.WRAP_MODE, wrapping, null).wrap(payload);
    }

    private Key unwrapEc(String transformation, byte[] wrapped) throws Exception {
        return cipher(hsm(), transformation, Cipher.UNWRAP_MODE, key, null).unwrap(wrapped, "EC", Cipher.PRIVATE_KEY);
    }

    private void wrapping() throws Exception {
        wrap(told("Use (\\S+), which can wrap larger", () -> wrap(OAEP, rsa.getPublic(), rsa.getPrivate())).group(1),
                rsa.getPublic(), rsa.getPrivate());

        Key ec = p256().getPrivate();
        String padded = told("with padding, such as (\\S+)\\.", () -> wrap("AESWrap/ECB/NoPadding", key, ec)).group(1);
        byte[] wrapped = wrap(padded, key, ec);
        told("the transformation that wrapped the key", () -> unwrapEc("AESWrap/ECB/NoPadding", wrapped));
        unwrapEc(padded, wrapped);

        told("WRAP_WITH_TRUSTED set to false",
                () -> wrap(padded, key, generate(hsm(), "AES", "SIZE", 256, "WRAP_WITH_TRUSTED", true)));
        wrap(padded, key, generate(hsm(), "AES", "SIZE", 256, "WRAP_WITH_TRUSTED", false));
        told("Cipher.wrap: .*KeyAttribute.EXTRACTABLE set to true",
                () -> wrap(padded, key, generate(hsm(), "AES", "SIZE", 256, "EXTRACTABLE", false)));
        wrap(padded, key, generate(hsm(), "AES", "SIZE", 256, "EXTRACTABLE", true));
    }

    private static void rename(Lookup lookup, Map<String, String> names) throws Exception {
        for (String name : names.keySet()) {
            String advised = told("named \"" + name + "\"\\. Use CloudHSM's name for the algorithm, \"(.*)\"",
                    () -> lookup.of(name)).group(1);
            same(names.get(name), advised);
            lookup.of(advised);
        }
    }

    private void algorithmNames() throws Exception {
        rename(name -> Cipher.getInstance(name, hsm()), Map.of("AESWrap", "AESWrap/ECB/NoPadding",
                "AES/KW/NoPadding", "AESWrap/ECB/NoPadding", "AES_256/KW/PKCS5Padding", "AESWrap/ECB/PKCS5Padding",
                "AES/KWP/NoPadding", "AESWrap/ECB/ZeroPadding", "AES_256/GCM/NoPadding", GCM,
                "AES/CBC/PKCS7Padding", "AES/CBC/PKCS5Padding", "RSA", "RSA/ECB/PKCS1Padding",
                "RSA/None/OAEPWithSHA256AndMGF1Padding", "RSA/ECB/OAEPWithSHA-256ANDMGF1Padding"));
        rename(name -> Mac.getInstance(name, HSM), Map.of("AES-CMAC", "AESCMAC", "HMAC-SHA-256", "HmacSHA256"));
        rename(name -> MessageDigest.getInstance(name, HSM), Map.of("SHA", "SHA-1", "SHA256", "SHA-256"));
        rename(name -> KeyGenerator.getInstance(name, HSM), Map.of("Generic", "GenericSecret", "TripleDES", "DESede"));
        rename(name -> KeyPairGenerator.getInstance(name, HSM), Map.of("ECDSA", "EC", "RSASSA-PSS", "RSA"));
        rename(name -> KeyStore.getInstance(name, HSM), Map.of("PKCS11", "CloudHSM"));
        rename(name -> SecureRandom.getInstance(name, HSM), Map.of("PKCS11", "AES-CTR-DRBG"));
        // Without a provider's name, the JDK gets as far as this provider only when it sees the key.
        rename(name -> Cipher.getInstance(name).init(Cipher.ENCRYPT_MODE, key), Map.of("AES", "AES/ECB/PKCS5Padding"));

        told("MessageDigest.getInstance without a provider", () -> MessageDigest.getInstance("SHA3-256", HSM));
        MessageDigest.getInstance("SHA3-256");
    }

    private void unnamedProvider() throws Exception {
        Cipher jdk = Cipher.getInstance(OAEP);
        jdk.init(Cipher.WRAP_MODE, rsa.getPublic());
        told("Cipher.wrap \\(Advice.java:\\d+\\) .*getEncoded.*second argument of Cipher.getInstance",
                () -> jdk.wrap(key));
        cipher(hsm(), OAEP, Cipher.WRAP_MODE, rsa.getPublic(), null).wrap(key);

        KeyPair ec = p256();
        told("second argument of Signature.getInstance",
                () -> sign(Security.getProvider("SunEC"), "SHA256withECDSA", ec.getPrivate(), DATA));
        sign(hsm(), "SHA256withECDSA", ec.getPrivate(), DATA);

        KeyStore file = KeyStore.getInstance("PKCS12");
        file.load(null, null);
        told("KeyStore.getInstance\\(\"CloudHSM\", provider\\)",
                () -> file.setKeyEntry("advice", key, PROTECTION, null));
        KeyStore store = KeyStore.getInstance("CloudHSM", hsm());
        store.load(null, null);
        store.setKeyEntry("advice", key, PROTECTION, null);

        var provider = hsm();
        Security.removeProvider(HSM);
        told("second argument of Mac.getInstance", () -> Mac.getInstance("HmacSHA256").init(key));
        mac(provider, "HmacSHA256", key, DATA);
        Security.addProvider(provider);
    }

    private void keysOfAnotherToken() throws Exception {
        Provider other = Security.getProvider("SunPKCS11").configure("--name=other\nlibrary="
                + System.getenv("LOCALHSM_TEST_PKCS11")
                + "\nattributes(generate, *, CKK_AES) = { CKA_ENCRYPT = true }");
        KeyStore.getInstance("PKCS11", other).load(null, ("alice:" + PASSWORD).toCharArray());
        KeyGenerator generator = KeyGenerator.getInstance("AES", other);
        generator.init(256);
        SecretKey foreign = generator.generateKey();
        String transformation = "AES/ECB/NoPadding";
        told("Use the key with the provider that created it",
                () -> cipher(hsm(), transformation, Cipher.ENCRYPT_MODE, foreign, null));
        same(16, cipher(other, transformation, Cipher.ENCRYPT_MODE, foreign, null).doFinal(new byte[16]).length);
    }

    private void softwareKeys() throws Exception {
        String importing = "Import the key with %s.getInstance\\(\"(\\w+)\", provider\\).translateKey";
        SecretKey clear = new SecretKeySpec(random(32), "HmacSHA256");
        String algorithm = told("Mac.init: .*" + importing.formatted("SecretKeyFactory"),
                () -> mac(hsm(), "HmacSHA256", clear, DATA)).group(1);
        same(mac(Security.getProvider("SunJCE"), "HmacSHA256", clear, DATA),
                mac(hsm(), "HmacSHA256", SecretKeyFactory.getInstance(algorithm, hsm()).translateKey(clear), DATA));

        Cipher wrapper = cipher(hsm(), "AESWrap/ECB/ZeroPadding", Cipher.WRAP_MODE, key, null);
        algorithm = told("Cipher.wrap: .*" + importing.formatted("SecretKeyFactory"),
                () -> wrapper.wrap(clear)).group(1);
        wrapper.wrap(SecretKeyFactory.getInstance(algorithm, hsm()).translateKey(clear));

        KeyPair pair = software("EC");
        byte[] signed = sign(bc(), "SHA256withECDSA", pair.getPrivate(), DATA);
        algorithm = told("Signature.initVerify: .*" + importing.formatted("KeyFactory"),
                () -> verifies(hsm(), "SHA256withECDSA", pair.getPublic(), DATA, signed)).group(1);
        Key imported = KeyFactory.getInstance(algorithm, hsm()).translateKey(pair.getPublic());
        check(verifies(hsm(), "SHA256withECDSA", (PublicKey) imported, DATA, signed), "the imported key verifies");
    }

    private void attributes() throws Exception {
        follow("cloudhsm-cli key generate-symmetric aes --label other-tool --key-length-bytes 32");
        Key found = keyStore().getKey("other-tool", null);
        told("Cipher.init: .*attribute encrypt .*cloudhsm-cli key set-attribute",
                () -> cipher(hsm(), GCM, Cipher.ENCRYPT_MODE, found, null));
        follow("cloudhsm-cli key set-attribute --filter attr.label=other-tool --name encrypt --value true");
        cipher(hsm(), GCM, Cipher.ENCRYPT_MODE, found, null).doFinal(DATA);

        Key stale = aes("replaced", true);
        follow("cloudhsm-cli key delete --filter attr.label=replaced");
        aes("replaced", true);
        told("Look up the key again", () -> cipher(hsm(), GCM, Cipher.ENCRYPT_MODE, stale, null));
        cipher(hsm(), GCM, Cipher.ENCRYPT_MODE, keyStore().getKey("replaced", null), null);

        String[] list = "cloudhsm-cli key list --filter attr.label=kept".split(" ");
        SecretKey lost = generate(hsm(), "AES", "SIZE", 256, "LABEL", "kept");
        check(!command(list).contains("\"kept\"") && log().contains("set KeyAttribute.TOKEN to true"), "a session key");
        lost.destroy();
        generate(hsm(), "AES", "SIZE", 256, "LABEL", "kept", "TOKEN", true);
        check(command(list).contains("\"kept\""), "another process finds the key");
    }

    private void aliases() throws Exception {
        KeyStore store = keyStore();
        told("KeyStore.setKeyEntry: The given alias \"data\" does not match label \"\"\\. Set KeyAttribute.LABEL",
                () -> store.setKeyEntry("data", generate(hsm(), "AES", "SIZE", 256), null, null));
        store.setKeyEntry("data", aes("data", false), null, null);

        SecretKey labeled = aes("old", true);
        follow(told("Use the key's label as the alias.* run '(.*)'",
                () -> store.setKeyEntry("new", labeled, null, null)).group(1).replace("LABEL", "new"));
        store.setKeyEntry("new", labeled, null, null);

        SecretKey first = aes("twice", true);
        aes("twice", true);
        told("KeyStore.getKey: .*different KeyAttribute.LABEL", () -> store.getKey("twice", null));
        Matcher clash = told("same label: .* (0x\\p{XDigit}+).* run '(.*)'",
                () -> store.setKeyEntry("twice", first, null, null));
        follow(clash.group(2).replace("REFERENCE", clash.group(1)).replace("LABEL", "other"));
        store.setKeyEntry("twice", first, null, null);
        same(first, store.getKey("twice", null));

        Certificate certificate = certify(rsa.getPublic(), rsa.getPrivate(), "SHA256withRSA")[0];
        told("Choose another", () -> store.setCertificateEntry("twice", certificate));
        store.setCertificateEntry("taken", certificate);
        SecretKey late = aes("taken", false);
        told("deleteEntry", () -> store.setKeyEntry("taken", late, null, null));
        store.deleteEntry("taken");
        store.setKeyEntry("taken", late, null, null);
        told("Call destroy\\(\\)", () -> store.deleteEntry("taken"));
        late.destroy();
        check(!store.containsAlias("taken"), "the key is deleted");
    }

    private static int chainLength(KeyStore store, String alias) throws Exception {
        KeyManagerFactory factory = KeyManagerFactory.getInstance("SunX509");
        factory.init(store, PROTECTION);
        return ((X509KeyManager) factory.getKeyManagers()[0]).getCertificateChain(alias).length;
    }

    private void certificates() throws Exception {
        String alias = "advice:Private";
        KeyStore store = keyStore();
        told("\"advice:Private\" has no certificate.*setKeyEntry", () -> chainLength(store, alias));
        Certificate[] chain = certify(rsa.getPublic(), rsa.getPrivate(), "SHA256withRSA");
        store.setKeyEntry(alias, store.getKey(alias, null), PROTECTION, chain);
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        store.store(file, PROTECTION);
        KeyStore loaded = KeyStore.getInstance("CloudHSM");
        loaded.load(new ByteArrayInputStream(file.toByteArray()), PROTECTION);
        same(1, chainLength(loaded, alias));
    }

    private void signatures() throws Exception {
        var spec = new PSSParameterSpec("SHA-256", "MGF1", MGF1ParameterSpec.SHA256, 32, 1);
        Signature pss = Signature.getInstance("RSASSA-PSS", hsm());
        pss.initSign(rsa.getPrivate());
        told("Call setParameter with a PSSParameterSpec", () -> {
            pss.update(DATA);
            pss.sign();
        });
        pss.setParameter(spec);
        pss.update(DATA);
        told("Set the parameters before the first update", () -> pss.setParameter(spec));
        pss.sign();

        Key ec = p256().getPrivate();
        told("Use a stronger hash function", () -> sign(hsm(), "SHA1withECDSA", ec, DATA));
        sign(hsm(), "SHA256withECDSA", ec, DATA);
        told("Set the required KeyAttribute to true when you create the key",
                () -> sign(hsm(), "SHA256withECDSA", p256("SIGN", false).getPrivate(), DATA));
        sign(hsm(), "SHA256withECDSA", p256("SIGN", true).getPrivate(), DATA);
    }

    private void derivation() throws Exception {
        Key own = p256("DERIVE", true).getPrivate();
        Key peer = software("EC").getPublic();
        KeyAgreement agreement = KeyAgreement.getInstance("ECDHwithX963SHA256KDF", hsm());
        told("Call init first", () -> agreement.doPhase(peer, true));
        told("requires a KeyAttributesMap", () -> agreement.init(own));
        agreement.init(own, map("SIZE", 256));
        told("Call doPhase first", () -> agreement.generateSecret("AES"));
        told("call doPhase once, with lastPhase true", () -> agreement.doPhase(peer, false));
        agreement.doPhase(peer, true);
        String algorithm = told("Call generateSecret\\(\"(\\w+)\"\\)", agreement::generateSecret).group(1);
        cipher(hsm(), GCM, Cipher.ENCRYPT_MODE, agreement.generateSecret(algorithm), null).doFinal(DATA);
    }

    private void keyObjects() throws Exception {
        KeyFactory factory = KeyFactory.getInstance("EC", hsm());
        told("an X509EncodedKeySpec \\(public keys\\), or a PKCS8EncodedKeySpec",
                () -> factory.generatePublic(new SecretKeySpec(DATA, "EC")));
        factory.generatePublic(new X509EncodedKeySpec(software("EC").getPublic().getEncoded()));
        factory.generatePrivate(new PKCS8EncodedKeySpec(software("EC").getPrivate().getEncoded()));
        told("Remove the KeyAttribute", () -> generate(hsm(), "AES", "SIZE", 256, "SENSITIVE", false));
        generate(hsm(), "AES", "SIZE", 256);

        var store = keyStore();
        told("Store the key's label instead",
                () -> new ObjectOutputStream(new ByteArrayOutputStream()).writeObject(key));
        same(key, store.getKey("advice", null));
        told("Pass a Key object instead", () -> store.setKeyEntry("advice", DATA, null));
        store.setKeyEntry("advice", key, null, null);
        told("Use getKey instead of getEntry", () -> store.getEntry("advice:Public", null));
        same(rsa.getPublic(), store.getKey("advice:Public", null));

        SecretKey small = generate(hsm(), "AES", "SIZE", 128, "LABEL", "alike", "ID", new byte[] {1});
        aes("alike", false);
        told("pass more attributes to KeyStoreWithAttributes.getKey", () -> store.getKey("alike", null));
        same(small, store.getKey(map("LABEL", "alike", "ID", new byte[] {1})));
    }

    private void builders() {
        refused(NullPointerException.class, "Call withHostIP before build", () -> CloudHsmServer.builder().build());
        CloudHsmServer server = CloudHsmServer.builder().withHostIP("10.0.0.1").build();
        refused(NullPointerException.class, "Call withCluster before build",
                () -> CloudHsmProviderConfig.builder().build());
        CloudHsmProviderConfig.builder().withCluster(CloudHsmCluster.builder().withServer(server).build()).build();
    }
}
