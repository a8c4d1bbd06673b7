import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.KeyStore;
import java.util.Collections;
import java.util.List;
import javax.security.auth.login.LoginException;
import localhsm.junit.LocalHsm;

/** Tests closing a provider. Run this program without HSM_USER. */
class Closing extends Program {
    @Override
    void run() throws Exception {
        try (LocalHsm estate = LocalHsm.start().user("alice", PASSWORD).strict(true)) {
            CloudHsmProvider first = loggedIn();
            generate(first, "AES", "SIZE", 256, "LABEL", "token", "TOKEN", true);
            generate(first, "AES", "SIZE", 256, "LABEL", "session");
            first.close();
            try (CloudHsmProvider second = loggedIn()) {
                first.close();
                KeyStore store = KeyStore.getInstance(HSM, second);
                store.load(null, null);
                same(List.of("token"), Collections.list(store.aliases()));
            }
            estate.reset();
            refused(ProviderException.class, "closed", () -> generate(first, "AES", "SIZE", 256));
        }
    }

    private static CloudHsmProvider loggedIn() throws Exception {
        CloudHsmProvider provider = new CloudHsmProvider();
        refused(LoginException.class, "Pass one to login", () -> provider.login(null, null));
        provider.login(null, pin("alice:" + PASSWORD));
        return provider;
    }
}
