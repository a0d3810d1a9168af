package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport.Answer;
import dev.multipaxos.transport.netty.io.RawSocket;
import dev.multipaxos.transport.netty.tls.Authority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/**
 * Tests nodes with and without TLS during a cluster's migration from plaintext to TLS. A node passes through three
 * stages: plaintext only, both, and TLS only.
 */
@Timeout(60)
@Tag("long")
class PlainTooTest extends LeakChecked {

    private static final NettyOptions OPTIONS = NettyOptions.defaults()
            .withReconnect(Duration.ofMillis(5), Duration.ofMillis(50))
            .withBulkIdle(Duration.ofMillis(100));

    private final Authority authority = new Authority("our authority");

    @TempDir
    private Path directory;

    private FakeNode started(int id, String stage) throws IOException {
        Tls tls = authority.sign("multipaxos://orders/node/" + id).files(directory.resolve("node-" + id), authority);
        return FakeNode.started(
                id,
                switch (stage) {
                    case "plain" -> NettyTransport.tcp(OPTIONS);
                    case "both" -> NettyTransport.tls(tls.withPlainToo(true), OPTIONS);
                    default -> NettyTransport.tls(tls, OPTIONS);
                });
    }

    @ParameterizedTest
    @CsvSource({"plain, both", "both, both", "both, tls"})
    @Tag("extended")
    void nodes_in_adjacent_stages_of_the_tls_migration_exchange_frames(String before, String after) throws IOException {
        try (FakeNode one = started(1, before);
                FakeNode two = started(2, after)) {
            one.connectTo(two);
            two.connectTo(one);
            Bytes longer = Bytes.wrap(new byte[100_000]);
            for (FakeNode from : new FakeNode[] {one, two}) {
                FakeNode to = from == one ? two : one;
                assertThat(from.send(to.id, "short")).isTrue();
                assertThat(from.transport.send(to.id, longer, Bytes.EMPTY)).isTrue();
                from.transport.flush();
                to.await("both frames", () -> to.count("peer", from.id) == 2);
                from.await("space in the bulk queue", () -> from.transport.sendBulk(to.id, longer, Bytes.EMPTY));
                to.await("the bulk frame", () -> to.happened("bulk", from.id));
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"plain, both", "both, plain", "both, tls"})
    void a_one_shot_request_succeeds_between_adjacent_stages_of_the_tls_migration(String asking, String asked)
            throws IOException {
        try (FakeNode one = started(1, asking);
                FakeNode two = started(2, asked)) {
            CompletableFuture<String> outcome = new CompletableFuture<>();
            one.transport.ask(two.address(), Bytes.utf8("0"), Bytes.utf8("who?"), new Answer() {
                @Override
                public void answered(Bytes frame) {
                    outcome.complete(frame.toUtf8());
                }

                @Override
                public void failed(String why) {
                    outcome.complete("failed: " + why);
                }
            });
            two.await("the request", () -> outcome.isDone() || !two.clients().isEmpty());
            assertThat(outcome.getNow("")).isEmpty();
            two.transport.sendToClient(two.clients().get(0), Bytes.utf8("me"), Bytes.EMPTY);
            two.transport.flush();
            assertThat(outcome.join()).isEqualTo("me");
        }
    }

    /**
     * Members that run an earlier library version mistake the TLS handshake for an oversized frame and close without a
     * response.
     */
    @Test
    void a_node_falls_back_to_plaintext_if_the_peer_closes_the_connection_on_a_tls_handshake() throws IOException {
        try (FakeNode one = started(1, "both");
                ServerSocket earlier = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            one.transport.connect(2, "127.0.0.1:" + earlier.getLocalPort());
            try (Socket hungUp = earlier.accept()) {
                assertThat(hungUp.getInputStream().read()).isEqualTo(0x16);
            }
            try (RawSocket plain = new RawSocket(earlier.accept())) {
                assertThat(plain.readFrame().body().toUtf8()).isEqualTo("1");
            }
        }
    }

    @Test
    void an_untrusted_certificate_is_refused_even_if_plaintext_is_allowed() throws IOException {
        Logger log = (Logger) LoggerFactory.getLogger(NettyTransport.class);
        Tls stranger = new Authority("another authority")
                .sign("multipaxos://orders/node/1")
                .files(directory.resolve("stranger"), authority)
                .withPlainToo(true);
        try (FakeNode one = FakeNode.started(1, NettyTransport.tls(stranger, OPTIONS));
                FakeNode two = started(2, "both")) {
            log.setLevel(Level.DEBUG); // At this level every refusal is logged.
            one.transport.connect(2, two.address());
            one.await(
                    "refusals",
                    () -> loggedTimes(Level.DEBUG, "this side rejected the TLS handshake: the certificate of") > 3);
            assertThat(one.happened("connected", 2)).isFalse();
        } finally {
            log.setLevel(null);
        }
    }
}
