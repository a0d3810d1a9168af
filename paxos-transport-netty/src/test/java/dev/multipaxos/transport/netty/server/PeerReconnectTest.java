package dev.multipaxos.transport.netty.server;

import static dev.multipaxos.transport.netty.io.MemoryNetwork.assertIntervals;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.spi.Transport.Verdict;
import dev.multipaxos.transport.netty.ManualLoop;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.io.Frame;
import dev.multipaxos.transport.netty.io.MemoryNetwork;
import dev.multipaxos.transport.netty.io.MemorySocket;
import dev.multipaxos.transport.netty.io.Resolver;
import dev.multipaxos.transport.netty.io.WriteQueue;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.RefusalTexts;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Tests that the retry delays, write queues and connection limits of a member stay correct through hundreds of
 * reconnects.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Closing and registering cannot fail.
class PeerReconnectTest implements Transport.Receiver {

    private static final int RECONNECTS = 300;
    private static final int PEER = 2;
    private static final int QUEUE_BYTES = 64 << 10;
    private static final Bytes NODE = Bytes.utf8("node");
    private static final Bytes CLIENT = Bytes.utf8("client");
    private static final Bytes OTHER_CLUSTER = Bytes.utf8("stranger");
    private static final Bytes KILOBYTE = Bytes.wrap(new byte[1_024 - Frame.wireBytes(0)]);
    private static final NettyOptions OPTIONS = NettyOptions.defaults().withPeerOutboundBytesMax(QUEUE_BYTES);

    private final MemoryNetwork network = new MemoryNetwork();
    private final ManualLoop loop = network.loop;
    private final List<Peer> peers = new ArrayList<>();
    private int connected;
    private int exits;
    private int closedClients;

    @AfterEach
    void close() {
        peers.forEach(Peer::close);
        network.resetAll();
        network.close();
        assertThat(connected).isZero();
    }

    private Peer start(NettyOptions options) {
        var shared = new PeerLink.Shared(options, network.loops, new Resolver("unused"), this, null);
        Peer peer = new Peer(shared, PEER, MemoryNetwork.address(PEER), 16 << 10, () -> {});
        peers.add(peer);
        peer.start();
        return peer;
    }

    /** Makes the peer accept connections and respond to each handshake with the given action. */
    private void listen(Consumer<MemorySocket> onHandshake) {
        network.listeners.put(PEER, socket -> frame -> {
            if (frame.kind() != Frame.DATA) {
                onHandshake.accept(socket);
            }
        });
    }

    private static void admit(MemorySocket socket) {
        socket.deliver(Frame.HELLO, NODE, Bytes.EMPTY);
    }

    private void runUntilAttempts(int count, Duration limit) {
        network.attempts.clear();
        loop.runUntil(() -> network.attempts.size() >= count, limit);
    }

    /** Also checks that a stable connection resets the delay. */
    @Test
    void an_unreachable_peer_is_retried_at_the_longest_delay() {
        start(OPTIONS);

        runUntilAttempts(RECONNECTS, ofMinutes(15));

        assertIntervals(network.attempts, 8, ofSeconds(1), ofMillis(2_001));
        listen(PeerReconnectTest::admit);
        loop.runUntil(() -> connected == 1, ofMillis(2_001));
        loop.runFor(ofSeconds(3));
        network.resetAll();
        runUntilAttempts(1, ofMillis(21));
    }

    /**
     * A growing reconnect delay would soon exceed the election timeout, and the followers would depose a healthy
     * leader.
     */
    @Test
    void repeated_resets_of_working_connections_do_not_increase_the_delay() {
        listen(PeerReconnectTest::admit);
        start(OPTIONS);

        for (int round = 0; round < RECONNECTS; round++) {
            loop.runUntil(() -> connected == 1, ofMillis(25));
            loop.runFor(ofMillis(100));
            network.resetAll();
            loop.runUntil(() -> connected == 0, ofMillis(1));
        }

        assertThat(network.attempts).hasSize(RECONNECTS);
        assertThat(exits).isZero();
    }

