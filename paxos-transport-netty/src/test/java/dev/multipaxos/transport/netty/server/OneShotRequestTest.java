package dev.multipaxos.transport.netty.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport.Answer;
import dev.multipaxos.transport.netty.FakeNode;
import dev.multipaxos.transport.netty.LeakChecked;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.io.Frame;
import dev.multipaxos.transport.netty.io.RawSocket;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests one-shot requests (a single request on a connection of its own) to servers that fail or misbehave. */
@Timeout(60)
@Tag("long")
class OneShotRequestTest extends LeakChecked {

    private static final int FRAME_MAX = 1_000;
    private static final Bytes CLIENT = Bytes.utf8("0");
    private static final NettyOptions PATIENT = NettyOptions.defaults().withHandshakeDeadline(Duration.ofMinutes(1));
    private static final NettyOptions HASTY = NettyOptions.defaults().withHandshakeDeadline(Duration.ofMillis(300));

    /** Records the outcomes of a request. */
    private static final class RecordingAnswer implements Answer {
        final List<String> all = new CopyOnWriteArrayList<>();
        final CountDownLatch first = new CountDownLatch(1);

        @Override
        public void answered(Bytes frame) {
            recordOutcome("answer: " + frame.toUtf8());
        }

        @Override
        public void failed(String why) {
            recordOutcome(why);
        }

        private void recordOutcome(String what) {
            all.add(Thread.currentThread().getName().startsWith("paxos-netty-") ? what : "on another thread: " + what);
            first.countDown();
        }

        String await() throws InterruptedException {
            first.await();
            return all.get(0);
        }
    }

    private final RecordingAnswer outcomes = new RecordingAnswer();
    private ServerSocket port;
    private String address;

    @BeforeEach
    void listen() throws IOException {
        port = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        address = "127.0.0.1:" + port.getLocalPort();
    }

    @AfterEach
    void exactly_one_outcome_was_reported() throws IOException {
        port.close();
        assertThat(outcomes.all).hasSize(1);
    }

    private void ask(FakeNode node) {
        node.transport.ask(address, CLIENT, Bytes.utf8("who are you?"), outcomes);
    }

    /** Accepts the requester's connection and reads its handshake. */
    private RawSocket accept() throws IOException {
        RawSocket raw = new RawSocket(port.accept());
        assertThat(raw.readFrame()).isEqualTo(new Frame(Frame.HELLO, CLIENT));
        return raw;
    }

    /** Accepts the requester's connection, completes the handshake and reads the request. */
    private RawSocket acceptRequest() throws IOException {
        RawSocket raw = accept();
        raw.send(RawSocket.frame(Frame.HELLO, "5"));
        assertThat(raw.readFrame()).isEqualTo(new Frame(Frame.DATA, Bytes.utf8("who are you?")));
        return raw;
    }

    @Test
    void the_first_response_completes_the_request_and_closes_the_connection() throws Exception {
        try (FakeNode node = FakeNode.started(1, PATIENT, FRAME_MAX)) {
            ask(node);
            try (RawSocket server = acceptRequest()) {
                server.send(RawSocket.frame(Frame.DATA, "five"));
                server.send(RawSocket.frame(Frame.DATA, "or six"));
                assertThat(outcomes.await()).isEqualTo("answer: five");
                assertThat(server.isClosed()).isTrue();
            }
        }
    }

    @Test
    void a_request_fails_if_the_connection_is_refused() throws Exception {
        try (FakeNode node = FakeNode.started(1, PATIENT, FRAME_MAX)) {
            // Close the port after the node has started, so that the node cannot be assigned the same port.
            port.close();
            ask(node);
            assertThat(outcomes.await())
                    .startsWith(address + ": it cannot be reached: ")
                    .contains("refused");
        }
    }

    @Test
    void a_request_fails_if_the_host_name_cannot_be_resolved() throws Exception {
        address = "[fe80::1%nowhere0]:7001"; // Resolving this address needs no DNS query.
        try (FakeNode node = FakeNode.started(1, NettyTransport.insecure(PATIENT))) {
            ask(node);
            assertThat(outcomes.await()).startsWith(address + ": its name cannot be resolved: ");
        }
    }

