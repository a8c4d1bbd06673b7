import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.jni.exception.KeyUsageException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMapBuilder;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMapBuilder;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.AuthProvider;
import java.security.Key;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Security;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;
import javax.crypto.spec.SecretKeySpec;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.PasswordCallback;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Base class and helper methods for the JCE test programs. Like applications, the programs use only the jar's public
 * classes.
 */
abstract class Program {
    static final String HSM = CloudHsmProvider.PROVIDER_NAME;
    static final boolean FIPS = !System.getProperty("localhsm.jce.mode", "").equals("NON_FIPS");
    static final List<String> HASHES = List.of("1", "224", "256", "384", "512");
    static final String PASSWORD = "Passw0rd!";
    static final String LOST = "The underlying Provider connection was lost: "
            + "Communication with the device was lost during the execution of the function.";
    static final byte[] DATA = random(100);

    private static final Map<String, KeyPair> PAIRS = new HashMap<>();
    private static Provider bouncyCastle;

    interface Action {
        void run() throws Exception;
    }

    abstract void run() throws Exception;

    /** Runs the test programs named on the command line, in order, in a single JVM. */
    public static void main(String[] names) throws Exception {
        for (String name : names) {
            ((Program) Class.forName(name).getDeclaredConstructor().newInstance()).run();
        }
    }

    static AuthProvider hsm() throws Exception {
        if (Security.getProvider(HSM) == null) {
            Security.addProvider(new CloudHsmProvider());
        }
        return (AuthProvider) Security.getProvider(HSM);
    }

    static Provider bc() {
        if (bouncyCastle == null) {
            bouncyCastle = new BouncyCastleProvider();
        }
        return bouncyCastle;
    }

    /** Returns the reference providers to compare results with: BouncyCastle and the JDK provider named 'jdk'. */
    static List<Provider> judges(String jdk) {
        return List.of(bc(), Security.getProvider(jdk));
    }

    static void check(boolean holds, String what) {
        if (!holds) {
            throw new AssertionError(what);
        }
    }

    static void same(Object expected, Object actual) {
        if (!Objects.deepEquals(expected, actual)) {
            throw new AssertionError("expected, actual: " + Arrays.deepToString(new Object[] {expected, actual}));
        }
    }

    /**
     * Asserts that the action throws an exception of exactly this class whose message contains 'text'. Returns the
     * exception.
     */
    static <E extends Exception> E refused(Class<E> type, String text, Action action) {
        try {
            action.run();
        } catch (Exception e) {
            if (e.getClass() != type || !e.getMessage().contains(text)) {
                throw new AssertionError("expected " + type + ": " + text, e);
            }
            return type.cast(e);
        }
        throw new AssertionError("expected " + type + ": " + text);
    }

    /**
     * Asserts that the action throws KeyUsageException with CloudHSM's message, and that the exception's cause names
     * the key attribute that forbids the action.
     */
    static void forbidden(String attribute, Action action) {
        Exception e = refused(KeyUsageException.class, "An attempt has been made to use a key for a cryptographic"
                + " purpose that the key's attributes are not set to allow it to do.", action);
        check(e.getCause().getMessage().contains("attribute " + attribute + " is not true"), "the cause");
    }

    static void unlessFips(Action action) throws Exception {
        if (FIPS) {
            refused(InternalException.class, "is not permitted on hsm2m.medium in FIPS mode", action);
        } else {
            action.run();
        }
    }

    /**
     * Runs the action. If the installed OpenSSL is older than 'version', asserts instead that the action fails with an
     * error that names the required version.
     */
    static void withOpenssl(String version, Action action) throws Exception {
        if (Runtime.Version.parse(System.getProperty("openssl")).compareTo(Runtime.Version.parse(version)) < 0) {
            refused(InternalException.class, "needs OpenSSL " + version, action);
        } else {
            action.run();
        }
    }

    static byte[] random(int count) {
        byte[] bytes = new byte[count];
        new Random().nextBytes(bytes);
        return bytes;
    }

    /** Builds an attribute map from alternating attribute names and values. */
    static KeyAttributesMap map(Object... pairs) throws AddAttributeException {
        KeyAttributesMapBuilder builder = new KeyAttributesMapBuilder();
        for (int i = 0; i < pairs.length; i += 2) {
            builder.put(KeyAttribute.valueOf((String) pairs[i]), pairs[i + 1]);
        }
        return builder.build();
    }

    static SecretKey generate(Provider provider, String algorithm, Object... pairs) throws Exception {
        KeyGenerator generator = KeyGenerator.getInstance(algorithm, provider);
        generator.init(map(pairs), null);
        return generator.generateKey();
    }

    static SecretKey aes(String label, boolean isToken) throws Exception {
        return generate(hsm(), "AES", "SIZE", 256, "LABEL", label, "TOKEN", isToken);
    }

