import java.io.ByteArrayInputStream;
import java.security.InvalidAlgorithmParameterException;
import java.security.Provider;
import java.security.SecureRandom;
import java.util.Arrays;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.CipherInputStream;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.SecretKey;
import javax.crypto.ShortBufferException;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Tests AES and 3DES in the ECB, CBC, and CTR modes, with single-part calls, multipart calls, and caller-supplied
 * output buffers.
 */
class Blocks extends Program {
    @Override
    void run() throws Exception {
        byte[] carries = new byte[16];
        Arrays.fill(carries, 3, 16, (byte) 0xff);
        compare("AES/CTR/NoPadding", carries, 5001);
        modes("AES", 16);
        unlessFips(() -> modes("DESede", 8));
        SecretKey key = aes("blocks", false);
        Cipher plain = cipher(hsm(), "AES/ECB/NoPadding", Cipher.ENCRYPT_MODE, key, null);
        refused(IllegalBlockSizeException.class, "multiple of 16", () -> plain.doFinal(DATA));
        Cipher padded = cipher(hsm(), "AES/ECB/PKCS5Padding", Cipher.DECRYPT_MODE, key, null);
        refused(BadPaddingException.class, "Decryption failed", () -> padded.doFinal(plain.doFinal(new byte[16])));
        refused(InvalidAlgorithmParameterException.class, "16 bytes",
                () -> cipher(hsm(), "AES/CBC/NoPadding", Cipher.DECRYPT_MODE, key, new IvParameterSpec(new byte[8])));
    }

    private void modes(String algorithm, int block) throws Exception {
        byte[] iv = new byte[block];
        SecureRandom.getInstance("AES-CTR-DRBG", hsm()).nextBytes(iv);
        check(!Arrays.equals(iv, new byte[block]), "random bytes");
        compare(algorithm + "/ECB/NoPadding", null, 320);
        compare(algorithm + "/ECB/PKCS5Padding", null, 320);
        compare(algorithm + "/CBC/NoPadding", iv, 320);
        compare(algorithm + "/CBC/PKCS5Padding", iv, 20001);
    }

    private void compare(String name, byte[] iv, int length) throws Exception {
        SecretKeySpec clear = new SecretKeySpec(random(24), name.split("/")[0]);
        SecretKey key = imported(clear);
        IvParameterSpec spec = iv == null ? null : new IvParameterSpec(iv);
        byte[] data = random(length);
        for (Provider judge : judges("SunJCE")) {
            byte[] encrypted = cipher(judge, name, Cipher.ENCRYPT_MODE, clear, spec).doFinal(data);
            everyWay(cipher(hsm(), name, Cipher.ENCRYPT_MODE, key, spec), data, encrypted);
            everyWay(cipher(hsm(), name, Cipher.DECRYPT_MODE, key, spec), encrypted, data);
        }
    }

    private void everyWay(Cipher cipher, byte[] input, byte[] expected) throws Exception {
        same(expected, cipher.doFinal(input));
        same(expected, new CipherInputStream(new ByteArrayInputStream(input), cipher).readAllBytes());
        byte[] output = new byte[expected.length];
        refused(ShortBufferException.class, "must have space", () -> cipher.doFinal(input, 0, input.length, output, 1));
        int done = 0;
        for (int at = 0, piece = 1; at < input.length; at += piece++) {
            done += cipher.update(input, at, Math.min(piece, input.length - at), output, done);
        }
        same(expected.length, done + cipher.doFinal(output, done));
        same(expected, output);
    }
}
