package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Session;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import java.io.IOException;
import java.security.AuthProvider;
import javax.security.auth.Subject;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.login.LoginException;
import localhsm.internal.Build;
import localhsm.internal.Refusal;
import localhsm.internal.Settings;

/** The provider: one login to one cluster of a localhsm estate. */
public class CloudHsmProvider extends AuthProvider {
    public static final String PROVIDER_NAME = "CloudHSM";
    public static final String CLOUDHSM_KEYSTORE_TYPE = "CloudHSM";

    private static final long serialVersionUID = 1L;

    final transient Session session;
    private final transient LoginManager logins;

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
            throw Refusal.of(e).forConstructor();
        }
        try {
            logins = new LoginManager(session);
        } catch (LoginException e) {
            session.call("close");
            throw e;
        }
        for (Service service : new Services(this).all()) {
            putService(service);
        }
    }

    @Override
    public void login(Subject subject, CallbackHandler handler) throws LoginException {
        logins.login(handler);
    }

    /** Ends the login, and with it all session keys. */
    @Override
    public void logout() throws LoginException {
        logins.logout();
    }

    @Override
    public void setCallbackHandler(CallbackHandler handler) {
        logins.setHandler(handler);
    }
}
