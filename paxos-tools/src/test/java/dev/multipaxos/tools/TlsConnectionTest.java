package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.fixtures.CertificateAuthority;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Connects to a member over TLS. */
@Timeout(120)
class TlsConnectionTest {

    private static final String KEY = " -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";

    @TempDir
    private Path files;

    private void openssl(String arguments) throws IOException, InterruptedException {
        CertificateAuthority.openssl(files, arguments);
    }

    private void sign(String name, String uri) throws IOException, InterruptedException {
        openssl("req -x509 -days 365 -CA ca.pem -CAkey ca.key -subj /CN=" + name + " -addext basicConstraints=CA:FALSE"
                + " -addext subjectAltName=URI:multipaxos://orders/" + uri + " -keyout " + name + ".key -out " + name
                + ".pem" + KEY);
    }

    @Test
    void a_command_uses_the_certificates_from_a_settings_file_and_fails_without_them()
            throws IOException, InterruptedException {
        assumeTrue(CertificateAuthority.isAvailable(), "OpenSSL 3 is needed to make certificates");
        openssl("req -x509 -days 365 -subj /CN=authority -keyout ca.key -out ca.pem" + KEY);
        sign("node", "node/1");
        sign("operator", "client/operator");
        Tls tls = Tls.pem(files.resolve("node.pem"), files.resolve("node.key"), files.resolve("ca.pem"));
        try (Cluster cluster = new Cluster(1).overTcp().onFiles(files)) {
            cluster.customizer = (id, builder) -> builder.transport(NettyTransport.tls(tls));
            cluster.startAll();
            String at = cluster.address(1);
            Path settings = Files.writeString(
                    files.resolve("settings"),
                    "at = " + at + "\ntimeout = 60\ncertificate = operator.pem\nkey = operator.key\ntrust = ca.pem\n");
            CommandOutput result = paxos("members", "--config", settings.toString());
            assertThat(result.code()).as(result.err()).isZero();
            assertThat(result.out()).startsWith("1  " + at);

            Files.writeString(files.resolve("operator.key"), "no key");
            CommandOutput wrong = paxos("status", "--config", settings.toString());
            assertThat(wrong.code()).isEqualTo(2);
            assertThat(wrong.err()).contains("operator.key");

            CommandOutput without = paxos("members", "--at", at, "--timeout", "300ms");
            assertThat(without.code()).isEqualTo(3);
            assertThat(without.err()).contains(at + ": ");
        }
    }

    @Test
    @Tag("slow")
    void a_command_verifies_members_by_their_machine_names() throws IOException, InterruptedException {
        assumeTrue(CertificateAuthority.isAvailable(), "OpenSSL 3 is needed to make certificates");
        CertificateAuthority authority = new CertificateAuthority(files);
        Tls tls =
                authority.issue("node", "*.meta.svc").withMembers("*.meta.svc").withClients("operator.svc");
        authority.issue("operator", "operator.svc");
        try (Cluster cluster = new Cluster(2).overTcp().onFiles(files)) {
            cluster.customizer = (id, builder) -> builder.transport(NettyTransport.tls(tls));
            cluster.startAll();
            String settings = Files.writeString(
                            files.resolve("settings"),
                            "at = " + cluster.address(1) + "\ntimeout = 60\ncertificate = operator.pem\n"
                                    + "key = operator.key\ntrust = ca.pem\nmember-names = old.svc, *.meta.svc\n")
                    .toString();
            CommandOutput result = paxos("members", "--config", settings);
            assertThat(result.code()).as(result.err()).isZero();

            CommandOutput malformed = paxos("members", "--config", settings, "--member-names", "meta:7001");
            assertThat(malformed.code()).isEqualTo(2);
            assertThat(malformed.err()).contains("--member-names", "is not a name pattern");
            assertThat(paxos("members", "--at", cluster.address(1), "--member-names", "meta")
                            .err())
                    .contains("TLS needs --certificate");
        }
    }
}
