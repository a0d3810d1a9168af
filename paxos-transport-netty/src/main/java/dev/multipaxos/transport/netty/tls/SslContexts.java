package dev.multipaxos.transport.netty.tls;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/** Netty's contexts for mutual TLS: one for inbound connections, and one for outbound connections. */
public record SslContexts(SslContext inbound, SslContext outbound) {

    /**
     * Uses the JDK's provider. Netty's builder would choose BoringSSL if netty-tcnative is on the class path, and that
     * fails with Ed25519 and P-521 keys, even if only the peer has such a key.
     */
    static SslContexts of(PrivateKey key, List<X509Certificate> chain, TrustManager trust, String... protocols)
            throws GeneralSecurityException {
        SSLContext jdk = SSLContext.getInstance("TLS");
        jdk.init(new KeyManager[] {new SingleKeyManager(key, chain)}, new TrustManager[] {trust}, null);
        return new SslContexts(context(jdk, false, protocols), context(jdk, true, protocols));
    }

    private static SslContext context(SSLContext jdk, boolean isClient, String[] protocols) {
        return new JdkSslContext(
                jdk, isClient, null, IdentityCipherSuiteFilter.INSTANCE, null, ClientAuth.REQUIRE, protocols, false);
    }
}
