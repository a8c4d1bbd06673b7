import com.amazonaws.cloudhsm.jce.jni.AuthenticationStrategy;
import com.amazonaws.cloudhsm.jce.jni.UserType;
import com.amazonaws.cloudhsm.jce.jni.exception.AccountAlreadyLoggedInException;
import com.amazonaws.cloudhsm.jce.jni.exception.AccountLockedException;
import com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException;
import com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationExceptionCause;
import com.amazonaws.cloudhsm.jce.jni.exception.FailedLoginException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.authentication.AuthenticationStrategyCallback;
import java.security.AuthProvider;
import java.util.Collections;
import java.util.List;
import javax.crypto.Cipher;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;

/** Tests each way to log in, and the login errors. Run this program without HSM_USER. */
class Logins extends Program {
    private static final String WRONG =
            "Incorrect credentials are passed for this operation: Incorrect authentication credentials.";

    @Override
    void run() throws Exception {
        AuthProvider provider = hsm();
        same(AuthenticationExceptionCause.UNAUTHENTICATED,
                refused(AuthenticationException.class, "", () -> aes("early", false)).getCloudHsmExceptionCause());
        Exception lost = refused(ProviderException.class, LOST, () -> keyStore().getKey("early", null));
        check(lost.getCause().getMessage().contains("Log in first"), "the cause says what to do");
        refused(FailedLoginException.class, "user:password", () -> provider.login(null, pin(PASSWORD)));
        refused(FailedLoginException.class, "between 8 and 32", () -> provider.login(null, pin("alice:short")));

        provider.login(null, pin("alice:" + PASSWORD));
        refused(AccountAlreadyLoggedInException.class, "", () -> provider.login(null, pin("alice:" + PASSWORD)));
        aes("session", false);
        Cipher begun = cipher(provider, "AES/GCM/NoPadding", Cipher.ENCRYPT_MODE, aes("token", true), null);
        provider.logout();
        refused(AuthenticationException.class, "", () -> begun.doFinal(DATA));
        refused(FailedLoginException.class, WRONG, () -> provider.login(null, pin("bob:" + PASSWORD)));
        provider.setCallbackHandler(Logins::onlyStrategy);
        provider.login(null, null);
        same(List.of("token"), Collections.list(keyStore().aliases()));
        provider.logout();

        System.setProperty("HSM_USER", "alice");
        System.setProperty("HSM_PASSWORD", PASSWORD);
        refused(IllegalStateException.class, "Explict login unavailable using system credentials.",
                () -> new CloudHsmProvider().login(null, pin("alice:" + PASSWORD)));
        System.setProperty("HSM_PASSWORD", "not the password");
        same(WRONG, refused(FailedLoginException.class, "", CloudHsmProvider::new).getMessage());
        refused(AccountLockedException.class, "locked", () -> {
            for (int i = 0; i < 100; i++) {
                try {
                    provider.login(null, pin("alice:not the password"));
                } catch (FailedLoginException e) {
                    same(WRONG, e.getMessage());
                }
            }
        });
    }

    private static void onlyStrategy(Callback[] callbacks) throws UnsupportedCallbackException {
        for (Callback callback : callbacks) {
            if (!(callback instanceof AuthenticationStrategyCallback strategy)) {
                throw new UnsupportedCallbackException(callback);
            }
            strategy.setAuthenticationStrategy(AuthenticationStrategy.createUsernamePasswordStrategy(
                    UserType.CRYPTO_USER, "alice", PASSWORD.toCharArray()));
        }
    }
}
