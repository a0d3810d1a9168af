package dev.multipaxos.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Runs the queries of the dashboard and the alerts against a real Prometheus. */
@Timeout(300)
class PrometheusTest {

    private static final Path FILES = Path.of("src/main/resources/dev/multipaxos/micrometer");
    static final Path ALERTS = FILES.resolve("alerts.yml");

    private static final Pattern RULE = Pattern.compile("(?m)^ *expr: (.*) (?:==|>) [0-9.]+$");

    /** {@return all queries of the dashboard, with Grafana's variables substituted} */
    static Set<String> dashboard() throws IOException {
        Set<String> queries = new LinkedHashSet<>();
        JsonNode board =
                new ObjectMapper().readTree(FILES.resolve("dashboard.json").toFile());
        for (JsonNode query : board.findValues("expr")) {
            queries.add(query.stringValue()
                    .replace("$__rate_interval", "20s")
                    .replace("$job", "sums")
                    .replace("$group", ".*"));
        }
        assertThat(queries).hasSizeGreaterThan(20).noneMatch(query -> query.contains("$"));
        return queries;
    }

    /** {@return the expression that each alert compares with its threshold} */
    static Set<String> alerts() throws IOException {
        String text = Files.readString(ALERTS);
        Set<String> queries = new LinkedHashSet<>();
        Matcher rule = RULE.matcher(text);
        while (rule.find()) {
            queries.add(rule.group(1));
        }
        assertThat(queries)
                .hasSameSizeAs(
                        text.lines().filter(line -> line.contains("expr:")).toList());
        return queries;
    }

    @Test
    void every_query_of_a_timer_also_reads_the_milliseconds_of_the_otlp_registry() throws IOException {
        Set<String> queries = dashboard();
        queries.addAll(alerts());
        queries.removeIf(query -> !query.matches(".*_seconds_(bucket|count|sum|max).*"));

        assertThat(queries)
                .hasSizeGreaterThan(5)
                .allMatch(query -> query.matches(".* or .*_milliseconds.* / 1000\\)?"));
    }

    private static boolean isForHostsOnly(String query) {
        return query.contains("group=\"hosts\"") || (query.contains("paxos_host_") && !query.contains("paxos_problem"));
    }

    private static void work(PaxosNode<Long, Long> node) {
        node.propose(1L).join();
        for (Consistency each : Consistency.values()) {
            node.read(each, () -> 1).join();
        }
        node.snapshot().join();
    }

    /** {@return whether the result has at least one series and no value is NaN} */
    private static boolean hasNumbers(JsonNode series) {
        boolean all = !series.isEmpty();
        for (JsonNode each : series) {
            all &= !each.get("value").get(1).stringValue().equals("NaN");
        }
        return all;
    }

    @Test
    @Tag("extended")
    void every_query_returns_data_and_an_alert_fires_when_a_node_fails(@TempDir Path directory) throws IOException {
        Optional<Path> program = Prometheus.program();
        assumeTrue(
                program.isPresent(),
                "there is no `prometheus` on the PATH: install Debian's package of that name, or conda-forge's");
        List<HttpServer> servers = new ArrayList<>();
        try (Cluster cluster = new Cluster(3).startAll()) {
            for (PaxosNode<Long, Long> node : cluster.nodes.values()) {
                servers.add(MetricsServer.serve(node, 0));
            }
            List<Integer> ports = servers.stream()
                    .map(server -> server.getAddress().getPort())
                    .toList();
            try (Prometheus prometheus = new Prometheus(program.get(), directory, ALERTS, ports)) {
                Cluster.await(prometheus::isReady);
                Set<String> queries = dashboard();
                queries.addAll(alerts());
                queries.removeIf(PrometheusTest::isForHostsOnly);
                for (String query : queries) {
                    while (!hasNumbers(prometheus.query(query))) {
                        cluster.nodes.values().forEach(PrometheusTest::work);
                    }
                }
                cluster.disk(3).fail("the disk is gone");
                while (!firing(prometheus).contains("PaxosNodeFailed")) {
                    cluster.node(1).propose(1L).join();
                }
                for (JsonNode rule : prometheus.ask("/api/v1/rules").findValue("rules")) {
                    assertThat(rule.get("health").stringValue()).as("%s", rule).isEqualTo("ok");
                }
            }
        } finally {
            servers.forEach(server -> server.stop(0));
        }
    }

    private static Set<String> firing(Prometheus prometheus) throws IOException {
        Set<String> names = new LinkedHashSet<>();
        for (JsonNode alert : prometheus.ask("/api/v1/alerts").get("alerts")) {
            if (alert.get("state").stringValue().equals("firing")) {
                names.add(alert.get("labels").get("alertname").stringValue());
            }
        }
        return names;
    }
}
