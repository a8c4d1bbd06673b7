import com.amazonaws.cloudhsm.jce.provider.CloudHsmCluster;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmLoggingConfig;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProviderConfig;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmServer;
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.OptionalParameters;
import java.security.InvalidKeyException;
import java.security.KeyStore;
import java.security.Security;
import java.util.ArrayList;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;

/**
 * Tests two providers for different clusters, both configured in code. The system properties ca.N and ip.N specify the
 * CA certificate and an HSM's IP address for cluster N.
 */
class Clusters extends Program {
    @Override
    void run() throws Exception {
        List<SecretKey> keys = new ArrayList<>();
        for (String name : List.of("0", "1")) {
            CloudHsmCluster cluster = CloudHsmCluster.builder()
                    .withClusterUniqueIdentifier(name)
                    .withHsmCAFilePath(System.getProperty("ca." + name))
                    .withOptions(OptionalParameters.VALIDATE_KEY_AT_INIT, false)
                    .withOptions(OptionalParameters.KEY_AVAILABILITY_CHECK, true)
                    .withServer(CloudHsmServer.builder().withHostIP(System.getProperty("ip." + name)).build())
                    .build();
            CloudHsmLoggingConfig logging = CloudHsmLoggingConfig.builder().withLogFile("/dev/null/cannot-be.log")
                    .withLogInterval("daily").withLogType("file").withLogLevel("info").build();
            CloudHsmProvider provider = new CloudHsmProvider(
                    CloudHsmProviderConfig.builder().withCluster(cluster).withCloudHsmLogging(logging).build());
            Security.addProvider(provider);
            provider.login(null, pin("user" + name + ":" + PASSWORD));
            SecretKey key = generate(provider, "AES", "SIZE", 256, "TOKEN", true, "LABEL", "of " + name);
            keys.add(key);
            KeyStore store = KeyStoreWithAttributes.getInstance("CloudHSM", name);
            store.load(null, null);
            same(key, store.getKey("of " + name, null));
            same(name.equals("0"), store.containsAlias("of 0"));
            Cipher unnamed = Cipher.getInstance("AES/GCM/NoPadding");
            unnamed.init(Cipher.ENCRYPT_MODE, key);
            same(name, unnamed.getProvider().getName());
            // With VALIDATE_KEY_AT_INIT off, init() accepts a key that can't encrypt, and doFinal() fails.
            unnamed.init(Cipher.ENCRYPT_MODE, generate(provider, "AES", "SIZE", 256, "ENCRYPT", false));
            forbidden("encrypt", () -> unnamed.doFinal(DATA));
        }
        refused(InvalidKeyException.class, "another provider",
                () -> mac(Security.getProvider("0"), "AESCMAC", keys.get(1), DATA));
    }
}
