package dev.multipaxos.examples.springboot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/**
 * Checks that the Kubernetes manifest in {@code docs/guide/containers.md} can be parsed and that its parts refer to
 * each other correctly. The test is in this module because Spring Boot provides the YAML parser.
 */
class ManifestIT {
    private static final Path PAGE = Path.of("..", "..", "docs", "guide", "containers.md");

    @Test
    void member_addresses_match_the_pod_names_and_probes_use_declared_ports() throws IOException {
        assumeThat(PAGE)
                .as("the documentation is missing from this copy of the example")
                .exists();
        Map<String, Object> objects = objects(Files.readString(PAGE));
        String name = text(objects, "StatefulSet", "metadata", "name");
        String service = text(objects, "StatefulSet", "spec", "serviceName");
        int replicas = Integer.parseInt(text(objects, "StatefulSet", "spec", "replicas"));
        Object container = at(objects, "StatefulSet", "spec", "template", "spec", "containers", "0");

        assertThat(text(objects, "Service " + service, "spec", "clusterIP")).isEqualTo("None");
        assertThat(variable(container, "OWN_ADDRESS")).isEqualTo("$(POD_NAME)." + service + ":7001");
        assertThat(variable(container, "TLS_MEMBERS")).isEqualTo(text(objects, "Certificate", "spec", "dnsNames", "0"));
        String members = variable(container, "ADDRESSES");
        assertThat(Arrays.asList(members.split(",")))
                .isEqualTo(IntStream.range(0, replicas)
                        .mapToObj(pod -> name + "-" + pod + "." + service + ":7001")
                        .toList());
        List<String> ports = list(container, "ports").stream()
                .map(port -> text(port, "name"))
                .toList();
        for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
            assertThat(text(container, probe, "httpGet", "port")).as(probe).isIn(ports);
        }
    }

    private static String variable(Object container, String name) {
        return list(container, "env").stream()
                .filter(variable -> text(variable, "name").equals(name))
                .map(variable -> text(variable, "value"))
                .findAny()
                .orElseThrow();
    }

    /** {@return the objects of the manifest, keyed by kind; the key of a service also contains its name} */
    private static Map<String, Object> objects(String page) {
        String manifest = page.split("```yaml\n", 2)[1].split("```", 2)[0];
        return StreamSupport.stream(new Yaml().loadAll(manifest).spliterator(), false)
                .collect(Collectors.toMap(ManifestIT::title, Function.identity()));
    }

    private static String title(Object object) {
        String kind = text(object, "kind");
        return kind.equals("Service") ? kind + " " + text(object, "metadata", "name") : kind;
    }

    private static String text(Object from, String... way) {
        return String.valueOf(at(from, way));
    }

    private static List<?> list(Object from, String... way) {
        return (List<?>) at(from, way);
    }

    private static Object at(Object from, String... way) {
        Object found = from;
        for (String step : way) {
            Object next =
                    found instanceof List<?> list ? list.get(Integer.parseInt(step)) : ((Map<?, ?>) found).get(step);
            found = Objects.requireNonNull(next, () -> step + " in " + List.of(way));
        }
        return found;
    }
}