    @Test
    void every_address_of_a_name_is_tried() throws Exception {
        address = "localhost:" + port.getLocalPort();
        try (FakeNode node = FakeNode.started(1, PATIENT, FRAME_MAX)) {
            ask(node);
            try (RawSocket server = acceptRequest()) {
                server.send(RawSocket.frame(Frame.DATA, "five"));
                assertThat(outcomes.await()).isEqualTo("answer: five");
            }
        }
    }

    @Test
    void a_request_times_out_if_the_server_sends_no_handshake() throws Exception {
        try (FakeNode node = FakeNode.started(1, HASTY, FRAME_MAX)) {
            ask(node);
            assertThat(outcomes.await()).startsWith(address).contains("was not admitted within 300 ms");
        }
    }

    @Test
    @Tag("slow")
    void a_request_times_out_if_the_server_does_not_respond() throws Exception {
        NettyOptions options = NettyOptions.defaults().withHandshakeDeadline(Duration.ofSeconds(2));
        try (FakeNode node = FakeNode.started(1, options, FRAME_MAX)) {
            ask(node);
            try (RawSocket server = acceptRequest()) {
                assertThat(outcomes.await()).isEqualTo(address + ": no response within 4000 ms");
                assertThat(server.isClosed()).isTrue();
            }
        }
    }

    @Test
    void a_request_fails_if_the_server_closes_the_connection() throws Exception {
        try (FakeNode node = FakeNode.started(1, PATIENT, FRAME_MAX)) {
            ask(node);
            acceptRequest().close();
            assertThat(outcomes.await()).isEqualTo(address + ": it closed the connection before responding");
        }
    }

    @Test
    void a_request_fails_and_reports_why_if_the_server_refuses_the_connection() throws Exception {
        try (FakeNode node = FakeNode.started(1, PATIENT, FRAME_MAX)) {
            ask(node);
            try (RawSocket server = accept()) {
                server.send(RawSocket.frame(Frame.REFUSED, "come back tomorrow"));
                assertThat(outcomes.await()).isEqualTo(address + ": it refused the connection: come back tomorrow");
            }
        }
    }

    @Test
    void a_request_fails_and_reports_why_if_the_server_refuses_the_handshake() throws Exception {
        Bytes refusal = HelloCodec.encode(new Hello.Refusal(Hello.PROTOCOL_VERSION, "you were removed", null));
        try (FakeNode node = FakeNode.started(1, PATIENT, FRAME_MAX)) {
            ask(node);
            try (RawSocket server = accept()) {
                server.send(RawSocket.frame(Frame.HELLO, refusal));
                assertThat(outcomes.await()).isEqualTo(address + ": it refused the connection: you were removed");
            }
        }
    }

    @Test
    void a_request_fails_if_the_response_is_too_large() throws Exception {
        try (FakeNode node = FakeNode.started(1, PATIENT, FRAME_MAX)) {
            ask(node);
            try (RawSocket server = acceptRequest()) {
                server.send(RawSocket.frame(Frame.DATA, "x".repeat(FRAME_MAX + 1)));
                assertThat(outcomes.await())
                        .startsWith(address)
                        .contains("announced a frame of 1001 bytes, but the limit is 1000");
                Frame last = server.readFrame();
                assertThat(last.kind()).isEqualTo(Frame.REFUSED);
                assertThat(last.body().toUtf8()).startsWith("you announced a frame of 1001 bytes");
            }
        }
    }

    @Test
    void closing_the_transport_fails_a_pending_request() throws Exception {
        try (FakeNode node = FakeNode.started(1, PATIENT, FRAME_MAX)) {
            ask(node);
            try (RawSocket server = acceptRequest()) {
                node.stop();
                assertThat(outcomes.all)
                        .containsExactly(address + ": this node's transport was closed before a response arrived");
                assertThat(server.isClosed()).isTrue();
            }
        }
    }

    @Test
    void an_invalid_request_throws_immediately() throws Exception {
        FakeNode node = FakeNode.started(1, PATIENT, FRAME_MAX);
        Answer none = new RecordingAnswer();
        assertThatThrownBy(() -> node.transport.ask("localhost", CLIENT, CLIENT, none))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'localhost' has no port");
        assertThatThrownBy(() -> node.transport.ask(address, CLIENT, Bytes.wrap(new byte[FRAME_MAX + 1]), none))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("larger than the limit");
        ask(node);
        node.stop();
        assertThatThrownBy(() -> node.transport.ask(address, CLIENT, CLIENT, none))
                .isInstanceOf(IllegalStateException.class);
    }
}
