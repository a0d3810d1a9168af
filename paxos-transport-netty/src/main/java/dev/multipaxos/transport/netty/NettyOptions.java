package dev.multipaxos.transport.netty;

import dev.multipaxos.Limits;
import dev.multipaxos.transport.netty.io.DescriptorLimit;
import dev.multipaxos.transport.netty.io.Frame;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The settings of a {@link NettyTransport}. Start with {@link #defaults} and change settings with the {@code with}
 * methods, which reject invalid values.
 *
 * @param handshakeDeadline the timeout for connecting; 5 s by default. The handshake has a separate timeout of the same
 *     length. If the timeout is too short, connections over slow networks never succeed. A longer timeout lets silent,
 *     unauthenticated peers hold a socket longer
 * @param pingInterval the interval at which the connecting side sends pings; 5 s by default. A connection that receives
 *     nothing for three intervals is closed, but the accepting side waits at least 15 s, because clients always
 *     ping at the default interval. Use about the same value on all nodes. With a shorter interval, a long process
 *     pause closes connections. With a longer interval, half-open connections survive longer
 * @param peerOutboundBytesMax the maximum number of bytes queued on one connection to a node; 16 MiB by default. The
 *     limit must be at least the maximum size of a frame (one message). Frames that do not fit into the queue are
 *     dropped. With a lower limit, bursts are lost and retransmitted. A higher limit uses more memory for a stalled
 *     peer
 * @param clientOutboundBytesMax the maximum number of bytes queued for one client; 8 MiB by default. The limit must be
 *     at least the maximum frame size. A client whose queue exceeds the limit is disconnected. A higher limit uses more
 *     memory for each stalled client
 * @param clientConnectionsMax the maximum number of connections that clients may open to this node. The default is
 *     three quarters of the process's limit on open files, but at most {@link Limits#SESSIONS_MAX}. A further client
 *     connects through another member, or fails with an explanation. Members and operators are admitted beyond the
 *     limit, unless it is 0. A higher limit uses more memory and sockets
 * @param reconnectMin the initial backoff before reconnecting to a node; 20 ms by default. A shorter backoff causes
 *     more connection attempts to an offline node
 * @param reconnectMax the maximum backoff; 2 s by default. The backoff doubles until it reaches this value. Each delay
 *     is chosen at random between half and all of the current backoff. With a higher maximum, it takes longer to
 *     reconnect to a node that has come back
 * @param bulkIdle the idle time after which an extra connection to a node is closed; 10 s by default. Extra connections
 *     are opened for frames over 16 KiB and for bulk data, such as snapshots. A shorter time causes more reconnects. A
 *     longer time keeps an extra socket open for each node
 * @param eventLoopThreads the number of threads that serve the connections; 1 by default. With more threads, the
 *     connections of many clients can be served on more processors, but more messages are passed between threads
 * @param sharesThread whether the node's event loop runs on the first of the threads that serve the connections; true
 *     by default. Sharing the thread avoids two thread hand-offs for each message and each response. If false, the loop
 *     has its own thread, so an application callback that blocks the loop does not block the connections
 * @param nativeEpoll whether to use Linux's native epoll where it is available, instead of Java NIO; true by default
 */
public record NettyOptions(
        Duration handshakeDeadline,
        Duration pingInterval,
        int peerOutboundBytesMax,
        int clientOutboundBytesMax,
        int clientConnectionsMax,
        Duration reconnectMin,
        Duration reconnectMax,
        Duration bulkIdle,
        int eventLoopThreads,
        boolean sharesThread,
        boolean nativeEpoll) {

    private static final Duration DURATION_MAX = Duration.ofHours(1);

    /**
     * Creates the options. Prefer {@link #defaults} and the {@code with} methods, because this constructor may gain
     * components.
     *
     * @throws IllegalArgumentException if any option is invalid; the message lists all problems
     */
    public NettyOptions {
        List<String> wrong = new ArrayList<>();
        checkDuration(wrong, "handshakeDeadline", handshakeDeadline);
        checkDuration(wrong, "pingInterval", pingInterval);
        checkDuration(wrong, "reconnectMin", reconnectMin);
        checkDuration(wrong, "reconnectMax", reconnectMax);
        checkDuration(wrong, "bulkIdle", bulkIdle);
        checkAtLeast(wrong, "peerOutboundBytesMax", peerOutboundBytesMax, Frame.HELLO_BYTES_MAX);
        checkAtLeast(wrong, "clientOutboundBytesMax", clientOutboundBytesMax, Frame.HELLO_BYTES_MAX);
        checkAtLeast(wrong, "clientConnectionsMax", clientConnectionsMax, 0);
        checkAtLeast(wrong, "eventLoopThreads", eventLoopThreads, 1);
        if (reconnectMin.compareTo(reconnectMax) > 0) {
            wrong.add("reconnectMin " + millis(reconnectMin) + " must not be longer than reconnectMax "
                    + millis(reconnectMax));
        }
        if (!wrong.isEmpty()) {
            throw new IllegalArgumentException("the transport's options: " + String.join("; ", wrong));
        }
    }

    /** {@return the default options, which suit most deployments} */
    public static NettyOptions defaults() {
        return new Draft().build();
    }

    /**
     * Changes the timeout for connecting. The handshake that follows has a separate timeout of the same length.
     *
     * @return the changed copy
     * @throws IllegalArgumentException if the value is out of range; the message gives the range
     */
    public NettyOptions withHandshakeDeadline(Duration handshakeDeadline) {
        return with(draft -> draft.handshakeDeadline = handshakeDeadline);
    }

    /**
     * Changes the interval between pings.
     *
     * @return the changed copy
     * @throws IllegalArgumentException if the value is out of range; the message gives the range
     */
    public NettyOptions withPingInterval(Duration pingInterval) {
        return with(draft -> draft.pingInterval = pingInterval);
    }

    /**
     * Changes the maximum number of bytes queued for a node.
     *
     * @param peerOutboundBytesMax the new limit, in bytes per connection
     * @return the changed copy
     * @throws IllegalArgumentException if the value is out of range; the message gives the range
     */
    public NettyOptions withPeerOutboundBytesMax(int peerOutboundBytesMax) {
        return with(draft -> draft.peerOutboundBytesMax = peerOutboundBytesMax);
    }

    /**
     * Changes the maximum number of bytes queued for a client.
     *
     * @param clientOutboundBytesMax the new limit, in bytes per client
     * @return the changed copy
     * @throws IllegalArgumentException if the value is out of range; the message gives the range
     */
    public NettyOptions withClientOutboundBytesMax(int clientOutboundBytesMax) {
        return with(draft -> draft.clientOutboundBytesMax = clientOutboundBytesMax);
    }

    /**
     * Changes the maximum number of connected clients.
     *
     * @param clientConnectionsMax the new limit, or 0 to serve no clients
     * @return the changed copy
     * @throws IllegalArgumentException if the value is out of range; the message gives the range
     */
    public NettyOptions withClientConnectionsMax(int clientConnectionsMax) {
        return with(draft -> draft.clientConnectionsMax = clientConnectionsMax);
    }

    /**
     * Changes the backoff before reconnecting to a node.
     *
     * @param reconnectMin the initial backoff
     * @param reconnectMax the maximum backoff, up to which the delay doubles
     * @return the changed copy
     * @throws IllegalArgumentException if the value is out of range; the message gives the range
     */
    public NettyOptions withReconnect(Duration reconnectMin, Duration reconnectMax) {
        return with(draft -> {
            draft.reconnectMin = reconnectMin;
            draft.reconnectMax = reconnectMax;
        });
    }

    /**
     * Changes the idle time after which the connection for bulk data is closed.
     *
     * @param bulkIdle the new idle time
     * @return the changed copy
     * @throws IllegalArgumentException if the value is out of range; the message gives the range
     */
    public NettyOptions withBulkIdle(Duration bulkIdle) {
        return with(draft -> draft.bulkIdle = bulkIdle);
    }

    /**
     * Changes the number of threads that serve the connections.
     *
     * @param eventLoopThreads the new number of threads
     * @return the changed copy
     * @throws IllegalArgumentException if the value is out of range; the message gives the range
     */
    public NettyOptions withEventLoopThreads(int eventLoopThreads) {
        return with(draft -> draft.eventLoopThreads = eventLoopThreads);
    }

    /**
     * Changes whether the node's event loop runs on the transport's first thread.
     *
     * @param sharesThread false to give the node its own thread
     * @return the changed copy
     */
    public NettyOptions withSharesThread(boolean sharesThread) {
        return with(draft -> draft.sharesThread = sharesThread);
    }

    /**
     * Changes whether to use Linux's native epoll where it is available.
     *
     * @param nativeEpoll false to use Java NIO on all platforms
     * @return the changed copy
     */
    public NettyOptions withNativeEpoll(boolean nativeEpoll) {
        return with(draft -> draft.nativeEpoll = nativeEpoll);
    }

    private NettyOptions with(Consumer<Draft> change) {
        Draft copy = new Draft();
        copy.handshakeDeadline = handshakeDeadline;
        copy.pingInterval = pingInterval;
        copy.peerOutboundBytesMax = peerOutboundBytesMax;
        copy.clientOutboundBytesMax = clientOutboundBytesMax;
        copy.clientConnectionsMax = clientConnectionsMax;
        copy.reconnectMin = reconnectMin;
        copy.reconnectMax = reconnectMax;
        copy.bulkIdle = bulkIdle;
        copy.eventLoopThreads = eventLoopThreads;
        copy.sharesThread = sharesThread;
        copy.nativeEpoll = nativeEpoll;
        change.accept(copy);
        return copy.build();
    }

    private static void checkDuration(List<String> wrong, String name, Duration value) {
        if (value.compareTo(Duration.ofMillis(1)) < 0 || value.compareTo(DURATION_MAX) > 0) {
            wrong.add(name + " " + value + " must be 1 ms to 1 h");
        }
    }

    private static void checkAtLeast(List<String> wrong, String name, int value, int min) {
        if (value < min) {
            wrong.add(name + " " + value + " must be at least " + min);
        }
    }

    private static String millis(Duration duration) {
        return duration.toMillis() + " ms";
    }

    /** Options that can be changed. They begin as the defaults. */
    private static final class Draft {
        Duration handshakeDeadline = Duration.ofSeconds(5);
        Duration pingInterval = Duration.ofSeconds(5);
        int peerOutboundBytesMax = 16 << 20;
        int clientOutboundBytesMax = 8 << 20;
        int clientConnectionsMax = Math.min(DescriptorLimit.CLIENT_SOCKETS, Limits.SESSIONS_MAX);
        Duration reconnectMin = Duration.ofMillis(20);
        Duration reconnectMax = Duration.ofSeconds(2);
        Duration bulkIdle = Duration.ofSeconds(10);
        int eventLoopThreads = 1;
        boolean sharesThread = true;
        boolean nativeEpoll = true;

        NettyOptions build() {
            return new NettyOptions(
                    handshakeDeadline,
                    pingInterval,
                    peerOutboundBytesMax,
                    clientOutboundBytesMax,
                    clientConnectionsMax,
                    reconnectMin,
                    reconnectMax,
                    bulkIdle,
                    eventLoopThreads,
                    sharesThread,
                    nativeEpoll);
        }
    }
}
