package dev.multipaxos.transport.netty.tls;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * The TLS state that was loaded from one version of the files.
 *
 * @param credentials the key and the certificates
 * @param names the identities in this process's certificate
 * @param diagnosticTrustManager validates peer certificates
 * @param serverContext the TLS context for inbound connections
 * @param clientContext the TLS context for outbound connections
 */
public record LoadedTlsContext(
        Credentials credentials,
        CertificateNames names,
        DiagnosticTrustManager diagnosticTrustManager,
        SslContext serverContext,
        SslContext clientContext) {

    private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
    private static final String ANY_USAGE = "2.5.29.37.0";
    private static final String[] PROTOCOLS = {"TLSv1.3", "TLSv1.2"};

    /**
     * Netty would choose BoringSSL if netty-tcnative is on the class path. That provider fails with Ed25519 and P-521
     * keys, even if only the peer has such a key. Checking the local key therefore cannot show whether BoringSSL would
     * work, so the JDK's provider is always used.
     */
    private static final SslProvider PROVIDER = SslProvider.JDK;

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
        X509Certificate[] chain = credentials.chain().toArray(X509Certificate[]::new);
        try {
            DiagnosticTrustManager diagnosticTrustManager = new DiagnosticTrustManager(credentials.authorities());
            SslContext serverContext = SslContextBuilder.forServer(credentials.key(), chain)
                    .trustManager(diagnosticTrustManager)
                    .clientAuth(ClientAuth.REQUIRE)
                    .sslProvider(PROVIDER)
                    .protocols(PROTOCOLS)
                    .build();
            SslContext clientContext = SslContextBuilder.forClient()
                    .keyManager(credentials.key(), chain)
                    .trustManager(diagnosticTrustManager)
                    .sslProvider(PROVIDER)
                    .protocols(PROTOCOLS)
                    .build();
            return new LoadedTlsContext(credentials, names, diagnosticTrustManager, serverContext, clientContext);
        } catch (GeneralSecurityException | SSLException | IllegalArgumentException e) {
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
