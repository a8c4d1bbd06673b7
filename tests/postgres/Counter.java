import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.KeyStore;
import java.security.Security;
import java.util.Scanner;

/** Answers each line of its input with the number of keys, or with "refused" and the cause. */
class Counter {
    public static void main(String[] arguments) throws Exception {
        Security.addProvider(new CloudHsmProvider());
        KeyStore store = KeyStore.getInstance(CloudHsmProvider.PROVIDER_NAME);
        store.load(null, null);
        for (Scanner input = new Scanner(System.in); input.hasNextLine(); input.nextLine()) {
            try {
                System.out.println(store.size());
            } catch (RuntimeException e) {
                System.out.println("refused " + e);
            }
        }
    }
}
