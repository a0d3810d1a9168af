package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import ch.qos.logback.classic.Level;
import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.io.Frame;
import dev.multipaxos.transport.netty.io.RawSocket;
import dev.multipaxos.transport.netty.tls.Authority;
import dev.multipaxos.transport.netty.tls.DiagnosticTrustManager;
import dev.multipaxos.transport.netty.tls.TlsContext;
import dev.multipaxos.transport.netty.tls.TlsDiagnostics;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import io.netty.handler.ssl.OpenSsl;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the table in {@code docs/guide/tls.md}, which lists the message that each side logs when a connection fails.
 */
@Timeout(60)
@Tag("long")
class TlsTest extends LeakChecked {

    private static final NettyOptions OPTIONS =
            NettyOptions.defaults().withReconnect(Duration.ofMillis(20), Duration.ofMillis(500));

    /** The ClientHello of a program that supports only TLS 1.0, with one cipher suite and no extensions. */
    private static final byte[] HELLO_OF_TLS_1_0 =
            HexFormat.of().parseHex("160301002d" + "01000029" + "0301" + "00".repeat(32) + "00" + "0002002f" + "0100");

    private final Authority authority = new Authority("our authority");

    @TempDir
    private Path directory;

    private Tls files(Authority.Signed certificate) throws IOException {
        return certificate.files(directory.resolve(certificate.certificate().getSerialNumber() + ""), authority);
    }

    private Tls node(int id) throws IOException {
        return files(authority.sign("multipaxos://orders/node/" + id));
    }

    private static FakeNode started(int id, Tls tls) throws IOException {
        return FakeNode.started(id, NettyTransport.tls(tls, OPTIONS));
    }

    /** Connects node 1 to node 2, and checks that the connection fails and that both sides log the reason. */
    private static void refuses(FakeNode one, FakeNode two, String ones, String twos) {
        one.transport.connect(2, two.address());
        awaitLogged(one, ones);
        awaitLogged(two, twos);
        assertThat(one.happened("connected", 2)).isFalse();
        assertThat(two.happened("inboundHello", 1)).isFalse();
    }

    private static void awaitLogged(FakeNode node, String text) {
        node.await("'" + text + "' in the log", () -> logged(Level.WARN, text));
    }

    @Test
    void nodes_with_certificates_exchange_frames() throws IOException {
        try (FakeNode one = started(1, node(1));
                FakeNode two = started(2, node(2))) {
            one.connectTo(two);
            two.connectTo(one);
            assertThat(one.send(2, "to two")).isTrue();
            assertThat(two.send(1, "to one")).isTrue();
            two.await("the frame", () -> two.texts("peer", 1).contains("to two"));
            one.await("the frame", () -> one.texts("peer", 2).contains("to one"));
        }
    }

    @Test
    void the_transport_reports_a_certified_node_only_if_its_certificate_has_exactly_one_node_id() throws IOException {
        Tls several = files(authority.sign("multipaxos://orders/node/1", "multipaxos://orders/node/2"));
        Tls none = files(authority.sign("multipaxos://orders/client/shop"));
        try (NettyTransport unstarted = NettyTransport.tls(node(7));
                NettyTransport ambiguous = NettyTransport.tls(several);
                NettyTransport client = NettyTransport.tls(none);
                NettyTransport plain = NettyTransport.tcp();
                FakeNode running = started(3, node(3))) {
            assertThat(unstarted.certifiedNode()).isEqualTo(7);
            assertThat(ambiguous.certifiedNode()).isZero();
            assertThat(client.certifiedNode()).isZero();
            assertThat(plain.certifiedNode()).isZero();
            assertThat(running.transport.certifiedNode()).isEqualTo(3);
        }
    }

