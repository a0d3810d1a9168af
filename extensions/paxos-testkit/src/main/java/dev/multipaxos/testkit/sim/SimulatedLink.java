package dev.multipaxos.testkit.sim;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * One direction of the path between two machines, with a rate, a delay and a bounded queue. Like the real transport, it
 * has three ordered connections. They take turns at filling the link's queue, so they share the rate fairly, and a busy
 * connection delays the others by at most the length of that queue. Times are in microseconds.
 */
final class SimulatedLink {

    /** The connections that share a link. */
    enum Lane {
        /** Carries frames of up to 16 KiB. */
        SHORT(16 << 20),
        /** Carries longer frames. */
        LONG(16 << 20),
        /** Carries bulk data, such as snapshots. */
        BULK(4 << 20);

        private static final int SHORT_BYTES_MAX = 16 << 10;

        private final int queuedBytesMax;

        Lane(int queuedBytesMax) {
            this.queuedBytesMax = queuedBytesMax;
        }

        /** {@return the connection for a frame that is not bulk data} */
        static Lane of(int frameBytes) {
            return frameBytes <= SHORT_BYTES_MAX ? SHORT : LONG;
        }
    }

    static final long UNLIMITED = Long.MAX_VALUE;

    private static final int FRAMING_BYTES = 9;
    private static final int PACKET_BYTES = 1_460;

    private record Frame(int bytes, LongConsumer arrivesAt) {}

    private static final class Connection {
        final ArrayDeque<Frame> frames = new ArrayDeque<>();
        long queuedBytes; // This includes the frames that are reserved but not yet sent.
        int headBytesSent;
        boolean isSilent;
    }

    private final SimulatedCluster<?> simulation;
    private static final List<Lane> LANES = List.of(Lane.values());

    private final List<Connection> connections = new ArrayList<>(); // by lane
    private long bytesPerSecond = UNLIMITED;
    private long delayMicros;
    private long queueMicros;
    private double drainedAt; // the time at which the link's queue will be empty
    private long lastArrival;
    private long carriedBytes;
    private int turn;
    private boolean isPlanned;

    SimulatedLink(SimulatedCluster<?> simulation) {
        this.simulation = simulation;
        while (connections.size() < LANES.size()) {
            connections.add(new Connection());
        }
    }

    /** Sets the rate, and the length of the link's queue as the time that a full queue takes to drain. */
    void limit(long bytesPerSecond, long queueMicros) {
        this.bytesPerSecond = bytesPerSecond;
        this.queueMicros = queueMicros;
    }

    void delay(long micros) {
        delayMicros = micros;
    }

    long delayMicros() {
        return delayMicros;
    }

    /** {@return the bytes that have entered the link so far, including framing} */
    long carriedBytes() {
        return carriedBytes;
    }

    /** Makes a connection accept frames without delivering them, until it is replaced. */
    void silence(Lane lane) {
        connection(lane).isSilent = true;
    }

    /** {@return whether frames wait on a silent connection} */
    boolean isStuck(Lane lane) {
        return connection(lane).isSilent && !connection(lane).frames.isEmpty();
    }

    /** Replaces one connection. Its frames that have not entered the link are lost. */
    void reconnect(Lane lane) {
        connections.set(LANES.indexOf(lane), new Connection());
    }

    /** Replaces all connections. The frames that have not entered the link are lost. */
    void reconnect() {
        connections.replaceAll(old -> new Connection());
    }

    /** Reserves room for a frame. Returns false if the connection's queue is full. */
    boolean reserve(Lane lane, int frameBytes) {
        Connection connection = connection(lane);
        if (connection.queuedBytes > 0 && connection.queuedBytes + frameBytes > lane.queuedBytesMax) {
            return false;
        }
        connection.queuedBytes += frameBytes;
        return true;
    }

    /** Releases the reservation of a frame that has left its connection's queue, or that will not be sent. */
    void release(Lane lane, int frameBytes) {
        release(connection(lane), frameBytes);
    }

    private static void release(Connection connection, int frameBytes) {
        // A frame may have been reserved on a connection that was since replaced.
        connection.queuedBytes = Math.max(0, connection.queuedBytes - frameBytes);
    }

    /** Sends a reserved frame. When its last byte enters the link, {@code arrivesAt} receives the time of arrival. */
    void send(Lane lane, int frameBytes, LongConsumer arrivesAt) {
        connection(lane).frames.add(new Frame(frameBytes, arrivesAt));
        if (!isPlanned) {
            fill();
        }
    }

    private Connection connection(Lane lane) {
        return connections.get(LANES.indexOf(lane));
    }

    /** Moves bytes from the connections into the link's queue, until the queue is full or nothing waits. */
    private void fill() {
        isPlanned = false;
        drainedAt = Math.max(drainedAt, (double) simulation.now());
        for (int idle = 0; idle < connections.size(); turn = (turn + 1) % connections.size()) {
            Connection connection = connections.get(turn);
            if (connection.isSilent || connection.frames.isEmpty()) {
                idle++;
                continue;
            }
            long roomAt = (long) drainedAt - queueMicros;
            if (roomAt > simulation.now()) {
                isPlanned = true;
                simulation.after(roomAt - simulation.now(), this::fill);
                return;
            }
            idle = 0;
            takeTurn(connection);
        }
    }

    /** Takes one packet from a connection, or the bytes of one millisecond if the link is fast. */
    private void takeTurn(Connection connection) {
        long left = Math.max(PACKET_BYTES, bytesPerSecond / 1_000);
        while (left > 0 && !connection.frames.isEmpty()) {
            Frame frame = connection.frames.element();
            int taken = (int) Math.min(left, frame.bytes + FRAMING_BYTES - connection.headBytesSent);
            left -= taken;
            carriedBytes += taken;
            connection.headBytesSent += taken;
            drainedAt += taken * 1e6 / (double) bytesPerSecond;
            if (connection.headBytesSent == frame.bytes + FRAMING_BYTES) {
                connection.frames.remove();
                connection.headBytesSent = 0;
                release(connection, frame.bytes);
                lastArrival = Math.max(lastArrival, (long) drainedAt + delayMicros);
                frame.arrivesAt.accept(lastArrival);
            }
        }
    }
}
