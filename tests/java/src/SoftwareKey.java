import java.security.InvalidKeyException;
import javax.crypto.spec.SecretKeySpec;
import localhsm.junit.LocalHsm;

/**
 * Prints whether the provider accepts a software key, which only strict mode rejects. If the property 'start' is set,
 * the program uses a LocalHsm. If that property is 'lenient', the program also turns off strict mode and resets the
 * estate.
 */
class SoftwareKey extends Program {
    @Override
    void run() throws Exception {
        String start = System.getProperty("start");
        if (start != null) {
            LocalHsm estate = LocalHsm.start().user("alice", PASSWORD);
            if (start.equals("lenient")) {
                estate.strict(false).reset();
            }
        }
        try {
            mac(hsm(), "AESCMAC", new SecretKeySpec(random(32), "AES"), DATA);
            System.out.print("accepted");
        } catch (InvalidKeyException e) {
            check(e.getMessage().contains("translateKey"), e.getMessage());
            System.out.print("rejected");
        }
    }
}
