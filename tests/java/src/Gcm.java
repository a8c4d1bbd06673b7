import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import java.io.ByteArrayOutputStream;
import java.security.InvalidAlgorithmParameterException;
import java.security.Provider;
import java.util.Arrays;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.CipherOutputStream;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** Tests AES-GCM, for which the HSM generates the IV. */
class Gcm extends Program {
    private static final String NAME = "AES/GCM/NoPadding";

    @Override
    void run() throws Exception {
        SecretKeySpec clear = new SecretKeySpec(random(32), "AES");
        SecretKey key = imported(clear);
        byte[] aad = random(20);
        Cipher ours = cipher(hsm(), NAME, Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(128, random(12)));
        byte[] lastIv = ours.getIV();
        same(new byte[12], lastIv);
        for (Provider judge : judges("SunJCE")) {
            ours.updateAAD(aad);
            same(null, ours.update(DATA));
            byte[] sealed = ours.doFinal();
            check(!Arrays.equals(lastIv, ours.getIV()), "each message gets a new IV");
            lastIv = ours.getIV();
            Cipher theirs = cipher(judge, NAME, Cipher.DECRYPT_MODE, clear, new GCMParameterSpec(128, lastIv));
            theirs.updateAAD(aad);
            same(DATA, theirs.doFinal(sealed));

            GCMParameterSpec spec = new GCMParameterSpec(128, random(12));
            byte[] foreign = cipher(judge, NAME, Cipher.ENCRYPT_MODE, clear, spec).doFinal(DATA);
            Cipher opener = cipher(hsm(), NAME, Cipher.DECRYPT_MODE, key, spec);
            refused(AEADBadTagException.class, "Decryption failed", () -> opener.doFinal(sealed));
            same(DATA, opener.doFinal(foreign));
        }
        for (int length : new int[] {0, 16000}) {
            byte[] sealed = ours.doFinal(new byte[length]);
            Cipher opener = Cipher.getInstance(NAME);
            opener.init(Cipher.DECRYPT_MODE, key, ours.getParameters());
            same(new byte[length], opener.doFinal(sealed));
        }
        refused(IllegalBlockSizeException.class, "at most 16000", () -> ours.doFinal(new byte[16001]));
        refused(InternalException.class, "at most 16000", () -> stream(ours, new byte[16001]));
        byte[] streamed = stream(ours, new byte[16000]);
        Cipher reader = cipher(hsm(), NAME, Cipher.DECRYPT_MODE, key, new GCMParameterSpec(128, ours.getIV()));
        refused(InternalException.class, "at most 16000", () -> stream(reader, new byte[16017]));
        same(new byte[16000], stream(reader, streamed));
        // An application's own call gets the checked exception, even if a stream is further up the stack.
        new CipherOutputStream(new ByteArrayOutputStream() {
            @Override
            public void close() {
                ours.update(new byte[16001]);
                refused(IllegalBlockSizeException.class, "at most 16000", ours::doFinal);
            }
        }, ours).close();
        refused(InvalidAlgorithmParameterException.class, "128-bit",
                () -> ours.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(96, new byte[12])));
        forbidden("encrypt",
                () -> ours.init(Cipher.ENCRYPT_MODE, generate(hsm(), "AES", "SIZE", 128, "ENCRYPT", false)));
    }

    private static byte[] stream(Cipher cipher, byte[] data) throws Exception {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        try (CipherOutputStream out = new CipherOutputStream(file, cipher)) {
            out.write(data);
        }
        return file.toByteArray();
    }
}
