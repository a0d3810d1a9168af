package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.io.Frame;
import dev.multipaxos.transport.netty.io.RawSocket;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests transports in one process that are connected over the loopback interface. */
@Timeout(60)
@Tag("long")
class NettyTransportTest extends LeakChecked {

    private static final int FRAME_MAX = 4 << 20;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void three_nodes_exchange_frames_in_order(boolean epoll) throws IOException {
        NettyOptions options = NettyOptions.defaults().withNativeEpoll(epoll);
        try (FakeNode one = FakeNode.started(1, options, FRAME_MAX);
                FakeNode two = FakeNode.started(2, options, FRAME_MAX);
                FakeNode three = FakeNode.started(3, options, FRAME_MAX)) {
            List<FakeNode> nodes = List.of(one, two, three);
            for (FakeNode from : nodes) {
                for (FakeNode to : nodes) {
                    if (from != to) {
                        from.connectTo(to);
                    }
                }
            }
            for (int i = 0; i < 100; i++) {
                for (FakeNode from : nodes) {
                    for (FakeNode to : nodes) {
                        if (from != to) {
                            assertThat(from.transport.send(to.id, Bytes.utf8("frame "), Bytes.utf8("" + i)))
                                    .isTrue();
                        }
                    }
                    from.transport.flush();
                }
            }
            List<String> expected =
                    IntStream.range(0, 100).mapToObj(i -> "frame " + i).toList();
            for (FakeNode to : nodes) {
                to.await("200 frames", () -> to.frames == 200);
                for (FakeNode from : nodes) {
                    if (from != to) {
                        assertThat(to.texts("peer", from.id)).isEqualTo(expected);
                    }
                }
            }
        }
    }

    @Test
    void the_largest_frame_arrives_unchanged_and_sending_a_larger_one_throws() throws IOException {
        try (FakeNode one = FakeNode.started(1);
                FakeNode two = FakeNode.started(2)) {
            one.connectTo(two);
            byte[] large = new byte[FRAME_MAX - 10];
            new Random(1).nextBytes(large);
            Bytes head = Bytes.utf8("0123456789");

            assertThat(one.transport.send(2, head, Bytes.wrap(large))).isTrue();
            one.transport.flush();

            two.await("the frame", () -> two.frames == 1);
            Bytes arrived;
            // Another event might still be added: the handshake of the separate connection for large frames.
            synchronized (two) {
                arrived = two.events.stream()
                        .filter(event -> event.what().equals("peer"))
                        .findFirst()
                        .orElseThrow()
                        .frame();
            }
            assertThat(arrived.slice(0, 10)).isEqualTo(head);
            assertThat(arrived.slice(10, large.length)).isEqualTo(Bytes.wrap(large));
            assertThatThrownBy(() -> one.transport.send(2, Bytes.utf8("01234567890"), Bytes.wrap(large)))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("a frame of 4194305 bytes is larger than the limit of 4194304");
        }
    }

    @Test
    void many_small_frames_are_delivered_in_batches() throws IOException {
        try (FakeNode one = FakeNode.started(1);
                FakeNode two = FakeNode.started(2)) {
            one.connectTo(two);
            two.keepFrames = false;
            Bytes body = Bytes.utf8("sixteen bytes ..");
            for (int i = 0; i < 1_000; i++) {
                for (int j = 0; j < 100; j++) {
                    assertThat(one.transport.send(2, Bytes.EMPTY, body)).isTrue();
                }
                one.transport.flush();
            }
            two.await("all frames", () -> two.frames == 100_000);
            assertThat(two.bursts).isPositive().isLessThan(50_000);
        }
    }

    @Test
    void the_bulk_connection_is_opened_on_demand_and_closed_when_idle() throws IOException {
        NettyOptions options = NettyOptions.defaults().withBulkIdle(Duration.ofMillis(50));
        try (FakeNode one = FakeNode.started(1, options, FRAME_MAX);
                FakeNode two = FakeNode.started(2, options, FRAME_MAX)) {
            one.connectTo(two);
            assertThat(two.count("inboundHello", 1)).isEqualTo(1);
            for (int time = 1; time <= 3; time++) {
                Bytes text = Bytes.utf8("bulk " + time);
                two.await("bulk", () -> {
                    one.transport.sendBulk(2, text, Bytes.EMPTY);
                    return two.texts("bulk", 1).contains(text.toUtf8());
                });
                assertThat(two.count("inboundHello", 1)).isGreaterThan(time);
                long greeted = two.count("inboundHello", 1);
                do {
                    idle(100);
                    // Sending on a closed connection reopens it.
                } while (one.transport.sendBulk(2, Bytes.utf8("is it closed?"), Bytes.EMPTY));
                two.await("another handshake", () -> {
                    // Keep sending, because the attempt to reopen is abandoned after the idle time.
                    one.transport.sendBulk(2, Bytes.utf8("is it open?"), Bytes.EMPTY);
                    return two.count("inboundHello", 1) > greeted;
                });
            }
            assertThat(one.count("connected", 2)).isEqualTo(1);
            assertThat(one.count("disconnected", 2)).isZero();
            assertThat(one.send(2, "as ever")).isTrue();
            two.await("a frame", () -> two.texts("peer", 1).contains("as ever"));
        }
    }

