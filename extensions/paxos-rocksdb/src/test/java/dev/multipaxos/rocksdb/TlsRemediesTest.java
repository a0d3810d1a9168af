package dev.multipaxos.rocksdb;

import static dev.multipaxos.fixtures.CertificateAuthority.openssl;
import static dev.multipaxos.rocksdb.GrownCluster.eventually;
import static dev.multipaxos.rocksdb.GrownCluster.files;
import static dev.multipaxos.rocksdb.Machine.Kind.NODE;
import static dev.multipaxos.rocksdb.Machine.Kind.NODE_WITH_STORE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.fixtures.CertificateAuthority;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.Tls;
import dev.multipaxos.util.Directories;
import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Executes the remedies for unusable certificates. */
class TlsRemediesTest extends RemedyTestBase {

    @Test
    void certificate_files_are_replaced_while_their_member_waits_to_rebuild_its_store() throws Exception {
        assumeTrue(CertificateAuthority.isAvailable(), "needs OpenSSL 3");
        GrownCluster cluster = grown(NODE_WITH_STORE);
        Path files = Files.createDirectory(cluster.path("tls"));
        CertificateAuthority authority = new CertificateAuthority(files);
        for (int id = 1; id <= 3; id++) {
            Tls tls = authority.issue("node-" + id, "multipaxos://grown/node/" + id);
            cluster.machine(id).transport = () -> NettyTransport.tls(tls);
        }
        cluster.start(2, 3);
        Machine first = cluster.machine(1);
        Directories.delete(first.store);
        Path valid = Files.move(files.resolve("node-1.pem"), files.resolve("valid.pem"));
        Files.copy(files.resolve("node-2.pem"), files.resolve("node-1.pem"));
        assertThat(cluster.failedStart(1)).contains("the key does not belong to the certificate");

        openssl(files, "x509 -x509toreq -in valid.pem -key node-1.key -copy_extensions copy -out request");
        openssl(files, "x509 -req -in request -CA ca.pem -CAkey ca.key -copy_extensions copy -days 0 -out node-1.pem");
        X509Certificate expiring = (X509Certificate) CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(Files.readAllBytes(files.resolve("node-1.pem"))));
        eventually(() -> assertThatThrownBy(expiring::checkValidity).isInstanceOf(CertificateExpiredException.class));
        cluster.start(1);
        eventually(() -> assertThat(first.health().toString()).contains("expired at", "until the files are replaced"));
        assertThat(first.status().peers().connected()).isEmpty();

        Files.move(valid, files.resolve("node-1.pem"), StandardCopyOption.REPLACE_EXISTING);
        cluster.assertWhole(1, 2, 3);
        eventually(
                () -> assertThat(first.health().has(Reason.CERTIFICATE_INVALID)).isFalse());
    }

    @Test
    void a_wrong_authority_a_wrong_identity_and_a_missing_certificate_are_corrected() throws Exception {
        assumeTrue(CertificateAuthority.isAvailable(), "needs OpenSSL 3");
        GrownCluster cluster = grown(NODE);
        Path files = Files.createDirectory(cluster.path("tls"));
        Path others = Files.createDirectory(cluster.path("other-tls"));
        CertificateAuthority authority = new CertificateAuthority(files);
        for (int id = 2; id <= 3; id++) {
            Tls tls = authority.issue("node-" + id, "multipaxos://grown/node/" + id);
            cluster.machine(id).transport = () -> NettyTransport.tls(tls);
        }
        cluster.start(2, 3);
        cluster.assertWhole(2, 3);
        Machine first = cluster.machine(1);
        assertRefused(cluster, "the connecting side needs the secret, a token or a certificate (NettyTransport.tls");
        Tls misnamed = authority.issue("node-1", "multipaxos://grown/node/7");
        first.transport = () -> NettyTransport.tls(misnamed);
        assertRefused(cluster, "requires the URI multipaxos://grown/node/1 among its subject alternative names");

        Tls foreign = new CertificateAuthority(others).issue("node-1", "multipaxos://grown/node/1");
        first.transport = () -> NettyTransport.tls(foreign);
        String both = Files.readString(files.resolve("ca.pem")) + Files.readString(others.resolve("ca.pem"));
        Files.writeString(others.resolve("ca.pem"), both);
        assertRefused(cluster, "It must trust the CA");

        cluster.stopAll();
        Files.writeString(files.resolve("ca.pem"), both);
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
    }

    @Test
    void a_cluster_migrates_to_tls_and_a_certificate_that_is_not_valid_yet_is_replaced() throws Exception {
        assumeTrue(CertificateAuthority.isAvailable(), "needs OpenSSL 3");
        GrownCluster cluster = grown(NODE);
        Path files = Files.createDirectory(cluster.path("tls"));
        CertificateAuthority authority = new CertificateAuthority(files);
        List<Tls> all = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            all.add(authority.issue("node-" + id, "multipaxos://grown/node/" + id));
        }
        cluster.start(2, 3);
        Machine first = cluster.machine(1);
        first.transport = () -> NettyTransport.tls(all.get(0));
        assertRefused(cluster, "its members need Tls.withPlainToo(true)");
        for (boolean plainToo : List.of(true, false)) {
            cluster.restart(
                    machine -> machine.transport =
                            () -> NettyTransport.tls(all.get(machine.id - 1).withPlainToo(plainToo)),
                    1,
                    2,
                    3);
        }

        first.stop();
        Path valid = Files.move(files.resolve("node-1.pem"), files.resolve("valid.pem"));
        Files.createFile(files.resolve("index"));
        Files.writeString(files.resolve("ca.cnf"), """
                [issuer]
                database = index
                serial = serial
                default_md = sha256
                copy_extensions = copy
                policy = any
                [any]
                """);
        openssl(files, "x509 -x509toreq -in valid.pem -key node-1.key -copy_extensions copy -out request");
        openssl(
                files,
                "ca -batch -notext -config ca.cnf -name issuer -cert ca.pem -keyfile ca.key -rand_serial -outdir ."
                        + " -subj /CN=node -preserveDN -startdate 21000101000000Z -enddate 21010101000000Z -in request -out node-1.pem");
        cluster.start(1);
        eventually(() ->
                assertThat(first.health().toString()).contains("is not valid before", "replace the certificate files"));
        first.stop();
        Files.move(valid, files.resolve("node-1.pem"), StandardCopyOption.REPLACE_EXISTING);
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
    }

    /** Starts machine 1, waits for a warning of any member, and stops the machine again. */
    private static void assertRefused(GrownCluster cluster, String advice) {
        try (Warnings warnings = new Warnings()) {
            cluster.start(1);
            warnings.await(advice);
            assertThat(cluster.machine(1).health().isReady()).isFalse();
            cluster.machine(1).stop();
        }
    }
}