    static KeyPair generatePair(String algorithm, KeyAttributesMap ofPublic, KeyAttributesMap ofPrivate)
            throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm, hsm());
        generator.initialize(new KeyPairAttributesMapBuilder().withPublic(ofPublic).withPrivate(ofPrivate).build());
        return generator.generateKeyPair();
    }

    static KeyPair p256(Object... ofPrivate) throws Exception {
        return generatePair("EC", map("EC_PARAMS", EcParams.EC_CURVE_PRIME256), map(ofPrivate));
    }

    static KeyPair rsa(String label, boolean isToken) throws Exception {
        return generatePair("RSA",
                map("LABEL", label + ":Public", "TOKEN", isToken, "MODULUS_BITS", 2048, "PUBLIC_EXPONENT",
                        new byte[] {1, 0, 1}),
                map("LABEL", label + ":Private", "TOKEN", isToken));
    }

    /** Returns a cached RSA-2048 or P-256 key pair that the JDK generated in software. */
    static KeyPair software(String algorithm) throws Exception {
        if (!PAIRS.containsKey(algorithm)) {
            boolean isRsa = algorithm.equals("RSA");
            KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm, isRsa ? "SunRsaSign" : "SunEC");
            generator.initialize(isRsa ? 2048 : 256);
            PAIRS.put(algorithm, generator.generateKeyPair());
        }
        return PAIRS.get(algorithm);
    }

    static KeyPair imported(String algorithm, KeyPair pair) throws Exception {
        KeyFactory factory = KeyFactory.getInstance(algorithm, hsm());
        return new KeyPair(factory.generatePublic(new X509EncodedKeySpec(pair.getPublic().getEncoded())),
                factory.generatePrivate(new PKCS8EncodedKeySpec(pair.getPrivate().getEncoded())));
    }

    static SecretKey imported(SecretKeySpec key) throws Exception {
        return SecretKeyFactory.getInstance(key.getAlgorithm(), hsm()).generateSecret(key);
    }

    static Cipher cipher(Provider provider, String name, int mode, Key key, AlgorithmParameterSpec spec)
            throws Exception {
        Cipher cipher = Cipher.getInstance(name, provider);
        cipher.init(mode, key, spec);
        return cipher;
    }

    /** Asserts that an HSM key has the same value as a software key, by comparing their ciphertexts. */
    static void sameKey(SecretKey expected, Key inHsm) throws Exception {
        String name = expected.getAlgorithm() + "/ECB/PKCS5Padding";
        same(cipher(Security.getProvider("SunJCE"), name, Cipher.ENCRYPT_MODE, expected, null).doFinal(DATA),
                cipher(hsm(), name, Cipher.ENCRYPT_MODE, inHsm, null).doFinal(DATA));
    }

    static OAEPParameterSpec oaep(String hash) {
        return new OAEPParameterSpec(hash, "MGF1", new MGF1ParameterSpec(hash), PSource.PSpecified.DEFAULT);
    }

    static byte[] mac(Provider provider, String name, Key key, byte[] data) throws Exception {
        Mac mac = Mac.getInstance(name, provider);
        mac.init(key);
        return mac.doFinal(data);
    }

    static byte[] sign(Provider provider, String name, Key key, byte[] data) throws Exception {
        Signature signature = Signature.getInstance(name, provider);
        signature.initSign((PrivateKey) key);
        signature.update(data);
        return signature.sign();
    }

    static boolean verifies(Provider provider, String name, PublicKey key, byte[] data, byte[] signed)
            throws Exception {
        Signature signature = Signature.getInstance(name, provider);
        signature.initVerify(key);
        signature.update(data);
        return signature.verify(signed);
    }

    /**
     * Asserts that the HSM and the reference provider 'judge' verify each other's signatures. 'ours' is the HSM's copy
     * of the key pair, and 'theirs' is the reference provider's copy.
     */
    static void signBothWays(Provider judge, String name, KeyPair theirs, KeyPair ours) throws Exception {
        byte[] data = random(32);
        byte[] signed = sign(judge, name, theirs.getPrivate(), data);
        check(verifies(judge, name, theirs.getPublic(), data, sign(hsm(), name, ours.getPrivate(), data)), name);
        check(verifies(hsm(), name, ours.getPublic(), data, signed), name);
        check(!verifies(hsm(), name, ours.getPublic(), random(32), signed), name + " of other data");
    }

    static KeyStoreWithAttributes keyStore() throws Exception {
        KeyStoreWithAttributes store = KeyStoreWithAttributes.getInstance(hsm().getName());
        store.load(null, null);
        return store;
    }

    static Certificate[] certify(PublicKey subject, PrivateKey issuer, String algorithm) throws Exception {
        X500Name name = new X500Name("CN=localhost");
        var builder = new JcaX509v3CertificateBuilder(
                name, BigInteger.ONE, new Date(0), new Date(System.currentTimeMillis() * 2), name, subject);
        var signer = new JcaContentSignerBuilder(algorithm).setProvider(hsm()).build(issuer);
        return new Certificate[] {new JcaX509CertificateConverter().getCertificate(builder.build(signer))};
    }

    static CallbackHandler pin(String pin) {
        return callbacks -> {
            for (Callback callback : callbacks) {
                if (callback instanceof PasswordCallback password) {
                    password.setPassword(pin.toCharArray());
                }
            }
        };
    }

    /** Runs a command, asserts that it succeeds, and returns its standard output and standard error. */
    static String command(String... words) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(words).redirectErrorStream(true);
        // Only the JVM needs the preloaded sanitizer runtime. localhsm's programs link their own.
        builder.environment().remove("LD_PRELOAD");
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        check(process.waitFor() == 0, output);
        return output;
    }
}