    /**
     * With netty-tcnative on the class path, Netty would choose BoringSSL, which rejects the key type of node 1. Node 2
     * has an ordinary P-256 key, but must still accept the key of node 1.
     */
    @ParameterizedTest
    @CsvSource({"Ed25519, 255", "EC, 521"})
    @Tag("slow")
    void nodes_connect_with_tcnative_present_even_if_boringssl_rejects_their_key_type(String algorithm, int bits)
            throws IOException {
        assumeTrue(OpenSsl.isAvailable(), "netty-tcnative cannot be loaded here");
        Instant until = Instant.now().plus(Authority.LONG);
        Tls tls = files(authority.sign(Authority.keys(algorithm, bits), until, "multipaxos://orders/node/1"));
        try (FakeNode one = started(1, tls);
                FakeNode two = started(2, node(2))) {
            one.connectTo(two);
            two.connectTo(one);
        }
    }

    @Test
    void nodes_connect_despite_unordered_bundles_and_an_underscore_in_the_cluster_name() throws IOException {
        Authority upper = authority.intermediate("upper");
        Authority lower = upper.intermediate("lower");
        Authority.Signed leaf = lower.sign("multipaxos://my_orders/node/1");
        Tls tls = leaf.files(directory, authority);
        Files.writeString(
                directory.resolve("cert.pem"),
                Authority.pem(authority.certificate)
                        + Authority.pem(upper.certificate)
                        + Authority.pem(leaf.certificate())
                        + Authority.pem(lower.certificate));
        try (FakeNode one = started(1, tls);
                FakeNode two = started(2, files(authority.sign("multipaxos://my_orders/node/2")))) {
            one.connectTo(two);
            two.connectTo(one);
        }
    }

    @Test
    void names_in_a_peers_certificate_cannot_forge_log_lines_in_either_direction() throws IOException {
        String forged = "x\r\nERROR \u001b[31m\u009b\u2028\u202e";
        Tls tls = files(new Authority("issuer " + forged).signAs("subject " + forged, "multipaxos://orders/node/1"));
        try (FakeNode one = started(1, tls);
                FakeNode two = started(2, node(2))) {
            refuses(one, two, "It must trust the CA", "was not admitted: this side rejected the TLS handshake");
            two.transport.connect(1, one.address());
            awaitLogged(two, "connection to node 1: " + one.address() + ": this side rejected the TLS handshake");
        }
        assertThat(logged(Level.WARN, "subject x??ERROR ?[31m???")).isTrue();
        assertThat(LOG)
                .allSatisfy(line -> assertThat(line.getFormattedMessage()).matches("[ -~]*"));
    }

    @Test
    void an_expired_certificate_is_refused() throws IOException {
        Tls expired = files(authority.sign(Instant.now().minusSeconds(3_600), "multipaxos://orders/node/1"));
        try (FakeNode one = started(1, expired);
                FakeNode two = started(2, node(2))) {
            refuses(
                    one,
                    two,
                    "it rejected the TLS handshake: this side's certificate has expired, ",
                    "issued by CN=our authority, is not trusted: it has expired (");
        }
    }

    @Test
    void a_certificate_of_another_authority_is_refused() throws IOException {
        Authority other = new Authority("another authority");
        try (FakeNode one = started(1, files(other.sign("multipaxos://orders/node/1")));
                FakeNode two = started(2, node(2))) {
            refuses(
                    one,
                    two,
                    "it does not trust this side's certificate (certificate_unknown). It must trust the CA CN=another",
                    "issued by CN=another authority, is not trusted: it was not signed by any trusted CA");
        }
    }

    @Test
    void a_node_cannot_claim_the_id_of_another_node() throws IOException {
        String why = "a certificate for multipaxos://orders/node/3 does not identify node 1 of cluster orders";
        try (FakeNode one = started(1, node(3));
                FakeNode two = started(2, node(2))) {
            one.transport.connect(2, two.address());
            awaitLogged(one, "no connection to node 2 at " + two.address() + ": it refused the connection: " + why);
            awaitLogged(two, "was refused: " + why);
            assertThat(one.happened("connected", 2)).isFalse();
        }
    }

