import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.Security;

/** Runs a TLS server with an EC key. The system property "position" can move the provider up in the JVM's list. */
class EcTls extends Program {
    @Override
    void run() throws Exception {
        Security.insertProviderAt(new CloudHsmProvider(), Integer.getInteger("position", -1));
        Tls.serve(p256("LABEL", "tls:Private", "TOKEN", false), "SHA256withECDSA");
    }
}
