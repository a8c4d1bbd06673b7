import java.security.InvalidAlgorithmParameterException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.Provider;
import java.security.Signature;
import java.security.SignatureException;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.security.spec.RSAPrivateCrtKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.util.List;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;

/** Tests RSA signatures and encryption. */
class Rsa extends Program {
    private KeyPair theirs;
    private KeyPair ours;

    @Override
    void run() throws Exception {
        theirs = software("RSA");
        KeyFactory jdk = KeyFactory.getInstance("RSA", "SunRsaSign");
        KeyFactory factory = KeyFactory.getInstance("RSA", hsm());
        ours = new KeyPair(factory.generatePublic(jdk.getKeySpec(theirs.getPublic(), RSAPublicKeySpec.class)),
                factory.generatePrivate(jdk.getKeySpec(theirs.getPrivate(), RSAPrivateCrtKeySpec.class)));
        for (String hash : HASHES) {
            for (Provider judge : judges("SunRsaSign")) {
                signBothWays(judge, "SHA" + hash + "withRSA", theirs, ours);
            }
            signBothWays(bc(), "SHA" + hash + "withRSA/PSS", theirs, ours);
            signBothWays(bc(), "SHA" + hash + "withRSAandMGF1", theirs, ours);
            encryptBothWays("OAEPWithSHA-" + hash + "AndMGF1Padding", oaep("SHA-" + hash), DATA);
        }
        signBothWays(bc(), "NONEwithRSA", theirs, ours);
        encryptBothWays("OAEPPadding", null, DATA);
        byte[] block = random(256);
        block[0] = 1;
        encryptBothWays("NoPadding", null, block);
        unlessFips(() -> encryptBothWays("PKCS1Padding", null, DATA));
        pss();

        Signature unnamed = Signature.getInstance("SHA256withRSA");
        unnamed.initSign(ours.getPrivate());
        same("CloudHSM", unnamed.getProvider().getName());
        Cipher cipher = cipher(hsm(), "RSA/ECB/OAEPPadding", Cipher.ENCRYPT_MODE, ours.getPublic(), null);
        refused(IllegalBlockSizeException.class, "215", () -> cipher.doFinal(new byte[215]));
        cipher.init(Cipher.DECRYPT_MODE, ours.getPrivate());
        refused(BadPaddingException.class, "Decryption failed", () -> cipher.doFinal(block));
        var mixed = new OAEPParameterSpec("SHA-256", "MGF1", MGF1ParameterSpec.SHA1, PSource.PSpecified.DEFAULT);
        refused(InvalidAlgorithmParameterException.class, "same hash",
                () -> cipher.init(Cipher.DECRYPT_MODE, ours.getPrivate(), mixed));
    }

    private void encryptBothWays(String padding, OAEPParameterSpec spec, byte[] data) throws Exception {
        String name = "RSA/ECB/" + padding;
        for (Provider judge : judges("SunJCE")) {
            byte[] sent = cipher(hsm(), name, Cipher.ENCRYPT_MODE, ours.getPublic(), null).doFinal(data);
            same(data, cipher(judge, name, Cipher.DECRYPT_MODE, theirs.getPrivate(), spec).doFinal(sent));
            sent = cipher(judge, name, Cipher.ENCRYPT_MODE, theirs.getPublic(), spec).doFinal(data);
            same(data, cipher(hsm(), name, Cipher.DECRYPT_MODE, ours.getPrivate(), spec).doFinal(sent));
        }
    }

    /** Tests setting the PSS parameters both after initSign() and before initVerify(). */
    private void pss() throws Exception {
        PSSParameterSpec spec = new PSSParameterSpec("SHA-384", "MGF1", MGF1ParameterSpec.SHA384, 20, 1);
        Signature signer = Signature.getInstance("RSASSA-PSS", "CloudHSM");
        signer.initSign(ours.getPrivate());
        refused(SignatureException.class, "requires parameters", signer::sign);
        signer.setParameter(spec);
        signer.update(DATA);
        byte[] signed = signer.sign();
        for (String provider : List.of("SunRsaSign", HSM)) {
            Signature verifier = Signature.getInstance("RSASSA-PSS", provider);
            verifier.setParameter(spec);
            verifier.initVerify(ours.getPublic());
            verifier.update(DATA);
            check(verifier.verify(signed), provider);
        }
    }
}
