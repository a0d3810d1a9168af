package dev.multipaxos.transport.netty.tls;

import dev.multipaxos.spi.CertificateStatus;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntSupplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * The running TLS of a member or client. It creates the handlers of connections, and identifies their peers. A subclass
 * supplies the credentials. Thread-safe.
 */
public abstract sealed class TlsContext implements AutoCloseable permits Certificates, SharedKeyContext {

    /** The maximum wait for the TLS close notification to be flushed to a peer that does not read it. */
    private static final long CLOSE_NOTIFY_MILLIS_MAX = 500;

    private final TlsPolicy policy;
    private final TlsThreads threads;

    TlsContext(TlsPolicy policy, String threadPrefix) {
        this.policy = policy;
        this.threads = new TlsThreads(threadPrefix + "-tls");
    }

    /** {@return the engines for new connections} */
    abstract SslEngines engines();

    /** {@return the identity in a certificate that has passed the handshake} */
    abstract PeerIdentity identify(X509Certificate trusted);

    /** {@return the likely reason why a peer has rejected this side's credentials with a TLS alert} */
    abstract String explainDistrust(String alert);

    /**
     * Starts the upkeep of the credentials, if they need any.
     *
     * @param self supplies this node's id; 0 for a client, or while the id is unknown
     */
    public void begin(IntSupplier self) {}

    /** {@return the certificates that can expire, and any problem with their files} This method does not block. */
    public CertificateStatus status() {
        return CertificateStatus.NONE;
    }

    /** {@return the node id that this side's credentials prove; 0 if they name none or several} */
    public int certifiedNode() {
        return 0;
    }

    /** {@return whether plaintext connections are also accepted and opened} */
    public final boolean plainToo() {
        return policy.plainToo();
    }

    /** {@return whether the settings list a client as an operator} */
    public final boolean isOperator(String client) {
        return policy.operators().contains(client);
    }

    /** {@return the TLS handler for an inbound connection} */
    final SslHandler inboundHandler() {
        return handler(false);
    }

    /** {@return the TLS handler for an outbound connection} */
    public final SslHandler outboundHandler() {
        return handler(true);
    }

    private SslHandler handler(boolean isOutbound) {
        AtomicBoolean hasFailed = new AtomicBoolean();
        SslHandler handler = new SslHandler(engines().create(isOutbound), threads.unless(hasFailed::get));
        var unused = handler.handshakeFuture().addListener(done -> hasFailed.set(!done.isSuccess()));
        handler.setHandshakeTimeoutMillis(0); // The connection's handshake deadline also covers the TLS handshake.
        handler.setCloseNotifyFlushTimeoutMillis(CLOSE_NOTIFY_MILLIS_MAX);
        return handler;
    }

    /** {@return the identity of the peer of a completed handshake} */
    public final PeerIdentity names(SSLSession session) throws SSLPeerUnverifiedException {
        return identify((X509Certificate) session.getPeerCertificates()[0]);
    }

    /** {@return the threads that do the work of handshakes} */
    public final TlsThreads threads() {
        return threads;
    }

    /** Stops the handshake threads. Called after every connection is closed. */
    @Override
    public final void close() {
        threads.close();
    }
}
