import com.amazonaws.cloudhsm.jce.provider.AesCmacKdfFixedInputData;
import com.amazonaws.cloudhsm.jce.provider.AesCmacKdfParameterSpec;
import com.amazonaws.cloudhsm.jce.provider.spec.EcdhWithX963KdfParamSpec;
import java.nio.ByteBuffer;
import java.security.KeyPair;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.KeyAgreement;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.jcajce.spec.UserKeyingMaterialSpec;

/** Tests key derivation with the SP 800-108 CMAC KDF, and with ECDH and the X9.63 KDF. */
class Derivation extends Program {
    @Override
    void run() throws Exception {
        counter("AES");
        unlessFips(() -> counter("DESede"));
        var withoutDerive = new AesCmacKdfParameterSpec(
                map("SIZE", 128), new AesCmacKdfFixedInputData(8, null, null), aes("no base", false));
        forbidden("derive", () -> SecretKeyFactory.getInstance("AES", HSM).generateSecret(withoutDerive));
        for (String hash : HASHES) {
            agree(hash, new byte[0], map("SIZE", 256));
            agree(hash, DATA, new EcdhWithX963KdfParamSpec(DATA, map("SIZE", 256)));
        }
    }

    private void counter(String algorithm) throws Exception {
        SecretKeySpec clear = new SecretKeySpec(random(32), "AES");
        SecretKey base = SecretKeyFactory.getInstance("AES", hsm())
                .generateSecret(map("VALUE", clear.getEncoded(), "DERIVE", true));
        ByteBuffer expected = ByteBuffer.allocate(32);
        for (byte counter = 1; counter <= 2; counter++) {
            expected.put(mac(bc(), "AESCMAC", clear, new byte[] {7, counter, 8, 9}));
        }
        var input = new AesCmacKdfFixedInputData(8, new byte[] {7}, new byte[] {8, 9});
        sameKey(new SecretKeySpec(expected.array(), 0, 24, algorithm), SecretKeyFactory.getInstance(algorithm, HSM)
                .generateSecret(new AesCmacKdfParameterSpec(map("SIZE", 192), input, base)));
    }

    private void agree(String hash, byte[] info, AlgorithmParameterSpec spec) throws Exception {
        KeyPair pair = p256("DERIVE", true);
        KeyAgreement ours = KeyAgreement.getInstance("ECDHwithX963SHA" + hash + "KDF", HSM);
        ours.init(pair.getPrivate(), spec);
        ours.doPhase(software("EC").getPublic(), true);
        KeyAgreement theirs = KeyAgreement.getInstance("ECDHwithSHA" + hash + "KDF", bc());
        theirs.init(software("EC").getPrivate(), new UserKeyingMaterialSpec(info));
        theirs.doPhase(pair.getPublic(), true);
        sameKey(theirs.generateSecret("AES[256]"), ours.generateSecret("AES"));
    }
}
