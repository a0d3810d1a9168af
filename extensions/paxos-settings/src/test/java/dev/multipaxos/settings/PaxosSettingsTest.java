package dev.multipaxos.settings;

import static dev.multipaxos.fixtures.Cluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.CertificateAuthority;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PaxosSettingsTest {
    @Test
    void aNodeStartsFromAWindowsFileAndKubernetesVariables(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(
                directory.resolve("node.properties"),
                String.join(
                        "\r\n",
                        "\uFEFF multipaxos.id = 1 ",
                        "multipaxos.zones=a=1",
                        "multipaxos.timing.call-deadline=1s",
                        "multipaxos.storage.segmentBytes: 8 MiB",
                        "multipaxos.simulation.seed=1",
                        "other=1"));
        Map<String, String> environment = Map.of(
                "MULTIPAXOS_MEMBERS",
                "1=" + Ports.freeAddresses(1).get(0),
                "MULTIPAXOS_DIRECTORY",
                directory.resolve("data").toString(),
                "MULTIPAXOS_TIMING_CALL_DEADLINE",
                "2m",
                "MULTIPAXOS_PORT",
                "tcp://127.0.0.1:7001",
                "MULTIPAXOS_PORT_7001_TCP_PROTO",
                "tcp",
                "MULTIPAXOS_PEERS_SERVICE_PORT_HTTP",
                "80",
                "MULTIPAXOS_SERVICE_HOST",
                "127.0.0.1");
        PaxosSettings settings = PaxosSettings.load(file).overriddenBy(PaxosSettings.from(environment));
        try (var node = settings.configure(PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64()))
                .start()) {
            assertThat(node.defaultDeadline()).isEqualTo(Duration.ofMinutes(2));
            assertThat(node.propose(3L).join()).isEqualTo(3);
        }
    }

    @Test
    @Tag("extended")
    void aClusterStartsWithMachineCertificates(@TempDir Path directory) throws IOException, InterruptedException {
        assumeTrue(CertificateAuthority.isAvailable(), "OpenSSL 3 is not installed");
        CertificateAuthority authority = new CertificateAuthority(directory);
        authority.issue("member", "orders-0.test");
        Tls clientTls = authority.issue("client", "billing.test").withMembers("orders-*.test");
        String address = Ports.freeAddresses(1).get(0);
        PaxosSettings settings = PaxosSettings.from(Map.of(
                "MULTIPAXOS_CLUSTER",
                "orders",
                "MULTIPAXOS_ADDRESSES",
                address,
                "MULTIPAXOS_ADDRESS",
                address,
                "MULTIPAXOS_ZONE",
                "east",
                "MULTIPAXOS_DIRECTORY",
                directory + "/data",
                "MULTIPAXOS_TLS_CERTIFICATES",
                directory + "/member.pem",
                "MULTIPAXOS_TLS_KEY",
                directory + "/member.key",
                "MULTIPAXOS_TLS_AUTHORITIES",
                directory + "/ca.pem",
                "MULTIPAXOS_TLS_MEMBERS",
                "orders-*.test",
                "MULTIPAXOS_TLS_CLIENTS",
                "shop.test, billing.test"));
        try (var node = settings.configure(PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64()))
                        .start();
                var client = PaxosClient.builder(Codec.int64(), Codec.int64())
                        .servers(address)
                        .tls(clientTls)
                        .start()) {
            assertThat(client.propose(3L, Duration.ofMinutes(2)).join()).isEqualTo(3);
            int id = node.assignedId().join();
            // A bootstrap does not count a single zone.
            node.members().withZones(true).change(Set.of(), Set.of()).future().join();
            await(() -> !node.status().membership().zones().isEmpty());
            assertThat(node.status().membership().zones()).containsEntry(id, "east");
        }
    }

    @Test
    void theMarkerIsInTheDataDirectoryAndBootstrappingCanBeForbidden(@TempDir Path directory) throws IOException {
        String address = Ports.freeAddresses(1).get(0);
        PaxosSettings settings = PaxosSettings.from(Map.of(
                "multipaxos.cluster",
                "orders",
                "multipaxos.addresses",
                address,
                "multipaxos.address",
                address,
                "multipaxos.directory",
                directory.toString(),
                "multipaxos.require-marker",
                "VOLUME",
                "multipaxos.allow-bootstrap",
                "false"));
        assertThatThrownBy(settings.configure(PaxosHost.builder())::start)
                .hasMessageContaining(directory.resolve("VOLUME") + " does not exist");

        Files.createFile(directory.resolve("VOLUME"));
        try (var node = settings.configure(PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64()))
                .start()) {
            await(() -> node.status().health().toString().contains("forbids a new cluster"));
        }
    }

    @Test
    void errorsNameTheSetting() {
        assertRejected("multipaxos.timing.hartbeat", "1s", "nearest valid one is multipaxos.timing.heartbeat");
        assertRejected("MULTIPAXOS_DIRECTROY", "d", "nearest valid one is MULTIPAXOS_DIRECTORY");
        assertRejected("MULTIPAXOS_PORT", "7001", "is not a setting");
        assertRejected("MULTIPAXOS_ID", "2", "set twice");
        assertRejected("multipaxos.timing.tick", "10", "multipaxos.timing.tick has the invalid value");
        assertRejected("multipaxos.timing.tick", "PT", "such as PT10S");
        assertRejected("multipaxos.limits.value-bytes", "4GiB", "below 2GiB");
        assertRejected("multipaxos.tls.key", "key.pem", "multipaxos.tls.certificates must be set");
        assertRejected("multipaxos.tls.key", " ", "is empty");
        assertRejected("multipaxos.storage.encryption-required", "yes", "true or false");
        assertRejected("multipaxos.storage.encrypted-stores", "yes", "true or false");
        assertRejected("multipaxos.storage.clear-stores", "yes", "true or false");
        assertRejected("multipaxos.allow-ephemeral-storage", "yes", "true or false");
        assertRejected("multipaxos.cluster", "orders", "multipaxos.id cannot be used with multipaxos.cluster");
        assertRejected("multipaxos.addresses", "127.0.0.1:7001", "multipaxos.addresses cannot be used");
        assertRejected("multipaxos.tls.members", "a.test", "multipaxos.tls.certificates must be set");
        assertRejected("multipaxos.seeds", "127.0.0.1:7002", "multipaxos.members cannot be used");
    }

    @Test
    void aMissingEmptyOrBadSecretNeverTurnsProtectionOff() {
        assertRejected("MULTIPAXOS_TLS_SECRET", "", "is empty");
        assertRejected("multipaxos.tls.operators", "ann", "multipaxos.tls.secret must be set");
        assertThatThrownBy(() -> host(Map.of("MULTIPAXOS_TLS_SECRET", "hunter2")))
                .hasMessageContaining("multipaxos.tls.secret is invalid: the secret is too short")
                .hasMessageNotContaining("hunter2");
        assertThatThrownBy(() ->
                        host(Map.of("MULTIPAXOS_TLS_SECRET", "s".repeat(32), "MULTIPAXOS_TRANSPORT_INSECURE", "true")))
                .hasMessageContaining("multipaxos.transport.insecure cannot be true");
    }

    @Test
    void aMemberListensBeyondLoopbackOnlyWithASecretOrByChoice(@TempDir Path directory) {
        Map<String, String> open = Map.of("MULTIPAXOS_BIND", "0.0.0.0:0", "MULTIPAXOS_DIRECTORY", directory.toString());
        host(Map.of("MULTIPAXOS_BIND", "127.0.0.1:0", "MULTIPAXOS_DIRECTORY", directory.toString()))
                .start()
                .close();

        assertThatThrownBy(host(open)::start).hasMessageContaining("multipaxos.tls.secret");
        assertThatThrownBy(host(open, Map.of("MULTIPAXOS_TRANSPORT_INSECURE", "false"))::start)
                .hasMessageContaining("not a loopback");
        host(open, Map.of("MULTIPAXOS_TRANSPORT_INSECURE", "true")).start().close();
        host(open, Map.of("MULTIPAXOS_TLS_SECRET", "s".repeat(32) + "\n"))
                .start()
                .close();
    }

    @SafeVarargs
    private static PaxosHost.Builder host(Map<String, String>... sources) {
        PaxosSettings settings =
                PaxosSettings.from(Map.of("multipaxos.id", "1", "multipaxos.members", "1=127.0.0.1:7001"));
        for (Map<String, String> source : sources) {
            settings = settings.overriddenBy(PaxosSettings.from(source));
        }
        return settings.configure(PaxosHost.builder())
                .types(GroupType.of("counter", _ -> new Counter(), Codec.int64(), Codec.int64()));
    }

    @Test
    void valuesAcceptCommonSpellings() {
        assertThat(Parsers.size("64Mi")).isEqualTo(Parsers.size("64 MB")).isEqualTo(64L << 20);
        assertThat(Parsers.zones("a=1,2, b=3")).containsExactly("a=1,2", "b=3");
    }

    @Test
    void theGuideListsEveryKey() throws IOException {
        assertThat(Files.readString(Path.of("../../docs/guide/configuration.md")))
                .contains(Keys.ALL.stream().map(key -> "`" + key + "`").toList());
    }

    private static void assertRejected(String key, String value, String message) {
        Map<String, String> source = Map.of("multipaxos.id", "1", "multipaxos.members", "1=127.0.0.1:7001", key, value);
        assertThatThrownBy(() -> PaxosSettings.from(source).configure(PaxosHost.builder()))
                .hasMessageContaining(message);
    }
}
