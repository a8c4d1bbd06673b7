import java.security.Signature;

/**
 * Generates a token key and signs with SHA-1. The program succeeds only after the test has followed the advice in each
 * error message.
 */
class Advised extends Program {
    @Override
    void run() throws Exception {
        Signature signer = Signature.getInstance("SHA1withECDSA", hsm());
        aes("advised", true);
        signer.initSign(p256().getPrivate());
        signer.update(DATA);
        check(signer.sign().length > 0, "a signature");
    }
}