    /** Completes the handshake with a node that has connected. */
    private static RawSocket admit(Socket dialled, byte hello) throws IOException {
        RawSocket raw = new RawSocket(dialled);
        assertThat(raw.readFrame().kind()).isEqualTo(hello);
        raw.send(RawSocket.frame(Frame.HELLO, "5"));
        return raw;
    }

    private static void readUpTo(RawSocket raw, String text) throws IOException {
        Frame next = raw.readFrame();
        while (next.kind() != Frame.DATA || !next.body().equals(Bytes.utf8(text))) {
            next = raw.readFrame();
        }
    }

    @Test
    void a_small_frame_is_not_blocked_by_unread_large_frames() throws IOException {
        NettyOptions options = NettyOptions.defaults().withPeerOutboundBytesMax(5 << 20);
        Bytes value = Bytes.wrap(new byte[100_000]);
        try (ServerSocket port = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                FakeNode one = FakeNode.started(1, options, FRAME_MAX)) {
            port.setSoTimeout(20);
            one.transport.connect(5, "127.0.0.1:" + port.getLocalPort());
            try (RawSocket ordinary = admit(accept(port, () -> {}), Frame.HELLO)) {
                ordinary.send(RawSocket.frame(Frame.PONG, Character.toString(Frame.LONG_HELLO)));
                one.await("the connection", () -> one.happened("connected", 5));
                Runnable sendsValue = () -> {
                    one.transport.send(5, Bytes.EMPTY, value);
                    one.transport.flush();
                };
                Socket side = accept(port, sendsValue);
                try (RawSocket unread = admit(side, Frame.LONG_HELLO)) {
                    one.await("a value on the connection for large frames", () -> {
                        sendsValue.run();
                        return available(side) > 0;
                    });
                    while (one.transport.send(5, Bytes.EMPTY, value)) { // The loop ends because the queue is bounded.
                        one.transport.flush();
                    }
                    assertThat(one.send(5, "alive")).isTrue();
                    readUpTo(ordinary, "alive");
                    assertThat(unread.readFrame().body()).isEqualTo(value);
                }
            }
        }
    }

    /** Repeats an action until a connection arrives, and returns that connection. */
    private static Socket accept(ServerSocket port, Runnable meanwhile) throws IOException {
        while (true) {
            meanwhile.run();
            try {
                return port.accept();
            } catch (SocketTimeoutException nobody) {
                // Retry. The test's timeout limits the wait.
            }
        }
    }