    /** Connects to the peer, changes how the peer treats later connections, and resets the first connection. */
    private void loseConnectionAfter(Runnable change) {
        listen(PeerReconnectTest::admit);
        start(OPTIONS);
        loop.runUntil(() -> connected == 1, ofSeconds(1));
        change.run();
        network.resetAll();
    }

    @Test
    void a_peer_whose_port_has_closed_is_reported_as_exited_once() {
        loseConnectionAfter(network.listeners::clear);

        loop.runUntil(() -> exits == 1, ofMillis(22));
        loop.runFor(ofMinutes(1));
        assertThat(exits).isOne();
    }

    @Test
    void a_peer_is_reported_as_exited_if_its_proxy_closes_the_next_connection() {
        loseConnectionAfter(() -> listen(MemorySocket::reset));

        loop.runFor(ofMinutes(1));
        assertThat(exits).isOne();
    }

    @Test
    void a_peer_that_accepts_the_next_connection_is_not_reported_as_exited() {
        loseConnectionAfter(() -> {});

        loop.runFor(ofMinutes(1));
        assertThat(exits).isZero();
    }

    @Test
    void a_peer_that_refuses_the_next_handshake_is_not_reported_as_exited() {
        loseConnectionAfter(() -> listen(socket -> socket.deliver(Frame.REFUSED, Bytes.utf8("no"), Bytes.EMPTY)));

        loop.runFor(ofMinutes(1));
        assertThat(exits).isZero();
    }

    @Test
    void the_refusal_of_a_starting_peer_becomes_a_warning_only_if_it_lasts() {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        Logger logger = (Logger) LoggerFactory.getLogger(PeerLink.class);
        log.start();
        logger.addAppender(log);
        try {
            String reason = RefusalTexts.notJoined("starting.test:7001");
            LongSupplier warnings = () -> List.copyOf(log.list).stream()
                    .filter(line -> line.getLevel() == Level.WARN)
                    .filter(line -> line.getFormattedMessage().contains(reason))
                    .count();
            start(OPTIONS);
            loop.runFor(ofMinutes(5));
            listen(socket -> socket.deliver(Frame.REFUSED, Bytes.utf8(reason), Bytes.EMPTY));

            loop.runFor(ofSeconds(55));
            assertThat(warnings.getAsLong()).isZero();
            loop.runFor(ofMinutes(5));
            assertThat(warnings.getAsLong()).isOne();
        } finally {
            logger.detachAppender(log);
        }
    }

    @Test
    void a_peer_that_was_never_connected_is_not_reported_as_exited() {
        start(OPTIONS);

        loop.runFor(ofMinutes(1));
        assertThat(exits).isZero();
    }

    @Test
    void the_backoff_grows_to_the_largest_allowed_maximum_without_overflow() {
        start(OPTIONS.withReconnect(ofMillis(1), ofHours(1)));

        runUntilAttempts(RECONNECTS, ofHours(RECONNECTS));

        assertIntervals(network.attempts, 23, ofMinutes(30), ofMinutes(61));
    }

    @Test
    void a_peer_that_closes_each_connection_after_the_handshake_does_not_reset_the_delay() {
        listen(socket -> {
            admit(socket);
            socket.reset();
        });
        start(OPTIONS);

        runUntilAttempts(RECONNECTS, ofMinutes(15));

        assertIntervals(network.attempts, 8, ofSeconds(1), ofMillis(2_001));
    }

    @Test
    void a_peer_that_refuses_the_handshake_is_retried_at_the_longest_delay_even_if_it_connects_to_us() {
        listen(socket -> socket.deliver(Frame.REFUSED, Bytes.utf8("another cluster"), Bytes.EMPTY));
        Peer peer = start(OPTIONS);
        loop.runFor(ofMillis(10));
        loop.scheduleAtFixedRate(peer::nudge, 0, 500, TimeUnit.MILLISECONDS);

        runUntilAttempts(RECONNECTS, ofMinutes(15));

        assertIntervals(network.attempts, 0, ofSeconds(1), ofMillis(2_001));
    }

