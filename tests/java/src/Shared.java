import com.amazonaws.cloudhsm.jce.jni.exception.KeyUsageException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyReferenceSpec;
import javax.crypto.Mac;
import javax.crypto.SecretKey;

/**
 * Tests that the JCE provider and cloudhsm-cli see each other's changes immediately, even after a snapshot is loaded.
 */
class Shared extends Program {
    @Override
    void run() throws Exception {
        SecretKey key = aes("shared", true);
        Mac begun = Mac.getInstance("AESCMAC", HSM);
        begun.init(key);
        String listed = command("cloudhsm-cli", "key", "list", "--filter", "attr.label=shared");
        long reference = Long.decode(listed.replaceAll("(?s).*\"key-reference\": \"(\\w+).*", "$1"));
        same(key, keyStore().getKey(KeyReferenceSpec.getInstance(reference)));
        same(16, begun.doFinal().length);
        byte[] code = begun.doFinal();
        command("localhsm", "snapshot", "save", "shared.snapshot");
        command("localhsm", "snapshot", "load", "shared.snapshot", "--replace");
        same(code, begun.doFinal());
        command("cloudhsm-cli", "key", "delete", "--filter", "attr.label=shared");
        refused(KeyUsageException.class, "Key not found", begun::doFinal);
    }
}
