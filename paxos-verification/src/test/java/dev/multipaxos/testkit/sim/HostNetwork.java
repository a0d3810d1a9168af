package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.HostHeartbeat;
import dev.multipaxos.wire.peer.PeerCodec;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The network between simulated hosts. Each host connects to the others and sends over its own outbound connections.
 */
final class HostNetwork {

    private static final long LATENCY_NANOS = 200_000;

    private record Direction(int from, int to) {}

    /** Decides which frames are delivered. */
    interface Filter {
        boolean passes(int from, int to, Bytes frame);
    }

    /** The fraction of frames that are lost. */
    double loss;

    /** The fraction of frames that are delayed, and may therefore be reordered. */
    double lateness;

    /** The filter that is applied to each frame when the frame is sent. Bulk frames are not filtered. */
    Filter filter = (from, to, frame) -> true;

    private final SteppedHosts world;
    private final Map<Integer, End> ends = new TreeMap<>();
    private final Set<Direction> cuts = new HashSet<>();

    HostNetwork(SteppedHosts world) {
        this.world = world;
    }

    /** {@return whether a frame is neither a host heartbeat nor a frame of the catalog} */
    static boolean isOfGroup(Bytes frame) {
        try {
            return !HostHeartbeat.isIn(frame) && PeerCodec.address(frame).group() != BootstrapConfig.CATALOG;
        } catch (WireException e) {
            throw new AssertionError(e);
        }
    }

    /** Silently drops all frames in one direction. */
    void cut(int from, int to) {
        cuts.add(new Direction(from, to));
    }

    void uncut(int from, int to) {
        cuts.remove(new Direction(from, to));
    }

    void isolate(int host) {
        for (SteppedHost other : world.all()) {
            cut(host, other.id);
            cut(other.id, host);
        }
    }

    void rejoin(int host) {
        cuts.removeIf(direction -> direction.from() == host || direction.to() == host);
    }

    void heal() {
        cuts.clear();
        filter = (from, to, frame) -> true;
        loss = 0;
        lateness = 0;
    }

    /** Closes all connections to a host and notifies the other hosts. */
    void closeConnectionsTo(int host) {
        for (End end : ends.values()) {
            if (end.links.remove(host) != null) {
                end.receiver().onPeerDisconnected(host);
            }
        }
    }

    /** The transport that a host uses from one start until its next crash or shutdown. */
    final class End implements Transport {
        private final int id;
        private final Set<Integer> wanted = new TreeSet<>();
        private final Map<Integer, End> links = new TreeMap<>();
        private final List<Runnable> unflushed = new ArrayList<>();
        private @Nullable Receiver receiver;

        End(int id) {
            this.id = id;
        }

        private Receiver receiver() {
            return requireNonNull(receiver);
        }

        void connectToPeers() {
            for (int peer : wanted) {
                End other = ends.get(peer);
                if (other != null
                        && !links.containsKey(peer)
                        && !cuts.contains(new Direction(id, peer))
                        && !cuts.contains(new Direction(peer, id))) {
                    handshake(other);
                }
            }
        }

        private void handshake(End other) {
            Verdict theirs =
                    other.receiver().onHello(0, "host " + id, receiver().hello(other.id));
            Bytes answer = theirs.refusal() != null
                    ? theirs.answer()
                    : other.receiver().hello(id);
            if (answer.length() > 0
                    && receiver().onHello(other.id, "host " + other.id, answer).refusal() == null
                    && theirs.refusal() == null) {
                links.put(other.id, other);
                receiver().onPeerConnected(other.id);
            }
        }

        @Override
        public int start(String bind, int frameBytesMax, Receiver target) {
            receiver = target;
            closeConnectionsTo(id);
            ends.put(id, this);
            return 1;
        }

        @Override
        public void connect(int peer, String address) {
            wanted.add(peer);
        }

        @Override
        public void disconnect(int peer) {
            wanted.remove(peer);
            links.remove(peer);
        }

        @Override
        public boolean send(int peer, Bytes head, Bytes body) {
            End other = links.get(peer);
            Bytes frame = SimulatedTransport.frame(head, body);
            return other != null
                    && (!filter.passes(id, peer, frame)
                            || unflushed.add(() -> carry(other, frame, to -> to.onPeer(id, frame))));
        }

        @Override
        public boolean sendBulk(int peer, Bytes head, Bytes body) {
            End other = links.get(peer);
            if (other != null) {
                Bytes frame = SimulatedTransport.frame(head, body);
                carry(other, frame, to -> to.onBulk(id, frame));
            }
            return other != null;
        }

        private void carry(End other, Bytes frame, Consumer<Receiver> arrival) {
            world.witness.sent(frame);
            SplittableRandom random = world.random;
            if (cuts.contains(new Direction(id, other.id)) || random.nextDouble() < loss) {
                return;
            }
            long late = random.nextDouble() < lateness ? random.nextLong(LATENCY_NANOS << random.nextInt(13)) : 0;
            world.later(LATENCY_NANOS + late, () -> {
                if (other.equals(ends.get(other.id))) {
                    arrival.accept(other.receiver());
                    other.receiver().onBurstEnd();
                    world.host(other.id).wakeLoop();
                }
            });
        }

        @Override
        public boolean sendToClient(long connection, Bytes head, Bytes body) {
            return false;
        }

        @Override
        public void closeClient(long connection) {}

        @Override
        public void flush() {
            unflushed.forEach(Runnable::run);
            unflushed.clear();
        }

        @Override
        public void close() {
            ends.remove(id, this);
        }
    }
}
