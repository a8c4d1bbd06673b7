package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import java.io.Closeable;
import java.io.IOException;
import java.security.AuthProvider;
import java.util.Set;
import javax.security.auth.Subject;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.login.LoginException;
import localhsm.internal.Build;
import localhsm.internal.Refusal;
import localhsm.internal.Settings;

/**
 * The CloudHSM JCE provider. Each instance connects to one simulated cluster, and has its own login.
 *
 * <p>The constructor opens a Session, and then registers the algorithms that Services lists. The other classes in this
 * package send their HSM requests through that Session. Log in before you use a key. Session keys last only until
 * logout.
 */
public class CloudHsmProvider extends AuthProvider implements Closeable {
    public static final String PROVIDER_NAME = "CloudHSM";
    public static final String CLOUDHSM_KEYSTORE_TYPE = "CloudHSM";

    private static final long serialVersionUID = 1L;

    final transient Session session;
    private final transient LoginManager logins;
    private final transient MissingAlgorithms missingAlgorithms;

    @SuppressWarnings("this-escape")
    public CloudHsmProvider() throws IOException, ProviderInitializationException, LoginException {
        this(PROVIDER_NAME, Settings.NONE);
    }

    @SuppressWarnings("this-escape")
    public CloudHsmProvider(CloudHsmProviderConfig config)
            throws IOException, ProviderInitializationException, LoginException {
        this(config.cluster.name, config.settings());
    }

    private CloudHsmProvider(String name, Settings settings) throws ProviderInitializationException, LoginException {
        super(name, Build.SDK_VERSION, "localhsm " + Build.VERSION + ", a simulation of AWS CloudHSM");
        try {
            session = new Session(settings);
        } catch (InternalException | ProviderException e) {
            if (Refusal.of(e).isOneOf(Set.of("CONFIG_HOSTNAME"))) {
                throw e;
            }
            throw Refusal.of(e).forConstructor();
        }
        try {
            logins = new LoginManager(session);
            session.countProvider();
        } catch (LoginException | ProviderInitializationException | RuntimeException e) {
            session.close();
            throw e;
        }
        missingAlgorithms = new MissingAlgorithms(session, super::getService);
        for (Service service : new Services(this).all()) {
            putService(service);
        }
    }

    /**
     * Looks up a service. If there is none, this method reports a note, because the JDK's exception for a missing
     * algorithm can't say what to use instead.
     */
    @Override
    public Service getService(String type, String algorithm) {
        Service service = super.getService(type, algorithm);
        if (service == null) {
            missingAlgorithms.explain(type, algorithm);
        }
        return service;
    }

    @Override
    public void login(Subject subject, CallbackHandler handler) throws LoginException {
        logins.login(handler);
    }

    /** Logs out, which also destroys all session keys. */
    @Override
    public void logout() throws LoginException {
        logins.logout();
    }

    @Override
    public void setCallbackHandler(CallbackHandler handler) {
        logins.setHandler(handler);
    }

    /** Logs out and disconnects from the cluster. Closing a closed provider has no effect. */
    @Override
    public void close() throws IOException {
        session.close();
    }
}
