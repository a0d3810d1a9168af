package dev.multipaxos.transport.netty.client.routing;

import dev.multipaxos.transport.netty.client.Connector;
import dev.multipaxos.transport.netty.client.ServerLink;
import dev.multipaxos.transport.netty.client.Servers;
import dev.multipaxos.transport.netty.client.connect.ClientSettings;
import dev.multipaxos.transport.netty.client.connect.Dialer;
import dev.multipaxos.transport.netty.client.connect.Reachability;
import dev.multipaxos.transport.netty.client.connect.ServerConnection;
import dev.multipaxos.transport.netty.client.connect.Target;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.wire.peer.Hello;
import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects to all members in parallel and selects the first member that completes the handshake. Members that have
 * recently failed do not take part. Owned by one event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed operation closes the channel, and the close is handled.
final class NearestMemberSelector implements ServerLink.Choice {

    /**
     * How long the servers that have failed stay out of the races. Otherwise two near members that cannot serve reads
     * would win in turn, and the client would never try a farther member.
     */
    private static final long LEFT_OUT_NANOS = 10_000_000_000L;

    private final ClientSettings settings;
    private final Connector connector;
    private final IntSupplier lastMember;

    // A load balancer hides which member is behind an address, so both addresses and members are left out.
    private final Set<HostPort> leftOutAddresses = new HashSet<>();
    private final Set<Integer> leftOutMembers = new HashSet<>();
    private long leftOutNanos;
    private @Nullable HostPort selected;

    /** Creates the selector. {@code lastMember} supplies the member that was connected last, or 0. */
    NearestMemberSelector(Connector connector, IntSupplier lastMember) {
        this.settings = connector.settings();
        this.connector = connector;
        this.lastMember = lastMember;
    }

    @Override
    public void choose(Servers servers, Consumer<Target> chosen) {
        List<HostPort> candidates = servers.candidates();
        updateLeftOut(servers, candidates);
        Consumer<Target> select = target -> {
            selected = target.address();
            chosen.accept(target);
        };
        if (candidates.size() < 2) {
            select.accept(servers.target(servers.choose()));
        } else {
            List<HostPort> runners = candidates.stream()
                    .filter(server -> !isLeftOut(servers, server))
                    .toList();
            new Race(servers, runners.size(), select).start(runners);
        }
    }

    /** Leaves out the last selection if it has failed. Starts over if no candidate would remain. */
    private void updateLeftOut(Servers servers, List<HostPort> candidates) {
        long now = connector.nanoTime();
        if (now - leftOutNanos > LEFT_OUT_NANOS) {
            admitAll();
        }
        if (selected != null && !candidates.contains(selected)) {
            leftOutAddresses.add(selected);
            if (lastMember.getAsInt() != 0) {
                leftOutMembers.add(lastMember.getAsInt());
            }
            leftOutNanos = now;
        }
        if (candidates.stream().allMatch(server -> isLeftOut(servers, server))) {
            admitAll();
        }
    }

    private void admitAll() {
        leftOutAddresses.clear();
        leftOutMembers.clear();
    }

    private boolean isLeftOut(Servers servers, HostPort server) {
        return leftOutAddresses.contains(server)
                || leftOutMembers.contains(servers.target(server).member());
    }

    /** {@return the next server in round-robin order that is not left out, if there is one} */
    private HostPort nextInTurn(Servers servers) {
        HostPort next = servers.choose();
        for (int left = servers.candidates().size(); left > 1 && isLeftOut(servers, next); left--) {
            next = servers.choose();
        }
        return next;
    }

    /**
     * One race between the connections. If no member admits the client, the next server in round-robin order is
     * selected. The client then connects to that server in the usual way, and that attempt reports the error.
     */
    private final class Race {
        private final Servers servers;
        private final Consumer<Target> chosen;
        private final List<Channel> channels = new ArrayList<>();
        private int running;
        private boolean finished;

        Race(Servers servers, int runners, Consumer<Target> chosen) {
            this.servers = servers;
            this.running = runners;
            this.chosen = chosen;
        }

        void start(List<HostPort> candidates) {
            for (HostPort server : candidates) {
                connector.resolve(server, 0, (address, _) -> {
                    if (address == null) {
                        drop();
                    } else if (!finished) {
                        connect(server, address);
                    }
                });
            }
            // If only other addresses have ever responded, the client probably reaches the candidates through a relay.
            Reachability reachability = connector.reachability();
            long nanos = reachability.hasGateway() && candidates.stream().noneMatch(reachability::hasResponded)
                    ? Dialer.HEAD_START_NANOS
                    : settings.connectDeadline().toNanos();
            connector.loop().schedule(this::giveUp, nanos, TimeUnit.NANOSECONDS);
        }

        private void connect(HostPort server, InetSocketAddress address) {
            connector.connect(
                    address,
                    channel -> {
                        channels.add(channel);
                        new ServerConnection(0, channel, connector, null, new Runner(server))
                                .installOutbound(channel, settings.tlsContext());
                    },
                    cause -> drop());
        }

        private void drop() {
            running--;
            if (running == 0) {
                giveUp();
            }
        }

        private void giveUp() {
            if (!finished) {
                end(nextInTurn(servers));
            }
        }

        private void end(HostPort server) {
            finished = true;
            channels.forEach(Channel::close);
            chosen.accept(servers.target(server));
        }

        /** The listener for one candidate connection. */
        private final class Runner implements ServerConnection.Listener {
            private final HostPort server;

            Runner(HostPort server) {
                this.server = server;
            }

            @Override
            public void onAdmitted(ServerConnection connection, Hello.Member member) {
                if (leftOutMembers.contains(member.from())) {
                    connection.disconnect();
                } else if (!finished) {
                    end(server);
                }
            }

            @Override
            public void onError(String what) {}

            @Override
            public void onClosed(ServerConnection connection) {
                if (!finished) {
                    drop();
                }
            }
        }
    }
}
