import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.util.Arrays;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/** Tests that sixteen threads can share one provider without leaking memory or keys. */
class Load extends Program {
    private static final int THREADS = 16;

    @Override
    void run() throws Exception {
        KeyPair pair = p256("LABEL", "load");
        SecretKey key = aes("load key", true);
        int keys = keyStore().getKeys(map()).size();
        Callable<Void> work = () -> {
            for (int i = 0; i < 10000 / THREADS; i++) {
                byte[] signed = sign(hsm(), "SHA256withECDSA", pair.getPrivate(), DATA);
                cipher(hsm(), "AES/CBC/NoPadding", Cipher.ENCRYPT_MODE, key, null).update(DATA);
                same(key, keyStore().getKey("load key", null));
                if (i % 100 == 0) {
                    check(verifies(hsm(), "SHA256withECDSA", pair.getPublic(), DATA, signed), "signature");
                    mac(hsm(), "HmacSHA256", new SecretKeySpec(DATA, "HmacSHA256"), DATA);
                }
            }
            return null;
        };
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        long[] kilobytes = new long[2];
        try {
            for (int round = 0; round < kilobytes.length; round++) {
                for (Future<Void> done : threads.invokeAll(Collections.nCopies(THREADS, work))) {
                    done.get();
                }
                String status = Files.readString(Path.of("/proc/self/status"));
                kilobytes[round] = Long.parseLong(status.replaceAll("(?s).*RssAnon:\\s*(\\d+).*", "$1"));
            }
        } finally {
            threads.shutdown();
        }
        /* Skip the leak check under a sanitizer, because sanitizers hold on to freed memory. */
        if (System.getenv("LOCALHSM_TEST_SANITIZER") == null) {
            check(kilobytes[1] - kilobytes[0] < 4096, "memory grows: " + Arrays.toString(kilobytes));
        }
        same(keys, keyStore().getKeys(map()).size());
    }
}
