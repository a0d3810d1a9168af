package dev.multipaxos.transport.netty;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** Believes the certificates of some authorities, as Java does, and says whose certificate it does not believe. */
final class Believed extends X509ExtendedTrustManager {

    private final X509ExtendedTrustManager javas;

    Believed(List<X509Certificate> authorities) throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        for (int i = 0; i < authorities.size(); i++) {
            store.setCertificateEntry("authority " + i, authorities.get(i));
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(store);
        javas = (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    }

    /**
     * Judges a member's own certificate as others do that believe the same authorities.
     *
     * @param chain the certificate, and those between it and the authority
     * @return why they refuse it; null if they do not
     */
    @Nullable
    String flaw(List<X509Certificate> chain) {
        X509Certificate[] shown = chain.toArray(X509Certificate[]::new);
        try {
            checkClientTrusted(shown, "UNKNOWN"); // as TLS 1.3 has it, where the suite does not tell
            checkServerTrusted(shown, "UNKNOWN");
            return null;
        } catch (CertificateException e) {
            return e.getMessage();
        }
    }

    /** A check of Java's. */
    private interface Check {
        void run() throws CertificateException;
    }

    /** A certificate that is not believed; the message says whose and why. */
    static final class Unbelieved extends CertificateException {
        private static final long serialVersionUID = 1;

        Unbelieved(X509Certificate certificate, CertificateException why) {
            super(
                    "the certificate of " + CertificateNames.subject(certificate) + ", signed by "
                            + CertificateNames.issuer(certificate) + ", is not believed: " + TlsTrouble.why(why),
                    why.getCause()); // by which Java chooses what to tell the other side
        }
    }

    private static void naming(X509Certificate[] chain, Check check) throws CertificateException {
        try {
            check.run();
        } catch (CertificateException e) {
            throw new Unbelieved(chain[0], e);
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        naming(chain, () -> javas.checkClientTrusted(chain, type));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        naming(chain, () -> javas.checkServerTrusted(chain, type));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        naming(chain, () -> javas.checkClientTrusted(chain, type, socket));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        naming(chain, () -> javas.checkServerTrusted(chain, type, socket));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        naming(chain, () -> javas.checkClientTrusted(chain, type, engine));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        naming(chain, () -> javas.checkServerTrusted(chain, type, engine));
    }

    /** Names none, or others would show no certificate rather than one that is refused by its name. */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
