import com.amazonaws.cloudhsm.jce.jni.exception.KeyUsageException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.Provider;
import java.security.Security;
import java.util.Arrays;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import javax.security.auth.DestroyFailedException;

/** Tests wrapping and unwrapping session keys with an AES token key. */
class AesWrapping extends Program {
    @Override
    void run() throws Exception {
        SecretKeySpec clear = new SecretKeySpec(random(32), "AES");
        SecretKeySpec payload = new SecretKeySpec(random(32), "AES");
        SecretKey key = SecretKeyFactory.getInstance("AES", hsm())
                .generateSecret(map("VALUE", clear.getEncoded(), "TOKEN", true, "LABEL", "wrapping"));
        Provider jdk = Security.getProvider("SunJCE");
        byte[] padded = Arrays.copyOf(payload.getEncoded(), 40);
        Arrays.fill(padded, 32, 40, (byte) 8);
        Cipher plain = cipher(jdk, "AES/KW/NoPadding", Cipher.WRAP_MODE, clear, null);
        Map<String, byte[]> expected = Map.of(
                "NoPadding", plain.wrap(payload),
                "PKCS5Padding", plain.wrap(new SecretKeySpec(padded, "AES")),
                "ZeroPadding", cipher(bc(), "AESWrapPad", Cipher.WRAP_MODE, clear, null).wrap(payload));
        for (String padding : expected.keySet()) {
            String name = "AESWrap/ECB/" + padding;
            byte[] wrapped = cipher(hsm(), name, Cipher.WRAP_MODE, key, null).wrap(imported(payload));
            same(expected.get(padding), wrapped);
            Cipher cipher = cipher(hsm(), name, Cipher.UNWRAP_MODE, key, map("LABEL", name, "EXTRACTABLE", false));
            Key secret = cipher.unwrap(wrapped, "HmacSHA1", Cipher.SECRET_KEY);
            same(secret, keyStore().getKey(name, null));
            same(mac(jdk, "HmacSHA1", payload, DATA), mac(hsm(), "HmacSHA1", secret, DATA));
            refused(InvalidKeyException.class, "Unwrap", () -> cipher.unwrap(random(40), "AES", Cipher.SECRET_KEY));
            cipher.init(Cipher.WRAP_MODE, key);
            refused(InvalidKeyException.class, "not extractable", () -> cipher.wrap(secret));
        }

        Cipher gcm = cipher(hsm(), "AES/GCM/NoPadding", Cipher.WRAP_MODE, key, new GCMParameterSpec(128, new byte[0]));
        refused(InvalidKeyException.class, "Non CloudHsm key is not supported for this cipher operation",
                () -> gcm.wrap(payload));
        byte[] wrapped = gcm.wrap(imported(payload));
        GCMParameterSpec spec = new GCMParameterSpec(128, gcm.getIV());
        same(payload.getEncoded(), cipher(jdk, "AES/GCM/NoPadding", Cipher.DECRYPT_MODE, clear, spec).doFinal(wrapped));
        gcm.init(Cipher.UNWRAP_MODE, key, spec);
        sameKey(payload, gcm.unwrap(wrapped, "AES", Cipher.SECRET_KEY));

        IvParameterSpec iv = new IvParameterSpec(random(16));
        wrapped = cipher(jdk, "AES/CBC/NoPadding", Cipher.WRAP_MODE, clear, iv).wrap(payload);
        Cipher cbc = cipher(hsm(), "AES/CBC/NoPadding", Cipher.UNWRAP_MODE, key, iv);
        sameKey(payload, cbc.unwrap(wrapped, "AES", Cipher.SECRET_KEY));
        refused(UnsupportedOperationException.class, "cannot wrap", () -> cbc.init(Cipher.WRAP_MODE, key, iv));

        SecretKey unable = generate(hsm(), "AES", "SIZE", 256, "WRAP", false);
        forbidden("wrap", () -> cipher(hsm(), "AESWrap/ECB/NoPadding", Cipher.WRAP_MODE, unable, null).wrap(key));

        Key copy = keyStore().getKey("wrapping", null);
        key.destroy();
        refused(DestroyFailedException.class, "Key not found", ((SecretKey) copy)::destroy);
        check(key.isDestroyed(), "destroyed");
        same(null, keyStore().getKey("wrapping", null));
        refused(KeyUsageException.class, "Key not found", () -> gcm.init(Cipher.ENCRYPT_MODE, key));
    }
}