    /** The link is repeatedly told to skip its backoff, and is repeatedly stopped and started. */
    @Test
    void only_one_retry_timer_remains_after_hundreds_of_interruptions() {
        Peer peer = start(OPTIONS);
        for (int i = 0; i < RECONNECTS; i++) {
            peer.nudge();
            loop.runFor(Duration.ofNanos(i % 3 * 70_000L)); // Some nudge() calls occur while connecting.
            if (i % 5 == 0) {
                peer.end();
            }
            peer.start();
        }

        runUntilAttempts(50, ofMinutes(5));

        assertIntervals(network.attempts, 10, ofSeconds(1), ofMillis(2_001));
    }

    @Test
    void exactly_the_full_capacity_of_the_write_queue_is_available_after_every_reconnect() {
        listen(PeerReconnectTest::admit);
        WriteQueue queue = start(OPTIONS).writeQueue(0);

        for (int round = 0; round < RECONNECTS; round++) {
            loop.runUntil(() -> connected == 1, ofSeconds(3));
            assertThat(queue.queuedBytes()).isZero();
            if (round % 2 == 0) {
                network.sockets.forEach(MemorySocket::stall);
            }
            int frames = 0;
            while (queue.offer(Bytes.EMPTY, KILOBYTE) == WriteQueue.Offer.QUEUED) {
                if (++frames == 10 && round % 2 == 0) {
                    queue.flush(); // These frames wait in the socket, and later frames wait in the queue.
                }
            }
            assertThat(frames).isEqualTo(QUEUE_BYTES / 1_024);
            if (round % 3 == 0) {
                queue.flush();
            }
            network.resetAll();
            loop.runUntil(() -> connected == 0, ofSeconds(1));
            if (round % 3 == 1) {
                queue.discard();
            }
            queue.flush();
        }
    }

