import com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.Provider;
import java.security.Security;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.crypto.SecretKey;
import localhsm.junit.LocalHsm;

/** A test's own estate: users, faults, and a fresh start. Runs without HSM_USER. */
class Controlled extends Program {
    @Override
    void run() throws Exception {
        Path home;
        try (LocalHsm estate = LocalHsm.start().user("alice", PASSWORD).user("Bob", PASSWORD)) {
            hsm().login(null, pin("bob:" + PASSWORD));
            SecretKey key = aes("token", true);
            byte[] code = mac(hsm(), "AESCMAC", key, DATA);
            System.setProperty("HSM_USER", "alice");
            System.setProperty("HSM_PASSWORD", PASSWORD);
            Provider implicit = new CloudHsmProvider();
            System.clearProperty("HSM_USER");
            estate.fault(LocalHsm.Fault.UNREACHABLE, 1);
            same("Cannot perform the requested key operation as the key must be available on at least 2 HSMs",
                    refused(InternalException.class, "", () -> mac(hsm(), "AESCMAC", key, DATA)).getMessage());
            estate.fault(LocalHsm.Fault.UNREACHABLE);
            refused(ProviderException.class, LOST, () -> mac(hsm(), "AESCMAC", key, DATA));
            refused(ProviderInitializationException.class, "HSM is disconnected", CloudHsmProvider::new);
            refused(ProviderException.class, LOST, () -> generate(implicit, "HmacSHA1"));
            estate.clearFaults();
            // Only an implicit login comes back by itself.
            generate(implicit, "HmacSHA1");
            refused(AuthenticationException.class, "", () -> mac(hsm(), "AESCMAC", key, DATA));
            hsm().login(null, pin("bob:" + PASSWORD));
            same(code, mac(hsm(), "AESCMAC", key, DATA));
            resetWhileUsed(estate, implicit);
            home = estate.reset().home();
            same(0, keyStore().size());
            check(Files.exists(home), "the estate is there");
        }
        check(!Files.exists(home), "the estate is gone");
        same(null, Security.getProvider(HSM));
    }

    /** Threads of the application may outlive a test. */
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
