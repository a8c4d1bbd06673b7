import javax.crypto.SecretKey;

/**
 * Tests that an explicit login remains valid after the cluster's HSMs are replaced. Run this program without HSM_USER.
 */
class Idle extends Program {
    @Override
    void run() throws Exception {
        hsm().login(null, pin("alice:" + PASSWORD));
        SecretKey key = aes("lasting", true);
        byte[] code = mac(hsm(), "AESCMAC", key, DATA);
        ProcessBuilder replace = new ProcessBuilder("replace-hsms").inheritIO();
        // Only the JVM needs the preloaded sanitizer runtime. localhsm's programs link their own.
        replace.environment().remove("LD_PRELOAD");
        same(0, replace.start().waitFor());
        same(code, mac(hsm(), "AESCMAC", key, DATA));
    }
}
