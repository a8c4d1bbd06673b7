import java.security.Key;
import java.util.concurrent.CompletableFuture;
import javax.crypto.Mac;
import javax.crypto.SecretKey;

/** Makes each mistake that 'localhsm run' warns about, or with -Dcorrect=true, follows the warning's advice. */
class Risks extends Program {
    private static void use(Key key) throws Exception {
        Mac mac = Mac.getInstance("AESCMAC", hsm());
        mac.init(key);
        mac.doFinal(DATA);
    }

    private static void logIn() throws Exception {
        hsm().login(null, pin("alice:" + PASSWORD));
    }

    @Override
    void run() throws Exception {
        boolean isCorrect = Boolean.getBoolean("correct");
        logIn();
        aes(isCorrect ? "cached" : "searched", true);
        Key found = null;
        for (int i = 0; i < 60; i++) {
            if (found == null || !isCorrect) {
                found = keyStore().getKey(isCorrect ? "cached" : "searched", null);
            }
            use(found);
            SecretKey temporary = aes("request " + i, false);
            use(temporary);
            if (isCorrect) {
                temporary.destroy();
            }
        }
        if (isCorrect) {
            return;
        }
        for (int i = 0; i < 20; i++) {
            hsm().logout();
            logIn();
        }
        hsm().logout();
        Key key = found;
        Throwable failure = CompletableFuture.runAsync(() -> {
            try {
                use(key);
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        }).handle((nothing, thrown) -> thrown).get();
        same(true, failure != null);
    }
}