    @Test
    void no_handshake_is_sent_to_a_server_with_the_certificate_of_another_node() throws IOException {
        String why = "a certificate for multipaxos://orders/node/3 does not identify node 2 of cluster orders";
        try (FakeNode one = started(1, node(1));
                FakeNode two = started(2, node(3))) {
            refuses(
                    one,
                    two,
                    "no connection to node 2 at " + two.address() + ": " + why,
                    "closed its connection: " + why);
        }
    }

    /**
     * A node records the content of the handshakes that it processes. An impostor must not get its handshake recorded,
     * because the recorded content could lock out the real member permanently.
     */
    @Test
    void a_node_with_the_certificate_of_another_node_is_refused_before_its_handshake_is_processed() throws IOException {
        String why = "a certificate for multipaxos://orders/node/3 does not identify node 1 of cluster orders";
        FakeNode one = new FakeNode(1, NettyTransport.tls(node(3), OPTIONS));
        one.hello = HelloCodec.encode(new Hello.Member(
                1, 7, 1, 1, 2, 5, 1, 0, Bytes.EMPTY, 9, FeatureLevels.NONE, "", 0, Contact.Kind.UNKNOWN, 0, ""));
        try (one;
                FakeNode two = started(2, node(2))) {
            one.transport.start("127.0.0.1:0", 1 << 20, one);
            awaitLogged(one, "peers will reject this certificate: " + why);
            one.transport.connect(2, two.address());
            awaitLogged(one, "no connection to node 2 at " + two.address() + ": it refused the connection: " + why);
            assertThat(two.events).isEmpty();
        }
    }

    @Test
    void the_certificate_of_another_node_at_an_address_is_reported_as_a_possible_replacement() throws IOException {
        try (FakeNode four = started(4, node(4))) {
            four.transport.connect(3, four.address());
            awaitLogged(four, "expected while another node replaces node 3");
        }
    }

    @Test
    void a_client_certificate_cannot_be_used_by_a_node() throws IOException {
        String why = "a certificate for multipaxos://orders/client/billing does not identify node 1";
        try (FakeNode one = started(1, files(authority.sign("multipaxos://orders/client/billing")));
                FakeNode two = started(2, node(2))) {
            one.transport.connect(2, two.address());
            awaitLogged(one, "it refused the connection: " + why);
            awaitLogged(two, "was refused: " + why);
            assertThat(one.happened("connected", 2)).isFalse();
        }
    }

    @Test
    void the_name_of_a_caller_is_taken_from_its_certificate() throws IOException {
        NettyTransport judging =
                NettyTransport.tls(node(2).withPlainToo(true), OPTIONS).withAuthorizer((client, action) -> true);
        try (FakeNode two = FakeNode.started(2, judging)) {
            calls(
                    two,
                    new RawSocket(connectWithTls(two, authority.sign("multipaxos://orders/client/billing"))),
                    "billing");
            calls(two, new RawSocket(connectWithTls(two, authority.sign("multipaxos://orders/node/3"))), "node/3");
            calls(two, RawSocket.connectTo(two), "");
        }
    }

    private static void calls(FakeNode node, RawSocket client, String name) throws IOException {
        try (client) {
            client.send(RawSocket.frame(Frame.HELLO, "0"));
            client.readFrame();
            int before = node.clients().size();
            client.send(RawSocket.frame(Frame.DATA, "a question"));
            node.await("the request", () -> node.clients().size() == before + 1);
            long connection = node.clients().get(before);
            assertThat(node.texts("called", connection)).containsExactly(name);
        }
    }

    @Test
    void a_node_of_another_cluster_with_the_same_authority_is_refused() throws IOException {
        String why = "a certificate for multipaxos://orders/node/2 does not identify node 2 of cluster stock";
        try (FakeNode one = started(1, files(authority.sign("multipaxos://stock/node/1")));
                FakeNode two = started(2, node(2))) {
            refuses(
                    one,
                    two,
                    "no connection to node 2 at " + two.address() + ": " + why,
                    "closed its connection: " + why);
        }
    }

