import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Signature;

/**
 * Signs the message "hello" with the ML-DSA key whose label is the argument, and writes the signature to standard
 * output. tests/packaging/tarball runs it.
 */
class SignMldsa {
    public static void main(String[] arguments) throws Exception {
        Provider provider = new CloudHsmProvider();
        KeyStore store = KeyStore.getInstance("CloudHSM", provider);
        store.load(null, null);
        Signature signer = Signature.getInstance("ML-DSA", provider);
        signer.initSign((PrivateKey) store.getKey(arguments[0], null));
        signer.update("hello".getBytes());
        System.out.writeBytes(signer.sign());
        System.out.flush();
    }
}
