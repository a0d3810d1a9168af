package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import ch.qos.logback.classic.Level;
import dev.multipaxos.Codec;
import dev.multipaxos.transport.netty.io.RawSocket;
import dev.multipaxos.transport.netty.tls.Authority;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the handshakes of transports that have a secret or a token, and what both sides log if one fails. */
@Timeout(60)
@Tag("long")
@Tag("oldest-libraries")
class SecretTlsTest extends LeakChecked {
    private static final String OLD = "the-old-secret-0123456789abcdefghij";
    private static final String NEW = "the-new-secret-0123456789abcdefghij";
    private static final NettyOptions OPTIONS =
            NettyOptions.defaults().withReconnect(Duration.ofMillis(20), Duration.ofMillis(500));

    @AfterEach
    void no_secret_or_token_is_logged() {
        assertThat(LOG).noneMatch(line -> line.getFormattedMessage().matches("(?s).*(0123456789abcdef|paxos1\\.).*"));
    }

    private static FakeNode started(int id, Tls tls) throws IOException {
        return FakeNode.started(id, NettyTransport.tls(tls, OPTIONS));
    }

    private static void awaitLogged(FakeNode node, String... texts) {
        for (String text : texts) {
            node.await("'" + text + "' in the log", () -> logged(Level.WARN, text));
        }
    }

    private static void refuses(Tls first, Tls second, String... texts) throws IOException {
        try (FakeNode one = started(1, first);
                FakeNode two = started(2, second)) {
            one.transport.connect(2, two.address());
            awaitLogged(one, texts);
            assertThat(one.happened("connected", 2)).isFalse();
            assertThat(two.happened("inboundHello", 1)).isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({"OLD, OLD", "OLD, OLD+NEW", "OLD+NEW, NEW+OLD", "NEW+OLD, NEW"})
    void members_at_neighbouring_steps_of_a_rotation_exchange_frames(String first, String second) throws IOException {
        try (FakeNode one = started(1, secrets(first));
                FakeNode two = started(2, secrets(second))) {
            one.connectTo(two);
            two.connectTo(one);
            assertThat(one.send(2, "to two")).isTrue();
            two.await("the frame", () -> two.texts("peer", 1).contains("to two"));
        }
    }

    private static Tls secrets(String names) {
        return Tls.secret(names.replace("OLD", OLD).replace("NEW", NEW).replace('+', ','));
    }

    @Test
    void both_sides_log_a_wrong_secret() throws IOException {
        refuses(
                secrets("OLD"),
                secrets("NEW"),
                "the two sides have different secrets",
                "it does not accept this side's secret");
    }

    @Test
    void a_member_that_has_skipped_a_step_of_a_rotation_is_refused() throws IOException {
        refuses(
                secrets("NEW+OLD"),
                secrets("OLD"),
                "it does not accept this side's secret",
                "each side must list the other side's first secret");
    }

    @Test
    void a_token_does_not_connect_as_a_member() throws IOException {
        try (FakeNode one = started(1, Tls.token(secrets("OLD").operatorToken("ann")));
                FakeNode two = started(2, secrets("OLD"))) {
            one.transport.connect(2, two.address());
            awaitLogged(two, "was refused: the token of ann does not identify a member");
            assertThat(one.happened("connected", 2)).isFalse();
        }
    }

    @Test
    void a_secret_against_certificates_is_explained_in_both_directions(@TempDir Path files) throws IOException {
        Authority authority = new Authority("our authority");
        Tls certificate = authority.sign("multipaxos://orders/node/2").files(files, authority);
        refuses(secrets("OLD"), certificate, "but this side uses a secret or token");
        refuses(certificate, secrets("OLD"), "it uses a secret or token, but this side uses certificates");
    }

    @Test
    void both_sides_log_a_token_of_another_secret() throws IOException {
        try (FakeNode member = started(1, secrets("NEW"));
                PaxosClient<?, ?> _ = client(member, Tls.token(secrets("OLD").clientToken("billing")))) {
            awaitLogged(member, "this side's token was created from another secret", "a token of another secret");
        }
    }

    @Test
    void both_sides_log_a_first_token_whose_secret_was_removed() throws IOException {
        try (FakeNode member = started(1, secrets("NEW"));
                PaxosClient<?, ?> _ =
                        client(member, Tls.token(secrets("OLD+NEW").clientToken("billing")))) {
            awaitLogged(
                    member,
                    "the token of billing was created from another secret",
                    "it does not accept this side's token");
        }
    }

    private static PaxosClient<?, ?> client(FakeNode member, Tls tls) {
        return PaxosClient.builder(Codec.utf8(), Codec.utf8())
                .servers(member.address())
                .tls(tls)
                .start();
    }

    @Test
    void both_sides_log_plaintext_against_a_secret_in_both_directions() throws IOException {
        try (FakeNode plain = FakeNode.started(1);
                FakeNode secure = started(2, secrets("OLD"))) {
            plain.transport.connect(2, secure.address());
            secure.transport.connect(1, plain.address());
            awaitLogged(
                    plain,
                    "was refused: this port requires TLS",
                    "no connection to node 2 at " + secure.address()
                            + ": it refused the connection: this port requires TLS",
                    "it does not use TLS, but this side does",
                    "started a TLS handshake, but this port does not use TLS");
        }
    }

    @Test
    void an_unfinished_handshake_ends_at_its_deadline() throws IOException {
        NettyOptions hasty = OPTIONS.withHandshakeDeadline(Duration.ofMillis(200));
        try (FakeNode member = FakeNode.started(1, NettyTransport.tls(secrets("OLD"), hasty));
                RawSocket raw = RawSocket.connectTo(member)) {
            raw.send(new byte[] {0x16, 3, 3, 0x10, 0, 1}); // a record of 4 KiB, of which one byte arrives
            assertThat(raw.isClosed()).isTrue();
            awaitLogged(member, "was not admitted within 200 ms; closed");
        }
    }

    @Test
    void a_handshake_message_that_announces_megabytes_is_refused_before_they_arrive() throws IOException {
        NettyOptions patient = OPTIONS.withHandshakeDeadline(Duration.ofHours(1));
        try (FakeNode member = FakeNode.started(1, NettyTransport.tls(secrets("OLD"), patient));
                RawSocket raw = RawSocket.connectTo(member)) {
            raw.send(new byte[] {0x16, 3, 3, 0, 4, 1, 0x7f, 0, 0});
            awaitLogged(member, "exceeds the maximum allowed size");
        }
    }

    @Test
    void a_member_does_not_start_with_a_token() {
        try (NettyTransport transport =
                NettyTransport.tls(Tls.token(secrets("OLD").operatorToken("ann")))) {
            assertThatIOException()
                    .isThrownBy(() -> transport.checkAddress("127.0.0.1:7001"))
                    .withMessageContaining("a member needs the secret");
        }
    }

    @Test
    void settings_that_would_have_no_effect_are_refused() {
        Tls secret = secrets("OLD");
        assertThatIllegalArgumentException().isThrownBy(() -> secret.withClients("*.client.orders"));
        assertThatIllegalArgumentException().isThrownBy(() -> secret.withOperators("*.client.orders"));
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () -> NettyTransport.tls(secret.withOperators("ann")).withAuthorizer((_, _) -> true));
    }
}