    @Test
    void a_client_certificate_of_another_cluster_is_refused() throws IOException {
        String why = "a certificate for multipaxos://stock/client/billing names no node or client of cluster orders";
        try (FakeNode two = started(2, node(2));
                SSLSocket socket = connectWithTls(two, authority.sign("multipaxos://stock/client/billing"))) {
            RawSocket raw = new RawSocket(socket);
            raw.send(RawSocket.frame(Frame.HELLO, "1"));
            assertThat(raw.readFrame().body().toUtf8()).startsWith(why);
            awaitLogged(two, "was refused: " + why);
            assertThat(two.events).isEmpty();
        }
    }

    /** Opens a TLS connection that trusts the CA and presents the given certificate, if any. */
    private SSLSocket connectWithTls(FakeNode node, Authority.@Nullable Signed shown) throws IOException {
        try {
            KeyStore keys = KeyStore.getInstance("PKCS12");
            keys.load(null, null);
            if (shown != null) {
                keys.setKeyEntry("own", shown.key(), new char[0], new Certificate[] {shown.certificate()});
            }
            KeyManagerFactory managers = KeyManagerFactory.getInstance("PKIX");
            managers.init(keys, new char[0]);
            SSLContext context = SSLContext.getInstance("TLS");
            TrustManager[] trusted = {new DiagnosticTrustManager(List.of(authority.certificate))};
            context.init(managers.getKeyManagers(), trusted, null);
            return (SSLSocket) context.getSocketFactory()
                    .createSocket(new LateWriteSocket(node.port), "127.0.0.1", node.port, true);
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void a_peer_without_a_certificate_is_refused() throws IOException {
        try (FakeNode two = started(2, node(2));
                SSLSocket socket = connectWithTls(two, null)) {
            RawSocket raw = new RawSocket(socket);
            raw.send(RawSocket.frame(Frame.HELLO, "1"));
            awaitLogged(two, "was not admitted: this side rejected the TLS handshake: it presented no certificate");
            raw.send(RawSocket.frame(Frame.HELLO, "1"));
            assertThatThrownBy(raw::isClosed).isInstanceOf(SSLException.class).hasMessageContaining("certificate");
            assertThat(two.events).isEmpty();
        }
    }

    @Test
    void an_old_version_of_tls_is_refused() throws IOException {
        try (FakeNode two = started(2, node(2));
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), two.port)) {
            socket.getOutputStream().write(HELLO_OF_TLS_1_0);
            byte[] alert = socket.getInputStream().readNBytes(7);
            assertThat(alert).startsWith(0x15).endsWith(2, 70); // The alert is a fatal protocol_version.
            awaitLogged(two, "Client requested protocol TLSv1 is not enabled");
        }
    }

    @Test
    void both_sides_log_the_mismatch_when_a_plaintext_node_connects_to_a_tls_node() throws IOException {
        try (FakeNode one = FakeNode.started(1, OPTIONS, 4 << 20);
                FakeNode two = started(2, node(2))) {
            refuses(
                    one,
                    two,
                    "it refused the connection: this port requires TLS, but the connection is plaintext",
                    "was refused: this port requires TLS, but the connection is plaintext");
        }
    }

    @Test
    void both_sides_log_the_mismatch_when_a_tls_node_connects_to_a_plaintext_node() throws IOException {
        try (FakeNode one = started(1, node(1));
                FakeNode two = FakeNode.started(2, OPTIONS, 4 << 20)) {
            refuses(
                    one,
                    two,
                    "it does not use TLS, but this side does",
                    "started a TLS handshake, but this port does not use TLS");
        }
    }

