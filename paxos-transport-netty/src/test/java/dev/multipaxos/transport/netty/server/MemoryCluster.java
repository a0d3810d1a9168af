package dev.multipaxos.transport.netty.server;

import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.io.MemorySocket;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Three {@link MemoryMember}s and the TCP connections between them. Time advances only while the test waits. */
final class MemoryCluster implements AutoCloseable {

    private static final Duration STEP = Duration.ofMillis(5);
    private static final int PACKET_BYTES = 1_460;
    private static final long LINK_QUEUE_NANOS = 250_000_000;

    final List<MemoryMember> members = new ArrayList<>();

    /** Every connection that was ever opened. */
    final List<Wire> wires = new ArrayList<>();

    /** The rate of each direction between two members, which their connections share. */
    long bytesPerSecond = Long.MAX_VALUE;

    private final long delayNanos;
    private final long[][] drainedNanos = new long[4][4]; // when each link's queue will be empty
    private final List<Direction> directions = new ArrayList<>();
    private long nowNanos;

    /** Starts the members, and waits until all of them know a leader. */
    MemoryCluster(Timing timing, Duration roundTrip) throws Exception {
        delayNanos = roundTrip.toNanos() / 2;
        for (int id = 1; id <= 3; id++) {
            members.add(new MemoryMember(id, timing));
        }
        for (MemoryMember from : members) {
            for (MemoryMember to : members) {
                from.network.listeners.put(to.id, socket -> {
                    Wire wire = new Wire(from.id, to.id);
                    MemorySocket accepted = to.accept();
                    wires.add(wire);
                    directions.add(new Direction(wire, from, socket, to, accepted));
                    directions.add(new Direction(wire, to, accepted, from, socket));
                    return frame -> {};
                });
            }
        }
        await(
                "a leader",
                Duration.ofMinutes(1),
                () -> members.stream().allMatch(member -> member.node.replica().leader() != 0));
    }

    MemoryMember leader() {
        return members.stream()
                .filter(member -> member.node.replica().isLeader())
                .findFirst()
                .orElseThrow();
    }

    MemoryMember follower() {
        return members.get(leader().id % 3);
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
        for (MemoryMember member : members) {
            member.step(STEP);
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
        members.forEach(member -> member.network.listeners.clear());
        members.forEach(MemoryMember::close);
    }

    /** A connection that one member has opened to another. */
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
        private final MemoryMember from;
        private final MemoryMember to;
        private final MemorySocket source;
        private final MemorySocket target;
        private final ArrayDeque<Bytes> unsent = new ArrayDeque<>();
        private final ArrayDeque<Packet> inTransit = new ArrayDeque<>();

        Direction(Wire wire, MemoryMember from, MemorySocket source, MemoryMember to, MemorySocket target) {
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
            drainedNanos[from.id][to.id] = startNanos + content.length() * 1_000_000_000L / bytesPerSecond;
            inTransit.add(new Packet(content, drainedNanos[from.id][to.id] + delayNanos));
            return true;
        }

        void deliver() {
            if (wire.isSilent || to.isPaused || !target.isRegistered()) {
                return;
            }
            while (!inTransit.isEmpty() && inTransit.element().arrivalNanos <= nowNanos) {
                target.receive(inTransit.remove().content);
            }
            if (!source.isOpen() && unsent.isEmpty() && inTransit.isEmpty()) {
                target.reset();
            }
        }
    }
}
