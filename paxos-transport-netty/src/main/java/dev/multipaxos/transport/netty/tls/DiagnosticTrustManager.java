package dev.multipaxos.transport.netty.tls;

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

/**
 * Trusts the certificates that the given CAs have issued. The JDK's trust manager does the validation. When a
 * certificate is not trusted, this class adds the certificate's subject and issuer to the error message.
 */
public final class DiagnosticTrustManager extends X509ExtendedTrustManager {

    private final X509ExtendedTrustManager delegate;

    public DiagnosticTrustManager(List<X509Certificate> authorities) throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        for (int i = 0; i < authorities.size(); i++) {
            store.setCertificateEntry("authority " + i, authorities.get(i));
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(store);
        delegate = (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    }

    /**
     * Validates a member's own certificate as a peer with the same trusted CAs would.
     *
     * @param chain the certificate, followed by any intermediate certificates
     * @return why such a peer would reject the certificate; null if it would accept it
     */
    @Nullable
    String rejectionReason(List<X509Certificate> chain) {
        X509Certificate[] shown = chain.toArray(X509Certificate[]::new);
        try {
            // TLS 1.3 passes the authentication type "UNKNOWN", because its cipher suites do not specify a type.
            checkClientTrusted(shown, "UNKNOWN");
            checkServerTrusted(shown, "UNKNOWN");
            return null;
        } catch (CertificateException e) {
            return e.getMessage();
        }
    }

    /** A call to the JDK's trust manager. */
    private interface Check {
        void run() throws CertificateException;
    }

    /** Reports an untrusted certificate. The message gives its subject, its issuer and the reason. */
    static final class UntrustedCertificateException extends CertificateException {
        private static final long serialVersionUID = 1;

        UntrustedCertificateException(X509Certificate certificate, CertificateException why) {
            super(
                    DerivedCertificate.owner(certificate) != null
                            ? "it uses a secret or token, but this side uses certificates: configure both sides in the same way"
                            : "the certificate of " + CertificateNames.subject(certificate) + ", issued by "
                                    + CertificateNames.issuer(certificate) + ", is not trusted: "
                                    + TlsDiagnostics.why(why),
                    why.getCause()); // The JDK uses this cause to select the TLS alert that it sends.
        }
    }

    private static void checkWithDiagnostics(X509Certificate[] chain, Check check) throws CertificateException {
        try {
            check.run();
        } catch (CertificateException e) {
            throw new UntrustedCertificateException(chain[0], e);
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        checkWithDiagnostics(chain, () -> delegate.checkClientTrusted(chain, type));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        checkWithDiagnostics(chain, () -> delegate.checkServerTrusted(chain, type));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        checkWithDiagnostics(chain, () -> delegate.checkClientTrusted(chain, type, socket));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        checkWithDiagnostics(chain, () -> delegate.checkServerTrusted(chain, type, socket));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        checkWithDiagnostics(chain, () -> delegate.checkClientTrusted(chain, type, engine));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        checkWithDiagnostics(chain, () -> delegate.checkServerTrusted(chain, type, engine));
    }

    /**
     * Returns no issuers. If the accepted issuers were listed, a peer whose certificate has a different issuer would
     * present no certificate at all. The error message could then not identify the rejected certificate.
     */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
