package dev.multipaxos.transport.netty.client.connect;

import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.util.RetryGuard;
import dev.multipaxos.util.RetryGuard.Fate;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether the server of one connection has crashed. A lost connection alone is too little evidence, because
 * firewalls and proxies also close connections. The server counts as crashed if it does not respond to a new handshake
 * either.
 *
 * <p>The new handshake goes to the same address as the connection did, and asks for the same member. If the connection
 * was relayed, only the relay's report counts as evidence, because the relay itself may be the one that has crashed.
 *
 * <p>Owned by one event loop.
 */
public final class ServerFate implements RetryGuard.Recipient {
    /** A load balancer may pass the handshake to the crashed process, so a check through a relay is repeated. */
    private static final int RELAYED_CHECKS_MAX = 8;

    private final Dialer dialer;
    private final ConnectionUser link;
    private final HostPort server;
    private final HostPort gateway;
    private final InetSocketAddress address;
    private final int member;
    private final boolean isRelayed;
    private boolean hasReads;
    private boolean isBroken;
    private @Nullable Fate fate; // null while there is no reason for a check

    /** Creates the fate of the server that is known as {@code server}, and was reached by the given attempt. */
    public ServerFate(Dialer dialer, ConnectionUser link, HostPort server, ConnectionAttempt reached) {
        this.dialer = dialer;
        this.link = link;
        this.server = server;
        this.gateway = reached.server();
        this.address = reached.address();
        this.member = reached.hello().from();
        this.isRelayed = reached.isRelayed();
    }

    private ServerFate(ServerFate other) {
        this.dialer = other.dialer;
        this.link = other.link;
        this.server = other.server;
        this.gateway = other.gateway;
        this.address = other.address;
        this.member = other.member;
        this.isRelayed = other.isRelayed;
    }

    /** {@return an undecided fate of the same server, for the further use of the connection} */
    public ServerFate renewed() {
        return new ServerFate(this);
    }

    /** Notes that the connection carries reads, so that its loss is worth a check. */
    public void onRead() {
        hasReads = true;
    }

    /** Notes that the server has explained why the client must leave it. */
    public void onExplained() {
        fate = Fate.UNHARMED;
    }

    /**
     * Notes that the connection has broken. The check starts at once, before the server can be restarted.
     *
     * @param mayLead whether the link would ignore redirects to the server until the check shows that it is alive
     */
    public void onBroken(boolean mayLead) {
        isBroken = true;
        if (hasReads || mayLead) {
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
        new Check().start();
    }

    private void conclude(Fate found) {
        fate = fate == Fate.UNKNOWN ? found : fate;
    }

    @Override
    public String toString() {
        return "the member at " + server;
    }

    /** Attempts new handshakes, each of which has a deadline. */
    private final class Check implements ConnectionAttempt.Owner {
        private final long startNanos = dialer.nanoTime();
        private int attempts;

        void start() {
            attempts++;
            new ConnectionAttempt(dialer, gateway, member, link, this).start(address);
        }

        @Override
        public void onAdmitted(ConnectionAttempt attempt) {
            conclude(Fate.UNHARMED);
            attempt.cancel();
            if (isBroken) {
                link.onRecovered(server);
            }
        }

        @Override
        public void onFailed(ConnectionAttempt attempt) {
            boolean isLate = dialer.nanoTime() - startNanos
                    >= dialer.settings().connectDeadline().toNanos();
            if (attempt.wasRefused()) {
                conclude(attempt.isMemberUnreachable() ? Fate.CRASHED : Fate.UNHARMED);
            } else if (!isRelayed || (attempt.isRelayed() && isLate)) {
                conclude(Fate.CRASHED);
            } else if (attempts < RELAYED_CHECKS_MAX && !isLate && !link.isClosed()) {
                start();
            } else {
                conclude(Fate.UNHARMED);
            }
        }
    }
}