    /** A client that prefers another server closes its connection, and cannot encrypt its alert yet. */
    @Test
    void a_client_that_abandons_its_handshake_is_not_reported_as_rejected() throws Exception {
        SSLEngine client = SSLContext.getDefault().createSSLEngine();
        client.setUseClientMode(true);
        ByteBuffer hello = ByteBuffer.allocate(client.getSession().getPacketBufferSize());
        client.wrap(ByteBuffer.allocate(0), hello);
        byte[] userCanceled = {21, 3, 3, 0, 2, 1, 90};
        try (FakeNode server = FakeNode.started(1, NettyTransport.tls(node(1), OPTIONS));
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port)) {
            socket.getOutputStream().write(hello.array(), 0, hello.position());
            assertThat(socket.getInputStream().read()).as("the server's hello").isEqualTo(22);
            socket.getOutputStream().write(userCanceled);

            server.await("the warning", () -> server.log("was not admitted"));
            assertThat(server.log("this side rejected")).isFalse();
            assertThat(server.log("it closed the connection during the TLS handshake"))
                    .isTrue();
        }
    }

    @Test
    void a_handshake_that_the_peer_has_abandoned_is_not_reported_as_rejected() throws Exception {
        TlsContext own =
                Objects.requireNonNull(NettyTransport.tls(node(1), OPTIONS).loadTls());
        try {
            SSLException unsent =
                    new SSLException("failure when writing TLS control frames", new ClosedChannelException());
            assertThat(TlsDiagnostics.text(unsent, own)).startsWith("it closed the connection");
        } finally {
            own.close();
        }
    }

    @Test
    void a_failure_without_a_message_is_reported_by_its_class() throws Exception {
        TlsContext own =
                Objects.requireNonNull(NettyTransport.tls(node(1), OPTIONS).loadTls());
        try {
            assertThat(TlsDiagnostics.text(new SSLException(new BufferUnderflowException()), own))
                    .endsWith("java.nio.BufferUnderflowException");
        } finally {
            own.close();
        }
    }

    @Test
    void a_client_logs_a_tls_mismatch_in_either_direction() throws IOException {
        PaxosClient.Builder<String, String> client = PaxosClient.builder(Codec.utf8(), Codec.utf8());
        try (FakeNode plain = FakeNode.started(1, OPTIONS, 4 << 20);
                FakeNode secure = started(2, node(2));
                PaxosClient<?, ?> one = client.servers(secure.address()).start();
                PaxosClient<?, ?> two = client.servers(plain.address())
                        .tls(files(authority.sign("multipaxos://orders/client/billing")))
                        .start()) {
            awaitLogged(
                    secure,
                    "cannot use server " + secure.address() + ": it refused the connection: this port requires TLS");
            awaitLogged(
                    plain, "cannot use server " + plain.address() + ": " + plain.address() + ": it does not use TLS");
            assertThat(one).isNotSameAs(two);
        }
    }

    @Test
    void a_missing_or_incomplete_tls_handshake_times_out() throws IOException {
        NettyOptions hasty = OPTIONS.withHandshakeDeadline(Duration.ofMillis(200));
        try (FakeNode two = FakeNode.started(2, NettyTransport.tls(node(2), hasty))) {
            for (byte[] beginning : new byte[][] {{}, {0x16}, {0x16, 3, 1, 0}}) {
                try (RawSocket raw = RawSocket.connectTo(two)) {
                    raw.send(beginning);
                    assertThat(raw.isClosed()).isTrue();
                }
            }
            two.await("a warning", () -> logged(Level.WARN, "was not admitted within 200 ms; closed"));
        }
    }

    @Test
    @Tag("slow")
    void frames_of_the_maximum_size_arrive_on_the_main_and_bulk_connections() throws IOException {
        try (FakeNode one = started(1, node(1));
                FakeNode two = started(2, node(2))) {
            one.connectTo(two);
            Bytes large = Bytes.wrap(new byte[4 << 20]);
            assertThat(one.transport.send(2, Bytes.EMPTY, large)).isTrue();
            one.transport.flush();
            two.await("the frame", () -> two.happened("peer", 1));
            one.await("space in the bulk queue", () -> one.transport.sendBulk(2, Bytes.EMPTY, large));
            two.await("the bulk frame", () -> two.happened("bulk", 1));
        }
    }
}
