package dev.multipaxos.transport.netty;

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
 * What one reading of the files has given.
 *
 * @param credentials the key and the certificates
 * @param names whom the own certificate names
 * @param believed judges the certificates of others
 * @param accepts makes TLS for those who dial this side
 * @param dials makes TLS for those whom this side dials
 */
record InUse(Credentials credentials, CertificateNames names, Believed believed, SslContext accepts, SslContext dials) {

    private static final String[] PROTOCOLS = {"TLSv1.3", "TLSv1.2"};

    /**
     * Netty would choose BoringSSL if netty-tcnative is on the class path. That provider fails with Ed25519 and P-521
     * keys, also when only the peer has one, so the choice cannot depend on this side's key.
     */
    private static final SslProvider PROVIDER = SslProvider.JDK;

    /**
     * Makes sense of files.
     *
     * @throws IOException if they make none; the message says what to do
     */
    static InUse of(TlsFiles files, List<byte[]> contents) throws IOException {
        Credentials credentials = files.read(contents);
        CertificateNames names = CertificateNames.own(credentials.certificate(), files.certificateFile());
        X509Certificate[] chain = credentials.chain().toArray(X509Certificate[]::new);
        try {
            Believed believed = new Believed(credentials.authorities());
            SslContext accepts = SslContextBuilder.forServer(credentials.key(), chain)
                    .trustManager(believed)
                    .clientAuth(ClientAuth.REQUIRE)
                    .sslProvider(PROVIDER)
                    .protocols(PROTOCOLS)
                    .build();
            SslContext dials = SslContextBuilder.forClient()
                    .keyManager(credentials.key(), chain)
                    .trustManager(believed)
                    .sslProvider(PROVIDER)
                    .protocols(PROTOCOLS)
                    .build();
            return new InUse(credentials, names, believed, accepts, dials);
        } catch (GeneralSecurityException | SSLException | IllegalArgumentException e) {
            throw new IOException("TLS cannot be had with " + files.paths() + ": " + e.getMessage(), e);
        }
    }

    /**
     * {@return why others refuse the own certificate; null if they do not, as far as this side can tell} Members
     * believe the same authorities. They may know a client by one that the client itself does not need.
     */
    @Nullable
    String flaw() {
        if (!names.nodes().isEmpty()) {
            return believed.flaw(credentials.chain());
        }
        try {
            credentials.certificate().checkValidity();
            return null;
        } catch (CertificateException e) {
            return new Believed.Unbelieved(credentials.certificate(), e).getMessage();
        }
    }
}
