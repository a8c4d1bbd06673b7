import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.KeyPair;
import java.security.Provider;
import java.security.Security;
import java.security.Signature;
import java.util.List;

/** As the first provider of the JVM it leaves software keys to the others. */
class FirstInList extends Program {
    @Override
    void run() throws Exception {
        Security.insertProviderAt(new CloudHsmProvider(), 1);
        for (KeyPair pair : List.of(software("EC"), p256())) {
            Signature signature = Signature.getInstance("SHA256withECDSA");
            signature.initSign(pair.getPrivate());
            same(pair == software("EC") ? "SunEC" : HSM, signature.getProvider().getName());
            check(verifies(hsm(), "SHA256withECDSA", pair.getPublic(), new byte[0], signature.sign()), "signature");
        }
        // JSSE names no provider, so an EC key serves only if this one comes before SunEC.
        Provider provider = hsm();
        Security.removeProvider(HSM);
        Security.insertProviderAt(provider, 3);
        Tls.serve(p256("LABEL", "tls:Private"), "SHA256withECDSA");
    }
}
