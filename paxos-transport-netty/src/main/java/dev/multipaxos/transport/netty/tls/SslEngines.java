package dev.multipaxos.transport.netty.tls;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;

/**
 * Creates the JDK's engines for mutual TLS. Netty's {@code SslContext} is not used, because it reads all of the JDK's
 * CA certificates at its start. Its builder would also choose BoringSSL if netty-tcnative is on the class path, and
 * that fails with Ed25519 and P-521 keys, even if only the peer has such a key. Thread-safe.
 */
final class SslEngines {
    private final SSLContext context;
    private final SSLParameters parameters;

    SslEngines(PrivateKey key, List<X509Certificate> chain, TrustManager trust, String... protocols)
            throws GeneralSecurityException {
        context = SSLContext.getInstance("TLS");
        context.init(new KeyManager[] {new SingleKeyManager(key, chain)}, new TrustManager[] {trust}, null);
        // These check no host name. The node's identity is verified instead.
        parameters = context.getDefaultSSLParameters();
        parameters.setProtocols(protocols);
        parameters.setNeedClientAuth(true);
        String[] suites = parameters.getCipherSuites();
        Arrays.sort(suites, Comparator.comparing(suite -> !suite.equals("TLS_AES_128_GCM_SHA256"))); // The fastest.
        parameters.setCipherSuites(suites);
    }

    SSLEngine create(boolean isOutbound) {
        SSLEngine engine = context.createSSLEngine();
        engine.setUseClientMode(isOutbound);
        engine.setSSLParameters(parameters);
        return engine;
    }
}
