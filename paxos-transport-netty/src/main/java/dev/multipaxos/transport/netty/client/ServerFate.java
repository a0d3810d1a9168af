package dev.multipaxos.transport.netty.client;

import dev.multipaxos.retry.RetryGuard;
import dev.multipaxos.retry.RetryGuard.Fate;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.tls.Certificates;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.peer.Hello;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether the server of one connection has crashed. A lost connection alone is too little evidence, because
 * firewalls and proxies also close connections. The server counts as crashed if it does not respond to a new handshake
 * either. Owned by one event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed operation closes the channel, and the close is handled.
public final class ServerFate implements RetryGuard.Recipient {
    private final Connector connector;
    private final HostPort server;
    private final InetSocketAddress address;
    private final @Nullable Certificates certificates;
    private boolean hasReads;
    private @Nullable Fate fate; // null while there is no reason for a check

    ServerFate(Connector connector, HostPort server, InetSocketAddress address, @Nullable Certificates certificates) {
        this.connector = connector;
        this.server = server;
        this.address = address;
        this.certificates = certificates;
    }

    /** Notes that the connection carries reads, so that its loss is worth a check. */
    void onRead() {
        hasReads = true;
    }

    /** Notes that the server has explained why the client must leave it. */
    void onExplained() {
        fate = Fate.UNHARMED;
    }

    /** Notes that the connection has broken. The check starts at once, before the server can be restarted. */
    void onBroken() {
        if (hasReads) {
            check();
        }
    }

    /** A server that falls silent while it executes a read may be dying, for example from a lack of memory. */
    @Override
    public Fate fate(boolean wasBusy) {
        if (wasBusy) {
            check();
        }
        return fate == null ? Fate.UNHARMED : fate;
    }

    private void check() {
        if (fate != null) {
            return;
        }
        fate = Fate.UNKNOWN;
        connector
                .connect(
                        address,
                        channel -> new ServerConnection(server, channel, connector.settings(), new Probe())
                                .installOutbound(channel, certificates))
                .addListener(done -> {
                    if (!done.isSuccess()) {
                        conclude(Fate.CRASHED);
                    }
                });
    }

    private void conclude(Fate found) {
        fate = fate == Fate.UNKNOWN ? found : fate;
    }

    @Override
    public String toString() {
        return "the member at " + server;
    }

    /** Listens to the new connection, whose handshake has a deadline. */
    private final class Probe implements ServerConnection.Listener {
        @Override
        public long cluster() {
            return 0;
        }

        @Override
        public void onAdmitted(ServerConnection connection, Hello.Member member) {
            conclude(Fate.UNHARMED);
            connection.disconnect();
        }

        @Override
        public void onClosed(ServerConnection connection) {
            conclude(connection.wasRefused() ? Fate.UNHARMED : Fate.CRASHED);
        }

        @Override
        public void onMessage(ClientMessage message) {}

        @Override
        public void onBurstEnd() {}

        @Override
        public void onError(HostPort from, String what) {}

        @Override
        public boolean fallsBackToPlaintext(HostPort from) {
            return false;
        }
    }
}
