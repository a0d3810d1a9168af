package dev.multipaxos.transport.netty.server;

import dev.multipaxos.Limits;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.host.HostRuntime;
import dev.multipaxos.transport.netty.ManualClient;
import dev.multipaxos.transport.netty.io.MemorySocket;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;

/** Servers, their clients, and the TCP connections between them. Time advances only while the test waits. */
final class MemoryCluster<S extends MemoryServer> implements AutoCloseable {

    /** The members of a cluster. A {@code witness} of 0 stands for none. */
    record Setup(int size, int witness, Timing timing, Limits limits, Retention retention) {
        Setup(int size, int witness, Timing timing) {
            this(size, witness, timing, Limits.defaults(), Retention.defaults());
        }
    }

    private static final int SIZE_MAX = 5;
    private static final Duration STEP = Duration.ofMillis(5);
    private static final Duration START = Duration.ofMinutes(1);
    private static final int PACKET_BYTES = 1_460;
    private static final long LINK_QUEUE_NANOS = 250_000_000;
    private static final long RETRANSMIT_NANOS_MIN = 200_000_000;

    final List<S> members;

    /** Every connection that was ever opened. */
    final List<Wire> wires = new ArrayList<>();

    /** The rate of each direction between two members, which their connections share. */
    long bytesPerSecond = Long.MAX_VALUE;

    /** Whether the network drops all packets, by the ids of their source and target. */
    final boolean[][] isCut = new boolean[SIZE_MAX + 1][SIZE_MAX + 1];

    /** Decides which packets are lost. */
    Random random = new Random(1);

    private final List<MemoryProcess> processes = new ArrayList<>();
    private final List<ManualClient> clients = new ArrayList<>();
    private final long delayNanos;
    private final long[][] drainedNanos = new long[SIZE_MAX + 1][SIZE_MAX + 1]; // when each link's queue will be empty
    private final List<Direction> directions = new ArrayList<>();
    private long nowNanos;

    private MemoryCluster(List<S> members, Duration roundTrip) {
        this.members = members;
        this.delayNanos = roundTrip.toNanos() / 2;
        members.forEach(this::attach);
    }

    /** Starts three nodes that keep little of their log, and waits until all of them know a leader. */
    static MemoryCluster<MemoryMember> ofNodes(Timing timing, Duration roundTrip) throws Exception {
        Limits limits = Limits.defaults().withAlpha(16).withRing(64);
        Retention retention =
                Retention.defaults().withUnverifiedSnapshotLogBytes(0).withKeepBytes(0);
        return ofNodes(new Setup(3, 0, timing, limits, retention), roundTrip);
    }

    private static MemoryCluster<MemoryMember> ofNodes(Setup setup, Duration roundTrip) throws Exception {
        List<MemoryMember> nodes = new ArrayList<>();
        for (int id = 1; id <= setup.size(); id++) {
            nodes.add(new MemoryMember(id, setup));
        }
        MemoryCluster<MemoryMember> cluster = new MemoryCluster<>(nodes, roundTrip);
        cluster.awaitLeader();
        return cluster;
    }

    /** Starts nodes, or hosts with one group, on a fast network, and waits until all of them know a leader. */
    static MemoryCluster<?> start(boolean hasHosts, Setup setup) throws Exception {
        return start(hasHosts, setup, Duration.ZERO);
    }

    static MemoryCluster<?> start(boolean hasHosts, Setup setup, Duration roundTrip) throws Exception {
        if (!hasHosts) {
            return ofNodes(setup, roundTrip);
        }
        List<MemoryHost> hosts = new ArrayList<>();
        for (int id = 1; id <= setup.size(); id++) {
            hosts.add(new MemoryHost(id, setup));
        }
        MemoryCluster<MemoryHost> cluster = new MemoryCluster<>(hosts, roundTrip);
        HostRuntime first = hosts.get(0).runtime;
        cluster.await("the catalog", START, () -> first.catalog().hosts().size() == hosts.size());
        cluster.await(
                "the group", START, first.calls().create(MemoryHost.TYPE, MemoryHost.GROUP, hosts.size())::isDone);
        cluster.awaitLeader();
        return cluster;
    }

    private void awaitLeader() throws Exception {
        await(
                "a leader",
                START,
                () -> members.stream()
                        .filter(member -> !member.isWitness)
                        .allMatch(member ->
                                member.openGroup() != null && member.replica().leader() != 0));
    }

    /** Runs a client from now on, and closes it with the cluster. */
    void attach(ManualClient client) {
        clients.add(client);
        attach(new MemoryProcess(MemoryProcess.CLIENT, client.network));
    }

    private void attach(MemoryProcess from) {
        processes.add(from);
        from.network.dropsPacketsOf = port -> isCut[from.id][port] || isCut[port][from.id];
        for (S to : members) {
            from.network.listeners.put(to.id, socket -> {
                if (to.isKilled) {
                    return null;
                }
                Wire wire = new Wire(from.id, to.id);
                MemorySocket accepted = to.accept();
                wires.add(wire);
                directions.add(new Direction(wire, from, socket, to, accepted));
                directions.add(new Direction(wire, to, accepted, from, socket));
                return frame -> {};
            });
        }
    }

    /** Sets whether the network drops all packets between a member and the other members. */
    void setCutOff(MemoryServer member, boolean isCutOff) {
        for (S other : members) {
            isCut[member.id][other.id] = isCutOff;
            isCut[other.id][member.id] = isCutOff;
        }
    }

