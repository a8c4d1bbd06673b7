import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.KeyStore;
import java.security.Security;
import java.util.Scanner;

/** For each input line, prints the number of keys, or prints "refused" and the exception. */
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
