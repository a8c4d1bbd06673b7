import java.security.Signature;

/** Makes a token key and signs with a weak hash. It works only when the advice of each refusal was followed. */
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
