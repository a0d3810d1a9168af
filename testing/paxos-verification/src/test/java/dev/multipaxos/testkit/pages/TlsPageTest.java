package dev.multipaxos.testkit.pages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.CertificateAuthority;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.testkit.MemoryStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Follows {@code docs/guide/tls.md}: runs its shell commands, and starts clusters with their certificates. */
@Timeout(180)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "the commands of the page need bash")
class TlsPageTest {

    private static final Path PAGE = Page.ROOT.resolve("docs/guide/tls.md");
    private static final Duration LONG = Duration.ofSeconds(60);

    private final Map<Integer, MemoryStorage> disks = new TreeMap<>();
    private final Map<Integer, PaxosNode<Long, Long>> nodes = new TreeMap<>();
    private final String[] addresses = new String[3];
    private long sum;

    @TempDir
    private Path files;

    @BeforeEach
    void run_the_commands_of_the_page() throws IOException, InterruptedException {
        assumeTrue(CertificateAuthority.isAvailable(), "OpenSSL 3 is needed to make certificates");
        for (Page.Block block : Page.read(PAGE).blocks()) {
            if (block.language().equals("sh") && !block.text().contains("paxos ")) { // A drill runs those.
                run("set -e\n" + block.text());
            }
        }
        for (int i = 0; i < addresses.length; i++) {
            addresses[i] = "127.0.0.1:" + Ports.free(1)[0];
        }
    }

    private void run(String commands) {
        Launcher.Result result =
                Launcher.of("bash", "-c", commands).directory(files).run();
        assertThat(result.code()).as(result.output()).isIn(0, 127); // With 127, a program is not installed.
    }

    @AfterEach
    void end() {
        nodes.values().forEach(PaxosNode::close);
    }

    private Tls node(int id) {
        return named("node-" + id);
    }

    private Tls named(String name) {
        return Tls.pem(files.resolve(name + ".pem"), files.resolve(name + ".key"), files.resolve("ca.pem"));
    }

    private Tls machine(String name) {
        return named(name).withMembers("*.member.orders").withClients("*.client.orders");
    }

    private PaxosNode<Long, Long> startMachine(String name, List<String> addresses, String ownAddress, Path directory) {
        Tls tls = Tls.pem(files.resolve(name + ".pem"), files.resolve(name + ".key"), files.resolve("ca.pem"))
                .withMembers("*.member.orders")
                .withClients("*.client.orders")
                .withOperators("operator.client.orders");
        return PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                .cluster("orders", addresses, ownAddress)
                .storage(FileStorage.at(directory))
                .transport(NettyTransport.tls(tls))
                .start();
    }

    private void start(int id, NettyTransport transport) {
        PaxosNode<Long, Long> before = nodes.remove(id);
        if (before != null) {
            before.close();
        }
        nodes.put(
                id,
                PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                        .member(id, Membership.of("1=" + addresses[0], "2=" + addresses[1], "3=" + addresses[2]))
                        .storage(disks.computeIfAbsent(id, none -> new MemoryStorage()))
                        .transport(transport)
                        .start());
    }

    /** Proposes a command through every member and every given client, and checks the sum. */
    @SafeVarargs
    private void add(PaxosClient<Long, Long>... clients) {
        for (PaxosNode<Long, Long> node : nodes.values()) {
            assertThat(node.propose(1L, LONG).join()).isEqualTo(++sum);
        }
        for (PaxosClient<Long, Long> client : clients) {
            assertThat(client.propose(1L, LONG).join()).isEqualTo(++sum);
            assertThat(client.read(Consistency.LINEARIZABLE, 0L, LONG).join()).isEqualTo(sum);
        }
    }

    private PaxosClient.Builder<Long, Long> client() {
        return PaxosClient.builder(Codec.int64(), Codec.int64()).servers(addresses);
    }

    /** Each message that is quoted in the page's table of handshake failures must occur in the source of a TLS test. */
    @Test
    void every_message_in_the_handshake_table_is_covered_by_a_test() throws IOException {
        StringBuilder tests = new StringBuilder();
        for (String name : new String[] {"TlsTest", "SecretTlsTest", "RenewedCertificatesTest"}) {
            for (Path source : Page.files("/" + name + ".java")) {
                tests.append(Files.readString(source).replaceAll("\"\\s*\\+\\s*\"", ""));
            }
        }
        List<String> unknown = Tables.below(Page.read(PAGE), "Handshake failures").stream()
                .flatMap(row -> row.stream().skip(1))
                .filter(cell -> cell.startsWith("`"))
                .map(cell -> cell.replace("`", ""))
                .filter(quote -> tests.indexOf(quote) < 0)
                .toList();
        assertThat(unknown).isEmpty();
    }

