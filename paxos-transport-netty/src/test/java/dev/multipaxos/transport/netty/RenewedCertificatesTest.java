package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.CertificateStatus;
import dev.multipaxos.transport.netty.tls.Authority;
import dev.multipaxos.transport.netty.tls.Authority.Signed;
import dev.multipaxos.transport.netty.tls.Certificates;
import dev.multipaxos.transport.netty.tls.DiagnosticTrustManager;
import dev.multipaxos.transport.netty.tls.TlsThreads;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the renewal of certificates on running nodes, and certificates that expire. */
@Timeout(60)
@Tag("long")
class RenewedCertificatesTest extends LeakChecked {

    private static final String ONE = "multipaxos://orders/node/1";
    private static final String TWO = "multipaxos://orders/node/2";

    private final Authority authority = new Authority("our authority");

    @TempDir
    private Path directory;

    private FakeNode started(int id, Signed certificate) throws IOException {
        Tls tls = certificate.files(directory.resolve("node-" + id), authority).withCheckEvery(Duration.ofMillis(20));
        return FakeNode.started(id, NettyTransport.tls(tls));
    }

    /** {@return the serial number of the certificate that a node currently presents to new connections} */
    private BigInteger presentedSerial(FakeNode node) throws IOException {
        try {
            SSLContext any = SSLContext.getInstance("TLS");
            any.init(null, new TrustManager[] {new DiagnosticTrustManager(List.of(authority.certificate))}, null);
            try (SSLSocket socket = (SSLSocket)
                    any.getSocketFactory().createSocket(new LateWriteSocket(node.port), "127.0.0.1", node.port, true)) {
                return ((X509Certificate) socket.getSession().getPeerCertificates()[0]).getSerialNumber();
            }
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    @Tag("slow")
    void certificates_are_renewed_under_load_and_no_connection_is_lost() throws IOException {
        try (FakeNode one = started(1, authority.sign(ONE));
                FakeNode two = started(2, authority.sign(TWO))) {
            one.connectTo(two);
            AtomicBoolean enough = new AtomicBoolean();
            long[] sent = new long[1];
            Thread load = new Thread(() -> {
                while (!enough.get()) {
                    if (one.transport.send(2, Bytes.EMPTY, Bytes.utf8("frame " + sent[0]))) {
                        sent[0]++;
                    }
                    one.transport.flush();
                    long before = sent[0];
                    two.await("frames", () -> two.frames > before - 1_000);
                }
            });
            load.start();
            for (int round = 0; round < 3; round++) {
                Signed renewed = authority.sign(TWO);
                renewed.files(directory.resolve("node-2"), authority);
                authority.sign(ONE).files(directory.resolve("node-1"), authority);
                awaitRenewal(two, renewed);
                assertThat(presentedSerial(two)).isEqualTo(renewed.certificate().getSerialNumber());
            }
            enough.set(true);
            join(load);
            two.await("all frames", () -> two.frames == sent[0]);
            assertThat(one.happened("disconnected", 2)).isFalse();
            assertThat(two.count("inboundHello", 1)).isEqualTo(1);
        }
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private static void join(Thread thread) {
        try {
            thread.join();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    @Tag("slow")
    void an_unusable_renewal_is_logged_and_the_previous_certificate_stays_in_use() throws IOException {
        Signed former = authority.sign(ONE);
        try (FakeNode one = started(1, former)) {
            Path files = directory.resolve("node-1");
            Path file = files.resolve("cert.pem");
            Signed renewed = authority.sign(ONE);
            String content = Authority.pem(renewed.certificate());

            Files.writeString(file, content.substring(0, 100));
            awaitWarning(one, "cert.pem ends in the middle of a block");
            Files.writeString(file, content);
            awaitWarning(one, "the key does not belong to the certificate");
            // The files are replaced one at a time, and the node may read them at any moment. If it found the renewed
            // key together with the renewed certificate, it would start using that valid pair too early. The renewed
            // key is therefore not written until the last step, where the renewal should succeed.
            new Authority("another authority").sign(ONE).files(files, authority);
            awaitWarning(one, "peers would reject the certificate, because the certificate of CN=of " + ONE);
            authority.sign("multipaxos://stock/node/1").files(files, authority);
            awaitWarning(one, "the certificate is for cluster stock, but this process belongs to orders");
            assertThat(presentedSerial(one)).isEqualTo(former.certificate().getSerialNumber());

            renewed.files(files, authority);
            awaitRenewal(one, renewed);
            assertThat(presentedSerial(one)).isEqualTo(renewed.certificate().getSerialNumber());
        }
    }

    @Test
    void a_renewal_with_the_certificate_of_another_node_is_not_used() throws IOException {
        Path files = directory.resolve("node-1");
        Tls tls = authority.sign(ONE).files(files, authority).withCheckEvery(Duration.ofMillis(20));
        try (FakeNode two = started(2, authority.sign(TWO));
                Certificates certificates = Certificates.load(tls.settings(), "test")) {
            certificates.begin(() -> 1);
            BigInteger former = certificates.own().getSerialNumber();
            authority.sign(TWO).files(files, authority);
            awaitWarning(two, "does not identify node 1 of cluster orders");
            assertThat(certificates.own().getSerialNumber()).isEqualTo(former);
        }
    }

    @Test
    void the_status_lists_the_trust_path_and_reports_files_that_would_break_a_restart() throws IOException {
        Authority intermediate = authority.intermediate("intermediate");
        Authority unrelated = new Authority("unrelated");
        Signed leaf = intermediate.sign(Instant.now().plusSeconds(3_600), ONE);
        Tls tls = leaf.files(directory, unrelated, authority).withCheckEvery(Duration.ofMillis(20));
        Path file = directory.resolve("cert.pem");
        Files.writeString(file, Authority.pem(intermediate.certificate), StandardOpenOption.APPEND);
        NettyTransport transport = NettyTransport.tls(tls);
        assertThat(transport.certificateStatus()).isEqualTo(CertificateStatus.NONE);
        try (FakeNode one = FakeNode.started(1, transport)) {
            CertificateStatus first = transport.certificateStatus();
            assertThat(first.problem()).isEmpty();
            assertThat(first.certificates())
                    .map(CertificateStatus.Certificate::name)
                    .containsExactly(
                            "CN=of " + ONE + " in " + file,
                            "CN=intermediate in " + file,
                            "CN=our authority in " + directory.resolve("ca.pem"));
            assertThat(first.certificates().get(0).notAfterMillis())
                    .isEqualTo(leaf.certificate().getNotAfter().toInstant().toEpochMilli());

            Files.delete(directory.resolve("key.pem"));
            one.await(
                    "the problem", () -> transport.certificateStatus().problem().contains("key.pem"));
            assertThat(transport.certificateStatus().certificates()).isEqualTo(first.certificates());

            authority.sign(ONE).files(directory, authority);
            one.await(
                    "the renewal",
                    () -> transport.certificateStatus().certificates().size() == 2);
            assertThat(transport.certificateStatus().problem()).isEmpty();
        }
    }

    @Test
    void the_status_reports_a_start_with_a_certificate_whose_intermediate_is_missing() throws IOException {
        try (FakeNode one = started(1, authority.intermediate("intermediate").sign(ONE))) {
            assertThat(one.transport.certificateStatus().problem())
                    .contains("cert.pem", "issued by CN=intermediate", "not signed by any trusted CA");
            authority.sign(ONE).files(directory.resolve("node-1"), authority);
            one.await(
                    "no problem",
                    () -> one.transport.certificateStatus().problem().isEmpty());
        }
    }

    private static void awaitRenewal(FakeNode node, Signed renewed) {
        String serial = renewed.certificate().getSerialNumber().toString(16);
        node.await(
                "the renewal", () -> logged(Level.INFO, "new connections use the new certificate " + serial + " of"));
    }

    private static void awaitWarning(FakeNode node, String text) {
        node.await("'" + text + "'", () -> logged(Level.WARN, text));
    }

    @Test
    void the_ca_can_be_rotated_while_nodes_run() throws IOException {
        Authority next = new Authority("the next authority");
        Signed formerOne = authority.sign(ONE);
        Signed formerTwo = authority.sign(TWO);
        try (FakeNode one = started(1, formerOne);
                FakeNode two = started(2, formerTwo)) {
            one.connectTo(two);
            renew(one, formerOne, authority, next);
            renew(two, formerTwo, authority, next);
            assertThat(loggedTimes(Level.INFO, ", and trust [CN=our authority, CN=the next authority]"))
                    .isEqualTo(2);
            renew(one, next.sign(ONE), authority, next);
            two.connectTo(one); // Node 1 has a certificate from the new CA, and node 2 from the old CA.
            Signed nextTwo = next.sign(TWO);
            renew(two, nextTwo, authority, next);
            renew(two, nextTwo, next);
            assertThat(one.happened("disconnected", 2)).isFalse();
            Tls late = authority.sign("multipaxos://orders/node/3").files(directory.resolve("node-3"), authority, next);
            try (FakeNode stranger = FakeNode.started(3, NettyTransport.tls(late))) {
                stranger.transport.connect(2, two.address());
                awaitWarning(two, "issued by CN=our authority, is not trusted");
            }
        }
    }

    private void renew(FakeNode node, Signed certificate, Authority... trusted) throws IOException {
        String renewal = "new connections use the new certificate";
        long before = loggedTimes(Level.INFO, renewal);
        certificate.files(directory.resolve("node-" + node.id), trusted);
        node.await("the renewal", () -> loggedTimes(Level.INFO, renewal) > before);
    }

    @Test
    void a_certificate_that_expires_within_30_days_causes_a_warning() throws IOException {
        Instant soon = Instant.now().plus(Duration.ofDays(29));
        Instant later = Instant.now().plus(Duration.ofDays(31));
        started(1, authority.sign(later, ONE)).close();
        try (FakeNode two = started(2, authority.sign(soon, TWO))) {
            awaitWarning(
                    two,
                    "the certificate of CN=of " + TWO + " expires on "
                            + soon.toString().substring(0, 19));
            assertThat(loggedTimes(Level.WARN, "expires on")).isEqualTo(1);
        }
    }

    @Test
    void a_node_with_an_expired_certificate_logs_a_warning_and_connects_after_renewal() throws IOException {
        try (FakeNode one = started(1, authority.sign(Instant.now().minusSeconds(60), ONE));
                FakeNode two = started(2, authority.sign(TWO))) {
            awaitWarning(one, "peers will reject this certificate: the certificate of CN=of " + ONE);
            one.transport.connect(2, two.address());
            awaitWarning(one, "this side's certificate has expired");
            authority.sign(ONE).files(directory.resolve("node-1"), authority);
            one.await("a connection", () -> one.happened("connected", 2));
        }
    }

    @Test
    void frames_are_delivered_while_tls_handshakes_are_queued() throws IOException {
        Tls tls = authority.sign(TWO).files(directory.resolve("node-2"), authority);
        NettyTransport transport = NettyTransport.tls(tls);
        CountDownLatch busy = new CountDownLatch(1);
        try (FakeNode one = started(1, authority.sign(ONE));
                FakeNode two = FakeNode.started(2, transport);
                FakeNode three = started(3, authority.sign("multipaxos://orders/node/3"))) {
            one.connectTo(two);
            try {
                TlsThreads threads = Objects.requireNonNull(transport.loadTls()).threads();
                for (int i = 0; i < TlsThreads.COUNT; i++) {
                    threads.execute(() -> await(busy));
                }
                three.transport.connect(2, two.address());
                three.await("a queued handshake", threads::isBusy);
                for (int i = 1; i <= 100; i++) {
                    int frames = i;
                    assertThat(one.send(2, "heartbeat")).isTrue();
                    two.await("a heartbeat", () -> two.frames == frames);
                }
                assertThat(two.happened("inboundHello", 3)).isFalse();
            } finally {
                busy.countDown();
            }
            three.await("a connection", () -> three.happened("connected", 2));
        }
    }
}