    /** {@return whether a member and the other members have all their ordinary connections} */
    boolean isConnected(MemoryServer member) {
        return members.stream()
                .allMatch(other -> other.id == member.id || (other.reaches(member.id) && member.reaches(other.id)));
    }

    S leader() {
        return members.stream()
                .filter(member -> !member.isWitness
                        && !member.isKilled
                        && member.replica().isLeader())
                .findFirst()
                .orElseThrow();
    }

    /** {@return the members that could lead instead of the leader} */
    List<S> followers() {
        return members.stream()
                .filter(member -> member.id != leader().id && !member.isWitness)
                .toList();
    }

    S follower() {
        return members.get(leader().id % members.size());
    }

    void runFor(Duration time) throws Exception {
        for (long left = time.dividedBy(STEP); left > 0; left--) {
            step();
        }
    }

    void await(String what, Duration limit, BooleanSupplier condition) throws Exception {
        for (long left = limit.dividedBy(STEP); !condition.getAsBoolean(); left--) {
            if (left == 0) {
                throw new AssertionError("waited " + limit + " for " + what);
            }
            step();
        }
    }

    private void step() throws Exception {
        for (MemoryProcess process : processes) {
            process.step(STEP);
        }
        nowNanos += STEP.toNanos();
        // The connections take turns: one that has sent a packet moves to the end of the list.
        int next = 0;
        while (next < directions.size()) {
            if (directions.get(next).sendPacket()) {
                directions.add(directions.remove(next));
            } else {
                next++;
            }
        }
        directions.forEach(Direction::deliver);
    }

    @Override
    public void close() {
        processes.forEach(process -> process.network.listeners.clear());
        clients.forEach(ManualClient::close);
        members.forEach(MemoryServer::close);
    }

    /** A connection that a process has opened to a member. */
    static final class Wire {
        final int from;
        final int to;
        byte hello; // the kind of the first frame
        long carriedBytes;
        boolean isSilent; // whether the network drops all packets, including those that close the connection

        Wire(int from, int to) {
            this.from = from;
            this.to = to;
        }
    }

    private record Packet(Bytes content, long arrivalNanos) {}

    /** One direction of a connection. */
    private final class Direction {
        private final Wire wire;
        private final MemoryProcess from;
        private final MemoryProcess to;
        private final MemorySocket source;
        private final MemorySocket target;
        private final ArrayDeque<Bytes> unsent = new ArrayDeque<>();
        private final ArrayDeque<Packet> inTransit = new ArrayDeque<>();
        private int segmentPackets; // the first packets in transit, which arrive or are lost together
        private int losses; // how often they were lost
        private long retransmitNanos;

        Direction(Wire wire, MemoryProcess from, MemorySocket source, MemoryProcess to, MemorySocket target) {
            this.wire = wire;
            this.from = from;
            this.to = to;
            this.source = source;
            this.target = target;
            source.pipeTo(this::onWritten);
        }

        private void onWritten(byte[] data) {
            if (wire.carriedBytes == 0 && unsent.isEmpty()) {
                wire.hello = data[2 * Integer.BYTES];
            }
            for (int at = 0; at < data.length; at += PACKET_BYTES) {
                unsent.add(Bytes.wrap(Arrays.copyOfRange(data, at, Math.min(data.length, at + PACKET_BYTES))));
            }
        }

        /** {@return whether a packet has entered the link's queue} */
        boolean sendPacket() {
            long startNanos = Math.max(nowNanos, drainedNanos[from.id][to.id]);
            if (unsent.isEmpty() || startNanos - nowNanos > LINK_QUEUE_NANOS) {
                return false;
            }
            Bytes content = unsent.remove();
            wire.carriedBytes += content.length();
            drainedNanos[from.id][to.id] =
                    startNanos + content.length() * 1_000_000_000L / Math.min(bytesPerSecond, to.inboundBytesPerSecond);
            inTransit.add(new Packet(content, drainedNanos[from.id][to.id] + delayNanos));
            return true;
        }

        /** {@return whether the next packet is lost} As in TCP, it holds up the later ones, and the wait doubles. */
        private boolean awaitsRetransmission() {
            if (nowNanos < retransmitNanos) {
                return true;
            } else if (segmentPackets > 0 && losses == 0) {
                segmentPackets--;
                return false;
            } else if (segmentPackets == 0) {
                segmentPackets = (int) inTransit.stream()
                        .takeWhile(packet -> packet.arrivalNanos <= nowNanos)
                        .count();
            }
            if (random.nextDouble() < Math.max(from.outboundLoss, to.inboundLoss)) {
                retransmitNanos = nowNanos + ((RETRANSMIT_NANOS_MIN + 2 * delayNanos) << losses++);
                return true;
            }
            losses = 0;
            segmentPackets--;
            return false;
        }

        void deliver() {
            if (wire.isSilent || isCut[from.id][to.id] || to.isPaused || !target.isRegistered()) {
                return;
            }
            while (!inTransit.isEmpty() && inTransit.element().arrivalNanos <= nowNanos && !awaitsRetransmission()) {
                target.receive(inTransit.remove().content);
            }
            if (!source.isOpen() && unsent.isEmpty() && inTransit.isEmpty()) {
                target.reset();
            }
        }
    }
}
