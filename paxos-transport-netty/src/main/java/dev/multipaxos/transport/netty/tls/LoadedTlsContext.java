package dev.multipaxos.transport.netty.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The TLS state that was loaded from one version of the files.
 *
 * @param credentials the key and the certificates
 * @param names the identities in this process's certificate
 * @param diagnosticTrustManager validates peer certificates
 */
public record LoadedTlsContext(
        Credentials credentials,
        CertificateNames names,
        DiagnosticTrustManager diagnosticTrustManager,
        SslEngines engines) {

    private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
    private static final String ANY_USAGE = "2.5.29.37.0";
    private static final String[] PROTOCOLS = {"TLSv1.3", "TLSv1.2"};

    /**
     * Parses the contents of the files.
     *
     * @throws IOException if a file is invalid; the message gives the remedy
     */
    public static LoadedTlsContext of(TlsSettings settings, List<byte[]> contents) throws IOException {
        TlsFiles files = settings.files();
        Credentials credentials = files.read(contents);
        CertificateNames names =
                CertificateNames.own(credentials.certificate(), files.certificateFile(), settings.accepted());
        try {
            DiagnosticTrustManager diagnosticTrustManager = new DiagnosticTrustManager(credentials.authorities());
            SslEngines engines =
                    new SslEngines(credentials.key(), credentials.chain(), diagnosticTrustManager, PROTOCOLS);
            return new LoadedTlsContext(credentials, names, diagnosticTrustManager, engines);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException("cannot set up TLS with " + files.paths() + ": " + e.getMessage(), e);
        }
    }

    /**
     * {@return why peers would reject this process's certificate; null if no reason is detectable locally} All members
     * trust the same CAs, so a node's chain is fully validated. A client's certificate may come from a CA that the
     * client itself does not trust, so only the certificate's dates and usage are checked.
     */
    public @Nullable String flaw() {
        if (names.isMember()) {
            return diagnosticTrustManager.rejectionReason(credentials.chain());
        }
        try {
            credentials.certificate().checkValidity();
            List<String> usages = credentials.certificate().getExtendedKeyUsage();
            boolean isUsable = usages == null || usages.contains(CLIENT_AUTH) || usages.contains(ANY_USAGE);
            return isUsable ? null : "its extended key usage lacks clientAuth";
        } catch (CertificateException e) {
            return new DiagnosticTrustManager.UntrustedCertificateException(credentials.certificate(), e).getMessage();
        }
    }
}
