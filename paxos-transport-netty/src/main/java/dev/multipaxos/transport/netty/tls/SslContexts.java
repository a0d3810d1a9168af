package dev.multipaxos.transport.netty.tls;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;

/** Netty's contexts for mutual TLS: one for inbound connections, and one for outbound connections. */
public record SslContexts(SslContext inbound, SslContext outbound) {

    /**
     * Netty would choose BoringSSL if netty-tcnative is on the class path. That provider fails with Ed25519 and P-521
     * keys, even if only the peer has such a key. Checking the local key therefore cannot show whether BoringSSL would
     * work, so the JDK's provider is always used.
     */
    private static final SslProvider PROVIDER = SslProvider.JDK;

    static SslContexts of(PrivateKey key, List<X509Certificate> chain, TrustManager trust, String... protocols)
            throws SSLException {
        return new SslContexts(
                SslContextBuilder.forServer(key, chain)
                        .trustManager(trust)
                        .clientAuth(ClientAuth.REQUIRE)
                        .sslProvider(PROVIDER)
                        .protocols(protocols)
                        .build(),
                SslContextBuilder.forClient()
                        .keyManager(key, chain)
                        .trustManager(trust)
                        .sslProvider(PROVIDER)
                        .protocols(protocols)
                        .build());
    }
}