    @Test
    void a_failed_allocation_fails_the_connection_and_releases_no_buffer_twice() {
        MemorySocket socket = network.socket(frame -> {});
        List<Throwable> failures = new ArrayList<>();
        socket.pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
                failures.add(cause);
            }
        });
        loop.register(socket);
        WriteQueue queue = new WriteQueue(1 << 20);
        queue.connected(socket);
        Bytes large = Bytes.wrap(new byte[200 << 10]);
        queue.offer(Bytes.EMPTY, large);
        socket.config().setAllocator(new ExhaustedAllocator());

        assertThat(queue.offer(Bytes.EMPTY, large)).isEqualTo(WriteQueue.Offer.NOT_CONNECTED);
        assertThat(queue.offer(Bytes.EMPTY, large)).isEqualTo(WriteQueue.Offer.NOT_CONNECTED);
        queue.discard();

        assertThat(failures).singleElement().isInstanceOf(OutOfMemoryError.class);
        assertThat(queue.queuedBytes()).isZero();
    }

    @Test
    void a_peer_connection_without_buffer_memory_is_replaced() {
        listen(PeerReconnectTest::admit);
        start(OPTIONS);
        loop.runUntil(() -> connected == 1, ofSeconds(1));

        network.sockets.forEach(socket -> socket.config().setAllocator(new ExhaustedAllocator()));

        loop.runUntil(() -> connected == 0, ofSeconds(6)); // The next ping needs a buffer.
        loop.runUntil(() -> connected == 1, ofSeconds(1));
    }

    @Test
    void the_accepting_side_waits_for_three_default_ping_intervals_even_if_its_own_is_shorter() {
        NettyOptions options = OPTIONS.withPingInterval(ofSeconds(1));
        accept(new InboundConnections(
                        options,
                        this,
                        16 << 10,
                        new RateLimitedWarnings(OneLineLog.of(PeerReconnectTest.class)),
                        null,
                        null,
                        node -> {}))
                .deliver(Frame.HELLO, CLIENT, Bytes.EMPTY);

        loop.runFor(ofSeconds(15));
        assertThat(closedClients).isZero();
        loop.runUntil(() -> closedClients == 1, ofSeconds(6));
    }

    @Test
    void the_bulk_connection_regains_its_full_queue_capacity_after_every_reconnect_and_closes_when_idle() {
        listen(PeerReconnectTest::admit);
        Peer peer = start(OPTIONS);
        Bytes part = Bytes.wrap(new byte[(128 << 10) - Frame.wireBytes(0)]);
        loop.runFor(ofSeconds(1));
        long timers = loop.pendingTasks();

        for (int round = 0; round < RECONNECTS; round++) {
            peer.sendBulk(Bytes.EMPTY, Bytes.EMPTY);
            loop.runFor(ofSeconds(3));
            network.sockets.forEach(MemorySocket::stall);
            int parts = 0;
            while (parts < 100 && peer.sendBulk(Bytes.EMPTY, part)) {
                parts++;
            }
            assertThat(parts).isEqualTo(8);
            network.resetAll();
            loop.runFor(ofMillis(1));
        }

        loop.runFor(ofSeconds(30));
        assertThat(network.sockets).hasSize(1);
        assertThat(loop.pendingTasks()).isLessThanOrEqualTo(timers + 1); // A ping may be in flight.
    }

    @Test
    void inbound_connection_limits_stay_exact_after_hundreds_of_connections_have_closed() {
        NettyOptions options = OPTIONS.withClientConnectionsMax(3);
        InboundConnections inboundConnections = new InboundConnections(
                options,
                this,
                16 << 10,
                new RateLimitedWarnings(OneLineLog.of(PeerReconnectTest.class)),
                null,
                null,
                node -> {});

        for (int round = 0; round < RECONNECTS; round++) {
            accept(inboundConnections); // This connection never sends a handshake.
            for (Bytes hello : List.of(NODE, NODE, OTHER_CLUSTER, CLIENT, CLIENT, CLIENT, CLIENT)) {
                accept(inboundConnections).deliver(Frame.HELLO, hello, Bytes.EMPTY);
            }
            loop.runFor(ofSeconds(6));
            assertThat(network.sockets).as("one node and three clients").hasSize(4);
            if (round % 2 == 0) {
                network.resetAll();
            }
            loop.runFor(ofSeconds(20)); // Silent connections time out.
            assertThat(closedClients).isEqualTo(3 * (round + 1));
        }

        for (int i = 0; i < 1_100; i++) {
            accept(inboundConnections);
        }
        assertThat(network.sockets).as("connections that wait for a handshake").hasSize(1_024);
    }

    private MemorySocket accept(InboundConnections inboundConnections) {
        MemorySocket socket = network.socket(frame -> {});
        socket.pipeline().addLast(inboundConnections);
        loop.register(socket);
        return socket;
    }

    @Override
    public Bytes hello(int node) {
        return NODE;
    }

    @Override
    public Verdict onHello(int dialled, String remote, Bytes hello) {
        if (hello.equals(OTHER_CLUSTER)) {
            return Verdict.refused("another cluster");
        }
        return hello.equals(NODE) ? Verdict.peer(PEER) : Verdict.client();
    }

    @Override
    public void onPeerConnected(int node) {
        assertThat(++connected).isOne();
    }

    @Override
    public void onPeerDisconnected(int node) {
        connected--;
    }

    @Override
    public void onPeerExited(int node) {
        exits++;
    }

    @Override
    public void onOutOfMemory(OutOfMemoryError error) {
        throw new AssertionError("this would stop the member", error);
    }

    @Override
    public void onClientClosed(long connection) {
        closedClients++;
    }

    @Override
    public void onPeer(int node, Bytes frame) {}

    @Override
    public void onBulk(int node, Bytes frame) {}

    @Override
    public void onClient(long connection, Bytes frame) {}

    @Override
    public void onBurstEnd() {}

    private static final class ExhaustedAllocator extends AbstractByteBufAllocator {
        @Override
        protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
            throw new OutOfMemoryError("no buffer memory");
        }

        @Override
        protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
            throw new OutOfMemoryError("no buffer memory");
        }

        @Override
        public boolean isDirectBufferPooled() {
            return false;
        }
    }
}
