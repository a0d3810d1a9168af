package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Plaintext leaves loopback only by choice. The address 0.0.0.0 is not loopback as written, but reaches this machine.
 */
@Timeout(60)
class PlaintextTest extends LeakChecked {

    @ParameterizedTest
    @ValueSource(strings = {"localhost:1", " LocalHost:1", "127.0.0.1:0", "127.255.3.4:7001", "[::1]:7001"})
    void an_address_that_is_written_as_loopback_needs_no_choice(String address) throws IOException {
        try (NettyTransport transport = NettyTransport.tcp()) {
            transport.checkAddress(address);
        }
        assertThat(client(address.replace(":0", ":1")).settings("test").isLoopbackOnly())
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "db1:7001",
                "0.0.0.0:7001",
                "[::]:7001",
                "127.0.0.1.invalid:1",
                "127.invalid:1",
                "localhost.invalid:1"
            })
    void any_other_address_needs_a_choice(String address) throws IOException {
        try (NettyTransport unchosen = NettyTransport.tcp();
                NettyTransport chosen = NettyTransport.insecure()) {
            assertThatIOException()
                    .isThrownBy(() -> unchosen.withAuthorizer((_, _) -> true).checkAddress(address))
                    .withMessageContainingAll(address, "Tls.secret", "NettyTransport.insecure()");
            chosen.checkAddress(address);
        }
        assertThatThrownBy(() -> client(address).settings("test"))
                .isInstanceOf(PaxosException.InvalidConfiguration.class)
                .hasMessageContainingAll(address, "tls(…)", "insecure()");
        assertThat(client(address).insecure().settings("test").isLoopbackOnly()).isFalse();
    }

    private static PaxosClient.Builder<String, String> client(String address) {
        return PaxosClient.builder(Codec.utf8(), Codec.utf8()).servers(address);
    }

    @Test
    void a_client_cannot_choose_both_tls_and_plaintext() {
        assertThatThrownBy(() -> client("localhost:1")
                        .tls(Tls.secret("s".repeat(32)))
                        .insecure()
                        .start())
                .hasMessageContaining("choose one");
    }

    @Test
    void a_transport_without_a_choice_does_not_listen_on_all_addresses() {
        try (FakeNode node = new FakeNode(1, NettyTransport.tcp())) {
            assertThatIOException()
                    .isThrownBy(() -> node.transport.start("0.0.0.0:0", 1 << 20, node))
                    .withMessageContaining("not a loopback address");
        }
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "it connects to 0.0.0.0")
    void an_address_that_is_learned_later_is_dialled_only_by_choice() throws IOException {
        try (FakeNode unchosen = FakeNode.started(1);
                FakeNode chosen = FakeNode.started(2, NettyTransport.insecure());
                FakeNode other = new FakeNode(3, NettyTransport.insecure())) {
            String address = "0.0.0.0:" + other.transport.start("0.0.0.0:0", 1 << 20, other);

            unchosen.transport.connect(3, address);
            chosen.transport.connect(3, address);

            chosen.await("the connection", () -> chosen.happened("connected", 3));
            unchosen.await("the reason", () -> unchosen.log("it is not a loopback address, and this side has no TLS"));
            assertThat(other.happened("inboundHello", 1)).isFalse();
        }
    }

    @Test
    void a_member_logs_who_has_all_rights() throws IOException {
        Tls secret = Tls.secret("s".repeat(32));
        startMember("0.0.0.0:0", NettyTransport.tls(secret));
        assertThat(LOG).noneMatch(line -> line.getFormattedMessage().contains("all rights"));

        startMember("127.0.0.1:0", NettyTransport.tcp());
        startMember("0.0.0.0:0", NettyTransport.insecure());
        startMember("0.0.0.0:0", NettyTransport.tls(secret.withPlainToo(true)));

        assertThat(loggedTimes(Level.INFO, "every user of this machine has all rights"))
                .isEqualTo(1);
        assertThat(loggedTimes(Level.INFO, "everybody who reaches that port has all rights"))
                .isEqualTo(1);
        assertThat(loggedTimes(Level.WARN, "Start without Tls.withPlainToo")).isEqualTo(1);
    }

    private static void startMember(String bind, NettyTransport transport) throws IOException {
        try (FakeNode node = new FakeNode(1, transport)) {
            transport.checkAddress(bind);
            transport.start(bind, 1 << 20, node);
        }
    }
}
