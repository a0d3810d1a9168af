package dev.multipaxos.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.Cluster;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tag;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import jdk.jfr.Event;
import jdk.jfr.EventType;
import jdk.jfr.ValueDescriptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks that the guide's metrics page has exactly one row for each metric, and that the row gives the metric's
 * Micrometer name, Prometheus name and tags.
 */
@Timeout(120)
class MetricsPageTest {

    private static final Path PAGE = Path.of("../../docs/guide/metrics.md");

    /** The fields that JFR adds to every event. */
    private static final Set<String> BUILT_IN_FIELDS = Set.of("startTime", "duration", "eventThread", "stackTrace");

    @Test
    void the_page_lists_every_metric_with_its_names_and_tags() throws IOException {
        try (Cluster cluster = new Cluster(3).startAll();
                PaxosHost host = CounterHost.start()) {
            PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
            cluster.node(1).changeFeed().openCursor("index").join();
            new PaxosMetrics(cluster.node(1)).bindTo(registry);
            new HostMetrics(host).bindTo(registry);
            String exported = registry.scrape();
            Set<String> measured = new TreeSet<>();
            for (Meter meter : registry.getMeters()) {
                Meter.Id id = meter.getId();
                String tags = id.getTags().stream()
                        .map(Tag::getKey)
                        .filter(tag -> !tag.equals("group") && !tag.equals("member"))
                        .collect(Collectors.joining(", "));
                String prometheus = id.getConventionName(registry.config().namingConvention())
                        + (id.getType() == Meter.Type.COUNTER ? "_total" : "");
                assertThat(exported).contains("# TYPE " + prometheus + " ");
                measured.add(id.getName() + " " + prometheus + " " + tags);
            }
            assertThat(metrics()).containsExactlyInAnyOrderElementsOf(measured);
        }
    }

    /** {@return the Micrometer name, the Prometheus name and the tags of each metric that has a row on the page} */
    private static List<String> metrics() throws IOException {
        return Files.readAllLines(PAGE).stream()
                .filter(line -> line.startsWith("| `paxos."))
                .map(line -> line.replace("`", "").split(" *\\| *", -1))
                .map(cells -> cells[1].replace("<br>", " ") + " " + cells[2])
                .toList();
    }

    @Test
    void the_page_lists_every_event_of_the_flight_recorder_with_its_fields() throws Exception {
        List<String> events = new ArrayList<>();
        for (Class<?> nested : Class.forName("dev.multipaxos.runtime.base.monitoring.JfrEventRecorder")
                .getDeclaredClasses()) {
            if (!Modifier.isAbstract(nested.getModifiers())) {
                EventType type = EventType.getEventType(nested.asSubclass(Event.class));
                String fields = type.getFields().stream()
                        .map(ValueDescriptor::getName)
                        .filter(field -> !BUILT_IN_FIELDS.contains(field))
                        .sorted()
                        .collect(Collectors.joining(", "));
                events.add(type.getName() + " " + fields);
            }
        }
        List<String> listed = new ArrayList<>();
        for (String line : Files.readAllLines(PAGE)) {
            if (line.startsWith("| `multipaxos.")) {
                String[] cells = line.replace("`", "").split(" *\\| *", -1);
                listed.add(cells[1] + " "
                        + Stream.of(cells[3].split(", ", -1)).sorted().collect(Collectors.joining(", ")));
            }
        }
        assertThat(listed).containsExactlyInAnyOrderElementsOf(events);
    }

    @Test
    void the_page_lists_every_alert_with_its_severity() throws IOException {
        Path alerts = Path.of("src/main/resources/dev/multipaxos/micrometer/alerts.yml");
        Pattern alert =
                Pattern.compile("- alert: (\\w+)|severity: (\\w+)|^\\| `(Paxos\\w+)` \\| (\\w+) ", Pattern.MULTILINE);
        assertThat(words(alert, PAGE)).isNotEmpty().isEqualTo(words(alert, alerts));
    }

    private static List<String> words(Pattern pattern, Path file) throws IOException {
        return pattern.matcher(Files.readString(file))
                .results()
                .flatMap(found -> IntStream.rangeClosed(1, found.groupCount()).mapToObj(found::group))
                .filter(Objects::nonNull)
                .toList();
    }
}
