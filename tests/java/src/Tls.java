import java.net.InetAddress;
import java.security.KeyPair;
import java.security.KeyStore;
import java.util.List;
import java.util.concurrent.FutureTask;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/** Tests a JSSE TLS server whose private key is in the HSM. */
class Tls extends Program {
    @Override
    void run() throws Exception {
        serve(rsa("tls", false), "SHA256withRSA");
    }

    static void serve(KeyPair pair, String algorithm) throws Exception {
        KeyStore store = keyStore();
        store.setKeyEntry("tls:Private", pair.getPrivate(), null, certify(pair.getPublic(), pair.getPrivate(), algorithm));
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, null);
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        InetAddress here = InetAddress.getLoopbackAddress();
        for (String version : List.of("TLSv1.2", "TLSv1.3")) {
            try (var server = context.getServerSocketFactory().createServerSocket(0, 1, here);
                    var client = (SSLSocket) context.getSocketFactory().createSocket(here, server.getLocalPort());
                    var accepted = server.accept()) {
                FutureTask<Integer> read = new FutureTask<>(() -> accepted.getInputStream().read());
                new Thread(read).start();
                client.setEnabledProtocols(new String[] {version});
                client.getOutputStream().write(42);
                same(42, read.get());
            }
        }
    }
}
