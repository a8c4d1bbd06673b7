import java.lang.management.ManagementFactory;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;

/**
 * Creates the number of session keys given on the command line, and prints the CPU time in nanoseconds that each JCE
 * operation takes for all of those keys.
 */
class Growth {
    private static final int WARM_UP = 4000;

    public static void main(String[] args) throws Exception {
        Program.hsm();
        run(WARM_UP);
        System.out.print(run(Integer.parseInt(args[0])));
    }

    private static String time(String name, Program.Action action) throws Exception {
        long before = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        action.run();
        return name + " " + (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - before) + "\n";
    }

    private static String run(int count) throws Exception {
        List<SecretKey> keys = new ArrayList<>();
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", Program.HSM);
        KeyStore store = KeyStore.getInstance(Program.HSM);
        store.load(null, null);
        return time("generateKey", () -> {
            for (int i = 0; i < count; i++) {
                keys.add(Program.aes("key-" + i, false));
            }
        }) + time("doFinal", () -> {
            for (SecretKey key : keys) {
                cipher.init(Cipher.ENCRYPT_MODE, key);
                cipher.doFinal(Program.DATA);
            }
        }) + time("getKey", () -> {
            for (int i = 0; i < count; i++) {
                store.getKey("key-" + i, null);
            }
        }) + time("aliases", store::aliases) + time("destroy", () -> {
            for (SecretKey key : keys) {
                key.destroy();
            }
        });
    }
}
