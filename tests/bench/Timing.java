import java.security.KeyPair;
import java.security.Signature;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;

/**
 * Times the JCE provider. Prints the microseconds that creating the first provider takes, and then the microseconds per
 * call for each operation named on the command line.
 */
class Timing {
    private static final long ROUND_NANOSECONDS = 50_000_000;
    private static final int ROUNDS = 50;

    public static void main(String[] names) throws Exception {
        long start = System.nanoTime();
        Program.hsm();
        System.out.println((System.nanoTime() - start) / 1e3);
        for (String name : names) {
            Program.Action action = name.equals("gcm") ? encrypting() : signing(name);
            double took = Double.MAX_VALUE;
            // Use the fastest round, to exclude JIT compilation and interference from other processes.
            for (int round = 0; round < ROUNDS; round++) {
                took = Math.min(took, time(action));
            }
            System.out.println(took);
        }
    }

    private static double time(Program.Action action) throws Exception {
        long start = System.nanoTime();
        int count = 0;
        for (; System.nanoTime() - start < ROUND_NANOSECONDS; count++) {
            action.run();
        }
        return (System.nanoTime() - start) / 1e3 / count;
    }

    private static Program.Action signing(String name) throws Exception {
        KeyPair pair = name.equals("rsa") ? Program.rsa("timed", true) : Program.p256("TOKEN", true);
        Signature signature = Signature.getInstance("SHA256with" + name, Program.HSM);
        byte[] message = new byte[32];
        return () -> {
            signature.initSign(pair.getPrivate());
            signature.update(message);
            signature.sign();
        };
    }

    private static Program.Action encrypting() throws Exception {
        SecretKey key = Program.aes("timed", true);
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", Program.HSM);
        byte[] message = new byte[1024];
        return () -> {
            cipher.init(Cipher.ENCRYPT_MODE, key);
            cipher.doFinal(message);
        };
    }
}
