package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.RemoteGroup;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.fixtures.PortForwarder;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a frame crosses a slow link once, although that takes longer than the client's timeouts. */
@Tag("slow")
class SlowClientLinkTest {
    private static final int BYTES = 300_000;
    private static final int BYTES_PER_SECOND = 90_000;
    private static final String LARGE = "x".repeat(BYTES);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);

    private static PaxosNode<String, String> node(PortForwarder link, int port) {
        return PaxosNode.builder(new Register(), Codec.utf8(), Codec.utf8())
                .member(1, Membership.of("1=" + link.address()))
                .bind("127.0.0.1:" + port)
                .storage(new MemoryStorage())
                .transport(NettyTransport.tcp())
                .start();
    }

    private static void assertCrossesOnce(RemoteGroup<String, String> group, PortForwarder link) {
        group.propose("opens the session", LONG).join();
        link.bytesPerSecond = BYTES_PER_SECOND;

        group.propose(LARGE, LONG).join();
        assertThat(group.read(Consistency.LINEARIZABLE, "", LONG).join()).hasSize(BYTES);
        assertThat(group.read(Consistency.QUORUM, "", LONG).join()).hasSize(BYTES);

        assertThat(link.bytes.get()).isLessThan(3 * BYTES + BYTES / 10);
    }

    @Test
    void a_client_sends_and_receives_each_large_frame_once() throws IOException {
        int port = Ports.free(1)[0];
        try (PortForwarder link = new PortForwarder(() -> port);
                PaxosNode<String, String> node = node(link, port);
                PaxosClient<String, String> client = PaxosClient.builder(Codec.utf8(), Codec.utf8())
                        .servers(link.address())
                        .retryInterval(RETRY_INTERVAL)
                        .start()) {
            node.propose("is ready", LONG).join();
            assertCrossesOnce(client, link);
        }
    }

    @Test
    void a_host_client_sends_and_receives_each_large_frame_once(@TempDir Path directory) throws IOException {
        int port = Ports.free(1)[0];
        GroupType<Register, String, String> type =
                GroupType.of("register", name -> new Register(), Codec.utf8(), Codec.utf8());
        try (PortForwarder link = new PortForwarder(() -> port);
                PaxosHost host = PaxosHost.builder()
                        .member(1, Membership.of("1=" + link.address()))
                        .bind("127.0.0.1:" + port)
                        .types(type)
                        .storage(FileStorage.at(directory).withSegmentBytes(4 << 20))
                        .transport(NettyTransport.tcp())
                        .start();
                HostClient client = HostClient.builder()
                        .servers(link.address())
                        .retryInterval(RETRY_INTERVAL)
                        .start()) {
            host.create(type, "group", 1).join();
            assertCrossesOnce(client.group("group", Codec.utf8(), Codec.utf8()), link);
        }
    }

    @Test
    void a_one_shot_request_outlasts_its_time_limit_while_its_response_arrives() throws IOException {
        int port = Ports.free(1)[0];
        NettyOptions options = NettyOptions.defaults().withHandshakeDeadline(Duration.ofMillis(800));
        try (PortForwarder link = new PortForwarder(() -> port);
                PaxosNode<String, String> node = node(link, port);
                Operator operator = Operator.start(NettyTransport.tcp(options))) {
            node.propose(LARGE, LONG).join();
            link.bytesPerSecond = BYTES_PER_SECOND;

            operator.backUp(link.address(), OutputStream.nullOutputStream());

            assertThat(link.bytes.get()).isBetween((long) BYTES, BYTES * 3L / 2);
        }
    }

    /** Stores the last command. */
    private static final class Register implements StateMachine<String, String> {
        private String value = "";

        @Override
        public String apply(Context at, String command) {
            value = command;
            return "";
        }

        @Override
        public String query(String ignored) {
            return value;
        }

        @Override
        public Snapshot snapshot() {
            String captured = value;
            return out -> out.write(captured.getBytes(StandardCharsets.UTF_8));
        }

        @Override
        public void restore(InputStream in) throws IOException {
            value = new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
