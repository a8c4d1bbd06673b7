import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.KeyPair;
import java.security.Security;
import java.security.Signature;
import java.util.List;

/** Tests that software keys still go to the JDK's providers when CloudHSM is the JVM's first provider. */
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
    }
}
