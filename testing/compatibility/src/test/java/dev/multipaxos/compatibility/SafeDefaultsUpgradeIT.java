package dev.multipaxos.compatibility;

import static dev.multipaxos.compatibility.Protection.CERTIFICATE;
import static dev.multipaxos.compatibility.Protection.CERTIFICATE_WITH_OPERATORS;
import static dev.multipaxos.compatibility.Protection.INSECURE;
import static dev.multipaxos.compatibility.Protection.NONE;
import static dev.multipaxos.compatibility.Protection.SECRET;
import static dev.multipaxos.compatibility.Protection.SECRET_WITH_PLAINTEXT;
import static dev.multipaxos.compatibility.Protection.TOKEN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.fixtures.CertificateAuthority;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the changelog's "Upgrade to safe defaults", member by member and under load. No call may fail or be lost. The
 * members' addresses are not written as loopback, but a hosts file resolves them to 127.0.0.1.
 */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD) // a program that hangs cannot be interrupted
@Tag("slow")
class SafeDefaultsUpgradeIT {

    /** The last release that allows plaintext at any address, and lets every client operate. */
    private static final String RELEASE = "8685de0a2";

    private static final Path PROGRAMS = Version.location(ProtectedMember.class);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path place;

    private List<String> addresses;
    private MixedCluster cluster;

    @BeforeEach
    void createCluster() throws IOException {
        Files.writeString(place.resolve("hosts"), "127.0.0.1 localhost db1.test db2.test db3.test\n");
        int[] ports = Ports.free(3);
        addresses = IntStream.rangeClosed(1, 3)
                .mapToObj(id -> "db" + id + ".test:" + ports[id - 1])
                .toList();
        cluster = new MixedCluster(place);
        cluster.configure(
                "1=%s,2=%s,3=%s".formatted(addresses.toArray()), ProtectedMember.class, ProtectedClient.class);
    }

    @AfterEach
    void killAll() {
        cluster.killAll();
    }

    @Test
    void a_plaintext_cluster_chooses_plaintext_and_a_member_rolls_back() throws IOException {
        startRelease(NONE);

        cluster.stop(1);
        cluster.start(1, today(NONE));
        assertThat(cluster.member(1).awaitExit())
                .as("the exit code of a member that has missed the step")
                .isNotZero();
        assertThat(cluster.log(1)).contains("NettyTransport.insecure()");

        upgradeAndRollBack(today(INSECURE), release(NONE));
        rollOut(today(INSECURE));
        cluster.startClient("now", 2, today(INSECURE));
        assertThat(operate(release(NONE), "operator", 1, "snapshot", "backup"))
                .containsExactly("snapshot: done", "backup: done");
        cluster.stopClientsAndVerify();
    }

    @Test
    @Tag("extended")
    void a_plaintext_cluster_moves_to_a_secret() throws IOException {
        moveToSecret();

        assertThat(operate(release(NONE), "operator", 1, "status"))
                .singleElement()
                .asString()
                .contains("this port requires TLS");
        assertThat(operate(today(TOKEN), "operator", 1, "snapshot", "backup"))
                .containsExactly("snapshot: done", "backup: done");
        cluster.stopClientsAndVerify();
    }

    @Test
    @Tag("extended")
    void a_cluster_with_a_secret_returns_to_plaintext() throws IOException {
        moveToSecret();

        rollOut(today(SECRET_WITH_PLAINTEXT));
        replaceClient("now", "again", release(NONE));
        rollOut(today(INSECURE));
        cluster.stopClientsAndVerify();
    }

    private void moveToSecret() throws IOException {
        String secret = "fPq0mT3xJ8vKc1WZr5yBn7LhD2sGa9UeXo4iYt6NwME=\n";
        Files.writeString(place.resolve("secret"), secret);
        Files.writeString(place.resolve("billing.token"), Tls.secret(secret).clientToken("billing"));
        Files.writeString(place.resolve("operator.token"), Tls.secret(secret).operatorToken("ann"));
        startRelease(NONE);

        upgradeAndRollBack(today(SECRET_WITH_PLAINTEXT), release(NONE));
        rollOut(today(SECRET_WITH_PLAINTEXT));
        replaceClient("then", "now", today(TOKEN));
        rollOut(today(SECRET));
    }

    @Test
    @Tag("extended")
    void a_cluster_with_certificates_lists_its_operator_and_a_member_rolls_back() throws IOException {
        assumeTrue(CertificateAuthority.isAvailable(), "OpenSSL 3 is not installed");
        CertificateAuthority authority = new CertificateAuthority(place);
        for (int id = 1; id <= 3; id++) {
            authority.issue("db" + id, "db" + id + ".member.orders");
        }
        authority.issue("billing", "billing.client.orders");
        authority.issue("operator", "operator.client.orders");
        startRelease(CERTIFICATE);
        assertThat(operate(release(CERTIFICATE), "billing", 1, "backup")).containsExactly("backup: done");

        upgradeAndRollBack(today(CERTIFICATE_WITH_OPERATORS), release(CERTIFICATE));
        rollOut(today(CERTIFICATE_WITH_OPERATORS));
        cluster.startClient("now", 2, today(CERTIFICATE));
        for (Version tool : List.of(release(CERTIFICATE), today(CERTIFICATE))) {
            assertThat(operate(tool, "operator", 1, "snapshot", "backup"))
                    .containsExactly("snapshot: done", "backup: done");
            assertThat(operate(tool, "billing", 1, "status", "snapshot", "backup", "removal"))
                    .hasSize(4)
                    .startsWith("status: done")
                    .elements(1, 2, 3)
                    .allSatisfy(outcome -> assertThat(outcome).contains("billing.client.orders", "may not"));
        }

        cluster.stopClientsAndVerify();
        assertThat(operate(release(CERTIFICATE), "operator", 2, "removal")).containsExactly("removal: done");
    }

    private void startRelease(Protection protection) {
        for (int id = 1; id <= 3; id++) {
            cluster.start(id, release(protection));
        }
        cluster.startClient("then", 2, release(protection));
        cluster.awaitMore();
        for (int id = 1; id <= 3; id++) {
            cluster.awaitCaughtUp(id);
        }
    }

    /** A rollback is possible only while another member still runs the release. */
    private void upgradeAndRollBack(Version today, Version release) {
        cluster.replace(1, today);
        cluster.replace(1, release);
    }

    private void rollOut(Version version) {
        for (int id = 1; id <= 3; id++) {
            cluster.replace(id, version);
        }
    }

    /** The new client writes before the old one stops, so the load never pauses. */
    private void replaceClient(String oldName, String newName, Version version) {
        cluster.startClient(newName, 2, version);
        cluster.awaitMore();
        cluster.retireClient(oldName);
    }

    /** {@return the outcomes of a {@link ProtectedOperator}'s operations at a member} */
    private List<String> operate(Version version, String name, int member, String... operations) {
        return Launcher.java(ProtectedOperator.class)
                .options(Launcher.SHORT_RUN)
                .options(version.options())
                .classPath(version.classPathText())
                .arguments(name, addresses.get(member - 1))
                .arguments(operations)
                .errorLog(place.resolve("operator.log"))
                .run()
                .assertCode(0)
                .lines()
                .toList();
    }

    private Version release(Protection protection) {
        return configured(Version.earlier(RELEASE, PROGRAMS), protection);
    }

    private Version today(Protection protection) {
        return configured(Version.today(PROGRAMS), protection);
    }

    private Version configured(Version version, Protection protection) {
        return version.withOptions(protection.options(place))
                .withOptions("-Djdk.net.hosts.file=" + place.resolve("hosts"));
    }
}
