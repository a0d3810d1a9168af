package dev.multipaxos.transport.netty.client.connect;

import dev.multipaxos.transport.netty.io.HostPort;
import java.net.InetSocketAddress;

/**
 * Repeats the handshake of a broken connection. If it succeeds, only the connection has failed, and the link may follow
 * redirects to that server again at once. Owned by one event loop.
 */
public final class RecoveryCheck implements ConnectionAttempt.Owner {
    private final ConnectionUser link;
    private final HostPort server;
    private final HostPort gateway;
    private final InetSocketAddress address;
    private final int member;

    /** Prepares the check of the server that is known as {@code server}, and was reached by the given attempt. */
    public RecoveryCheck(ConnectionUser link, HostPort server, ConnectionAttempt reached) {
        this.link = link;
        this.server = server;
        this.gateway = reached.server();
        this.address = reached.address();
        this.member = reached.hello().from();
    }

    public void start(Dialer dialer) {
        new ConnectionAttempt(dialer, gateway, member, link, this).start(address);
    }

    @Override
    public void onAdmitted(ConnectionAttempt attempt) {
        attempt.cancel();
        link.onRecovered(server);
    }

    @Override
    public void onFailed(ConnectionAttempt attempt) {} // The link already avoids the server.
}
