package dev.multipaxos.micrometer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests the dashboard and the alerts against three hosts and a real Prometheus. Also uses promtool to run the unit
 * tests of the Prometheus rules.
 */
@Timeout(300)
class HostPrometheusTest {

    private final List<PaxosHost> hosts = new ArrayList<>();
    private final List<HttpServer> servers = new ArrayList<>();

    @AfterEach
    void stop() {
        servers.forEach(server -> server.stop(0));
        hosts.forEach(PaxosHost::close);
    }

    private static Path program(String name) {
        Optional<Path> program =
                Prometheus.program().map(found -> found.resolveSibling(name)).filter(Files::isExecutable);
        assumeTrue(program.isPresent(), "there is no `" + name + "` on the PATH: install Debian's package prometheus");
        return program.get();
    }

    private int start(int id, LocalNetwork network) throws IOException {
        PaxosHost host = PaxosHost.builder()
                .member(id, Membership.of("1=local:1", "2=local:2", "3=local:3"))
                .storage(new MemoryStorage())
                .transport(network.transport(id))
                .timing(Timing.defaults().withCallDeadline(Cluster.LONG))
                .types(CounterHost.TYPE)
                .start();
        hosts.add(host);
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        new PaxosMetrics(host).bindTo(registry);
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/metrics", exchange -> {
            byte[] text = registry.scrape().getBytes(UTF_8);
            exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
            exchange.sendResponseHeaders(200, text.length);
            try (OutputStream out = exchange.getResponseBody()) {
                out.write(text);
            }
        });
        server.start();
        servers.add(server);
        return server.getAddress().getPort();
    }

    private void work() {
        for (PaxosHost host : hosts) {
            var group = host.group(CounterHost.TYPE, "a");
            group.propose(1L).join();
            for (Consistency each : List.of(Consistency.LINEARIZABLE, Consistency.LOCAL)) {
                group.read(each, machine -> 1).join();
            }
            group.snapshot().join();
        }
    }

    private static boolean hasNumber(JsonNode series) {
        return series.findValues("value").stream()
                .anyMatch(value -> !value.get(1).stringValue().equals("NaN"));
    }

    /**
     * {@return the alerts that are pending or firing} {@code PaxosSlowDisk} is omitted, because the test machine's disk
     * may really be slow.
     */
    private static Set<String> active(Prometheus prometheus) {
        try {
            Set<String> names = new TreeSet<>(prometheus.ask("/api/v1/alerts").findValuesAsString("alertname"));
            names.remove("PaxosSlowDisk");
            return names;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The queries return data, idle hosts raise no alert, and the expected alerts appear when hosts stop. */
    @Test
    @Tag("extended")
    void the_dashboard_and_the_alerts_work_for_hosts(@TempDir Path directory) throws IOException {
        Path program = program("prometheus");
        LocalNetwork network = new LocalNetwork(1);
        List<Integer> ports = List.of(start(1, network), start(2, network), start(3, network));
        try (Prometheus prometheus = new Prometheus(program, directory, PrometheusTest.ALERTS, ports)) {
            hosts.get(0).create(CounterHost.TYPE, "a", 3).join();
            Cluster.await(() -> hosts.stream().allMatch(host -> host.status().groups() == 1));
            Cluster.await(prometheus::isReady);
            Set<String> queries = PrometheusTest.dashboard();
            queries.addAll(PrometheusTest.alerts());
            // Skip the queries that return no data here. One alert excludes hosts with the filter group!="hosts". The
            // time of the latest snapshot is missing too, because the catalog (the group that lists all other groups)
            // takes its first snapshot only when the journal is compacted.
            queries.removeIf(query -> query.contains("group!=") || query.contains("paxos_snapshot_time_seconds"));
            for (String query : queries) {
                while (!hasNumber(prometheus.query(query))) {
                    work();
                }
            }

            while (prometheus.query("paxos_host_groups_resting == 1").size() < 3
                    || !active(prometheus).isEmpty()) {
                Cluster.await(
                        () -> hosts.stream().allMatch(host -> host.status().resting() == 1));
            }
            hosts.get(2).close();
            Cluster.await(
                    () -> active(prometheus).equals(Set.of("PaxosMemberUnreachable", "PaxosGroupsUnderReplicated")));
            hosts.get(1).close();
            Cluster.await(() -> active(prometheus).containsAll(Set.of("PaxosCatalogNoLeader", "PaxosNotReady")));
            assertThat(active(prometheus)).doesNotContain("PaxosNoLeader", "PaxosNodeFailed");
            assertThat(prometheus.ask("/api/v1/rules").findValuesAsString("health"))
                    .containsOnly("ok");
        }
    }

    @Test
    void the_alerts_of_hosts_pass_their_rule_tests() {
        String output = Launcher.of(
                        program("promtool").toString(), "test", "rules", "src/test/resources/host-alerts-test.yml")
                .run()
                .assertCode(0);

        assertThat(output).contains("SUCCESS");
    }
}