    @Test
    @Tag("slow")
    void a_cluster_starts_with_machine_certificates_and_reuses_one_to_replace_a_lost_disk() {
        for (int i = 1; i <= 3; i++) {
            Path directory = files.resolve("data-" + i);
            nodes.put(i, startMachine("db" + i + ".member", List.of(addresses), addresses[i - 1], directory));
        }
        add();
        nodes.values().forEach(Cluster::awaitBootstrapped);
        PaxosNode<Long, Long> lost = nodes.remove(3);
        int lostId = lost.assignedId().join();
        lost.close();

        PaxosNode<Long, Long> replacement =
                startMachine("db3.member", List.of(addresses), addresses[2], files.resolve("new-disk"));
        nodes.put(3, replacement);

        Cluster.await(LONG, () -> replacement.status().membership().members().contains(4));
        assertThat(replacement.status().membership().members()).hasSize(3).doesNotContain(lostId);
        try (PaxosClient<Long, Long> billing =
                        client().tls(machine("billing.client")).start();
                PaxosClient<Long, Long> operator =
                        client().tls(machine("operator.client")).start()) {
            add(billing);
            assertThatThrownBy(() -> billing.members().remove(4).future().join())
                    .hasMessageContaining("client billing.client.orders may not change the members");
            assertThat(operator.members().remove(4).future().join()).hasSize(2);
        }
    }

    @Test
    @Tag("extended")
    void a_rolling_restart_enables_tls_on_a_running_cluster() {
        for (int id = 1; id <= 3; id++) {
            start(id, NettyTransport.tcp());
        }
        try (PaxosClient<Long, Long> plain = client().start()) {
            add(plain);
            for (int id = 1; id <= 3; id++) {
                start(id, NettyTransport.tls(node(id).withPlainToo(true)));
                add(plain);
            }
            try (PaxosClient<Long, Long> secure =
                    client().tls(named("client-billing")).start()) {
                add(plain, secure);
                for (int id = 1; id <= 3; id++) {
                    start(id, NettyTransport.tls(node(id)));
                    add(secure);
                }
            }
        }
    }

    @Test
    @Tag("slow")
    void members_read_each_others_status_although_the_authorizer_denies_operate() {
        for (int id = 1; id <= 3; id++) {
            start(id, withExampleAuthorizer(node(id)));
        }
        add();
        PaxosNode<Long, Long> first = nodes.values().iterator().next();
        while (!first.checkStopSafety(LONG).join().isSafe()) {
            add();
        }
        assertThat(first.status().security().certificateExpiry()).isNotNull();
    }

    @Test
    @Tag("slow")
    void the_example_authorizer_permits_and_denies_the_documented_actions() throws IOException {
        Tls secret = Tls.secret(Files.readString(files.resolve("secret")));
        for (int id = 1; id <= 3; id++) {
            start(id, withExampleAuthorizer(secret));
        }
        try (PaxosClient<Long, Long> billing =
                        client().tls(Tls.token(secret.clientToken("billing"))).start();
                PaxosClient<Long, Long> operator =
                        client().tls(Tls.token(secret.clientToken("ann"))).start();
                PaxosClient<Long, Long> member = client().tls(secret).start()) {
            add(billing);
            assertThat(member.read(Consistency.LINEARIZABLE, 0L, LONG).join()).isEqualTo(sum);
            assertThatThrownBy(() -> member.propose(1L, LONG).join())
                    .hasMessageContaining("client node/member may not propose commands");
            assertThatThrownBy(() -> billing.members().remove(3).future().join())
                    .hasMessageContaining("client billing may not change the members");
            assertThat(operator.members().remove(3).future().join()).containsExactly(1, 2);
        }
    }

    private static NettyTransport withExampleAuthorizer(Tls tls) {
        NettyTransport transport = NettyTransport.tls(tls).withAuthorizer((client, action) -> switch (action) {
            case PROPOSE -> client.equals("billing");
            case READ -> true;
            case CHANGE_MEMBERS, OPERATE -> client.equals("ann");
        });
        return transport;
    }

    @Test
    @Tag("slow")
    void a_member_starts_with_the_key_store_created_by_the_documented_commands() {
        Tls keyStore = Tls.keyStore(files.resolve("db1.p12"), "secret").withMembers("*.member.orders");
        start(1, NettyTransport.tls(machine("db1.member")));
        start(1, NettyTransport.tls(keyStore));
        start(2, NettyTransport.tls(machine("db2.member")));
        start(3, NettyTransport.tls(machine("db3.member")));
        add();
    }
}
