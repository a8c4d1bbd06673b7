import com.amazonaws.cloudhsm.jce.jni.MldsaAlgorithm;
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import java.io.ByteArrayOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.cert.Certificate;
import java.security.spec.X509EncodedKeySpec;

/** Tests ML-DSA. With OpenSSL older than 3.5, it expects an error instead. */
class Mldsa extends Program {
    @Override
    void run() throws Exception {
        for (MldsaAlgorithm algorithm : MldsaAlgorithm.values()) {
            withOpenssl("3.5", () -> use(algorithm));
        }
    }

    private void use(MldsaAlgorithm algorithm) throws Exception {
        String name = algorithm.name().replace("MlDsa", "ML-DSA-");
        KeyPair pair = generatePair("ML-DSA", map("MLDSA_ALGORITHM", algorithm), map("LABEL", name));
        same("ML-DSA", pair.getPrivate().getAlgorithm());
        same("CloudHsmMldsaPrivateKey", pair.getPrivate().getClass().getSimpleName());
        signBothWays(hsm(), name, pair, pair);
        byte[] mu = random(64);
        byte[] signed = sign(hsm(), "ML-DSA-EXTERNAL-MU", pair.getPrivate(), mu);
        check(verifies(hsm(), "ML-DSA-EXTERNAL-MU", pair.getPublic(), mu, signed), "mu");

        Files.write(Path.of("data"), DATA);
        Files.write(Path.of("signed"), sign(hsm(), "ML-DSA", pair.getPrivate(), DATA));
        Files.write(Path.of("public.der"), KeyFactory.getInstance("ML-DSA", HSM)
                .getKeySpec(pair.getPublic(), X509EncodedKeySpec.class).getEncoded());
        command("openssl", "pkeyutl", "-verify", "-rawin", "-pubin", "-keyform", "DER", "-inkey", "public.der", "-in",
                "data", "-sigfile", "signed");

        KeyStoreWithAttributes store = keyStore();
        Certificate[] chain = certify(pair.getPublic(), p256().getPrivate(), "SHA256withECDSA");
        store.setKeyEntry(name, pair.getPrivate(), PASSWORD.toCharArray(), chain);
        store.store(new ByteArrayOutputStream(), PASSWORD.toCharArray());
        same(pair.getPrivate(), store.getKey(map("MLDSA_ALGORITHM", algorithm, "TOKEN", true)));
    }
}