    private static int available(Socket socket) {
        try {
            return socket.getInputStream().available();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void large_frames_use_the_main_connection_if_the_peer_does_not_support_a_separate_one() throws IOException {
        Bytes value = Bytes.wrap(new byte[100_000]);
        try (ServerSocket port = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                FakeNode one = FakeNode.started(1)) {
            one.transport.connect(5, "127.0.0.1:" + port.getLocalPort());
            try (RawSocket ordinary = admit(port.accept(), Frame.HELLO)) {
                one.await("the connection", () -> one.happened("connected", 5));
                for (int i = 0; i < 10; i++) {
                    assertThat(one.transport.send(5, Bytes.EMPTY, value)).isTrue();
                    one.transport.flush();
                    assertThat(ordinary.readFrame().body()).isEqualTo(value);
                }
            }
        }
    }

    @Test
    void large_frames_between_nodes_use_a_separate_connection() throws IOException {
        try (FakeNode one = FakeNode.started(1);
                FakeNode two = FakeNode.started(2)) {
            one.connectTo(two);
            one.await("another handshake", () -> {
                one.transport.send(2, Bytes.EMPTY, Bytes.wrap(new byte[100_000]));
                one.transport.flush();
                return two.count("inboundHello", 1) == 2;
            });
            assertThat(one.send(2, "short")).isTrue();
            two.await("the short frame", () -> two.texts("peer", 1).contains("short"));
            assertThat(one.count("connected", 2)).isEqualTo(1);
        }
    }

    private static void idle(long millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void frames_are_sent_only_on_flush() throws IOException {
        try (FakeNode one = FakeNode.started(1);
                FakeNode two = FakeNode.started(2)) {
            one.connectTo(two);
            one.transport.send(2, Bytes.utf8("a"), Bytes.EMPTY);
            two.connectTo(one); // Other traffic must not flush the queued frame.
            two.send(1, "x");
            one.await("a frame from node 2", () -> one.happened("peer", 2));
            assertThat(two.frames).isZero();

            one.transport.send(2, Bytes.utf8("b"), Bytes.EMPTY);
            one.transport.flush();

            two.await("both frames", () -> two.frames == 2);
            assertThat(two.texts("peer", 1)).containsExactly("a", "b");
        }
    }

    @Test
    void frames_keep_their_order_when_one_flush_spans_several_buffers() throws IOException {
        try (FakeNode one = FakeNode.started(1);
                FakeNode two = FakeNode.started(2)) {
            one.connectTo(two);
            for (int i = 0; i < 100; i++) {
                byte[] body = new byte[30_000 + i];
                body[0] = (byte) i;
                assertThat(one.transport.send(2, Bytes.EMPTY, Bytes.wrap(body))).isTrue();
            }
            one.transport.flush();
            two.await("all frames", () -> two.frames == 100);
            int i = 0;
            List<FakeNode.Event> events;
            synchronized (two) { // A handshake event may still be added.
                events = List.copyOf(two.events);
            }
            for (FakeNode.Event event : events) {
                if (event.what().equals("peer")) {
                    assertThat(event.frame().length()).isEqualTo(30_000 + i);
                    assertThat(event.frame().get(0)).isEqualTo((byte) i);
                    i++;
                }
            }
            assertThat(i).isEqualTo(100);
        }
    }

    @Test
    void a_node_reconnects_to_a_restarted_peer() throws IOException {
        try (FakeNode one = FakeNode.started(1)) {
            FakeNode two = FakeNode.startedOn(2, StablePorts.next());
            one.connectTo(two);
            int port = two.port;
            two.stop();
            one.await("the disconnect", () -> one.happened("disconnected", 2));
            assertThat(one.send(2, "lost")).isFalse();

            try (FakeNode again = FakeNode.startedOn(2, port)) {
                one.await("the connection", () -> one.count("connected", 2) == 2);
                assertThat(one.send(2, "found")).isTrue();
                again.await("the frame", () -> again.frames == 1);
                assertThat(again.texts("peer", 1)).containsExactly("found");
            }
        }
    }

    @Test
    void an_inbound_connection_from_a_peer_ends_the_reconnect_backoff() throws IOException {
        NettyOptions patient = NettyOptions.defaults().withReconnect(Duration.ofMinutes(10), Duration.ofMinutes(10));
        try (FakeNode one = FakeNode.started(1, patient, FRAME_MAX);
                FakeNode two = FakeNode.startedOn(2, StablePorts.next())) {
            int port = two.port;
            two.stop();
            one.transport.connect(2, "127.0.0.1:" + port);
            one.await("the failed connection attempt", () -> one.log("cannot be reached"));
            try (FakeNode again = FakeNode.startedOn(2, port)) {
                again.connectTo(one);
                one.await("the connection in the other direction", () -> one.happened("connected", 2));
            }
        }
    }

    @Test
    void a_node_connects_to_the_new_address_of_a_peer() throws IOException {
        try (FakeNode one = FakeNode.started(1);
                FakeNode old = FakeNode.started(2);
                FakeNode moved = FakeNode.started(2)) {
            one.connectTo(old);
            one.transport.connect(2, "localhost:" + moved.port);
            one.await("the new connection", () -> one.count("connected", 2) == 2);
            assertThat(one.send(2, "hello")).isTrue();
            moved.await("the frame", () -> moved.frames == 1);
        }
    }

    /** {@return whether a connection arrives within 200 ms} */
    private static boolean receivesConnection(ServerSocket port) throws IOException {
        port.setSoTimeout(200);
        try {
            port.accept().close();
            return true;
        } catch (SocketTimeoutException nobody) {
            return false;
        } finally {
            port.setSoTimeout(0);
        }
    }

    @Test
    void disconnect_stops_connection_attempts_in_every_state() throws IOException {
        NettyOptions quick = NettyOptions.defaults().withReconnect(Duration.ofMillis(5), Duration.ofMillis(20));
        try (ServerSocket port = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                FakeNode one = FakeNode.started(1, quick, FRAME_MAX)) {
            String address = "127.0.0.1:" + port.getLocalPort();
            one.transport.connect(5, address);
            try (RawSocket greeted = new RawSocket(port.accept())) {
                one.transport.disconnect(5);
                assertThat(greeted.isClosed()).isTrue();
            }
            assertThat(receivesConnection(port)).isFalse();

            one.transport.connect(5, address);
            port.accept().close(); // The node now waits before it reconnects.
            one.transport.disconnect(5);
            while (receivesConnection(port)) {
                // Drain the attempts that started before the disconnect.
            }
            one.transport.connect(5, address);
            try (RawSocket admitted = admit(port.accept(), Frame.HELLO)) {
                one.await("the connection", () -> one.happened("connected", 5));
                one.transport.disconnect(5);
                assertThat(one.send(5, "into the void")).isFalse();
                assertThat(one.transport.sendBulk(5, Bytes.EMPTY, Bytes.EMPTY)).isFalse();
                assertThat(admitted.isClosed()).isTrue();
            }
            one.await("the disconnect", () -> one.happened("disconnected", 5));
            assertThat(receivesConnection(port)).isFalse();
            assertThat(one.log("cannot be reached, retrying")).isFalse();
            assertThat(one.log("reconnecting")).isFalse();
        }
    }

    @Test
    void a_bind_error_names_the_address() throws IOException {
        try (FakeNode one = FakeNode.started(1);
                NettyTransport other = NettyTransport.tcp()) {
            assertThatThrownBy(() -> other.start(one.address(), FRAME_MAX, one))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("cannot listen on " + one.address());
        }
    }

    @Test
    void invalid_use_of_the_transport_fails_immediately() throws IOException {
        NettyTransport transport = NettyTransport.tcp();
        assertThat(transport.send(1, Bytes.EMPTY, Bytes.EMPTY)).isFalse();
        assertThatThrownBy(() -> transport.connect(2, "127.0.0.1:1")).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> transport.start("127.0.0.1:0", 64 << 20, new FakeNode(1, NettyOptions.defaults())))
                .hasMessageContaining(
                        "peerOutboundBytesMax 16777216 must hold the largest frame (Limits.frameBytes), 67108873")
                .hasMessageContaining("clientOutboundBytesMax");
        transport.close();
        transport.close();
        assertThatThrownBy(() -> transport.start("127.0.0.1:0", 1024, new FakeNode(1, NettyOptions.defaults())))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("closed");
        try (FakeNode one = FakeNode.started(1)) {
            assertThatThrownBy(() -> one.transport.connect(2, "localhost"))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("'localhost' has no port");
            assertThatThrownBy(() -> one.transport.start("127.0.0.1:0", 1024, one))
                    .isInstanceOf(IllegalStateException.class);
        }
    }

    @Test
    void close_joins_every_thread_even_under_load() throws Exception {
        FakeNode one = FakeNode.started(1);
        FakeNode two = FakeNode.started(2);
        one.transport.connect(2, "localhost:" + two.port);
        one.await("a connection", () -> one.happened("connected", 2));
        Thread load = new Thread(() -> {
            while (one.transport.send(2, Bytes.utf8("load"), Bytes.EMPTY) || !two.happened("stop", 0)) {
                one.transport.flush();
            }
        });
        load.start();
        two.await("some frames", () -> two.frames > 1_000);
        one.stop();
        two.stop();
        synchronized (two) {
            two.events.add(new FakeNode.Event("stop", 0, Bytes.EMPTY));
        }
        load.join();
        one.stop();
        assertThat(Thread.getAllStackTraces().keySet())
                .extracting(Thread::getName)
                .noneMatch(name -> name.startsWith("paxos-netty"));
    }

    @Test
    void closing_a_transport_from_its_own_thread_fails() throws IOException {
        try (FakeNode one = FakeNode.started(1);
                FakeNode two = FakeNode.started(2)) {
            two.failsOn = frame -> {
                two.stop();
                return false;
            };
            one.connectTo(two);
            one.send(2, "close yourself");
            one.await("the logged error", () -> one.log("failed to handle data from"));
            one.await("the disconnect", () -> one.happened("disconnected", 2));
        }
    }

    @Test
    void closing_a_transport_from_its_own_thread_fails_while_another_thread_is_closing_it() throws Exception {
        try (FakeNode one = FakeNode.started(1);
                FakeNode two = FakeNode.started(2)) {
            Thread closing = new Thread(two::stop, "closing");
            closing.setDaemon(true);
            two.failsOn = frame -> {
                closing.start();
                // Spin until the closing thread waits for this one.
                while (closing.getState() != Thread.State.WAITING) {
                    Thread.onSpinWait();
                }
                two.stop();
                return false;
            };
            one.connectTo(two);
            one.send(2, "close yourself");
            one.await("the logged error", () -> one.log("failed to handle data from"));
            closing.join();
        }
    }
}
