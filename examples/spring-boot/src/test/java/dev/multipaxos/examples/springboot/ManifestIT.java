package dev.multipaxos.examples.springboot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/**
 * Checks that the Kubernetes manifest in {@code docs/guide/containers.md} can be parsed, that its parts refer to
 * each other correctly, and that it meets the {@code restricted} Pod Security Standard. The test is in this module
 * because Spring Boot provides the YAML parser.
 */
class ManifestIT {
    private static final Path PAGE = Path.of("..", "..", "docs", "guide", "containers.md");

    /** The fields that the standard restricts, and for which it allows an undefined value. */
    private static final List<String> RESTRICTED_FIELDS = List.of(
            "windowsOptions",
            "hostNetwork",
            "hostPID",
            "hostIPC",
            "privileged",
            "add",
            "hostPath",
            "hostPort",
            "host",
            "appArmorProfile",
            "annotations",
            "seLinuxOptions",
            "procMount",
            "sysctls");

    private static final List<String> VOLUME_TYPES = List.of(
            "configMap", "csi", "downwardAPI", "emptyDir", "ephemeral", "persistentVolumeClaim", "projected", "secret");

    @BeforeEach
    void requirePage() {
        assumeThat(PAGE)
                .as("the documentation is missing from this copy of the example")
                .exists();
    }

    @Test
    void the_pods_meet_the_restricted_pod_security_standard() throws IOException {
        Object template = at(objects(Files.readString(PAGE)), "StatefulSet", "spec", "template");
        Object pod = at(template, "spec");

        assertThat(fieldNames(template))
                .doesNotContainAnyElementsOf(RESTRICTED_FIELDS)
                .doesNotContain("initContainers", "ephemeralContainers");
        assertThat(at(pod, "securityContext", "runAsNonRoot")).isEqualTo(true);
        assertThat(at(pod, "securityContext", "runAsUser")).isEqualTo(1000);
        assertThat(at(pod, "securityContext", "seccompProfile", "type")).isEqualTo("RuntimeDefault");
        for (Object container : list(pod, "containers")) {
            // Any further field could override the pod's values.
            assertThat(at(container, "securityContext"))
                    .isEqualTo(Map.of(
                            "allowPrivilegeEscalation", false,
                            "readOnlyRootFilesystem", true,
                            "capabilities", Map.of("drop", List.of("ALL"))));
        }
        for (Object volume : list(pod, "volumes")) {
            assertThat(fieldNames(volume)).containsAnyElementsOf(VOLUME_TYPES);
        }
    }

    @Test
    void the_container_has_a_temporary_directory_and_the_secret_that_the_page_creates() throws IOException {
        String page = Files.readString(PAGE);
        Object pod = at(objects(page), "StatefulSet", "spec", "template", "spec");
        Object variable = find(list(pod, "containers", "0", "env"), "name", "PAXOS_SECRET");
        Object secret = at(variable, "valueFrom", "secretKeyRef");

        assertThat(fieldNames(volumeAt(pod, "/tmp"))).contains("emptyDir");
        assertThat(page)
                .contains("kubectl create secret generic %s --from-file=%s="
                        .formatted(text(secret, "name"), text(secret, "key")));
    }

    private static Object volumeAt(Object pod, String path) {
        Object mount = find(list(pod, "containers", "0", "volumeMounts"), "mountPath", path);
        return find(list(pod, "volumes"), "name", text(mount, "name"));
    }

    /** {@return the names of all fields, at any depth} */
    private static List<String> fieldNames(Object value) {
        List<String> names = new ArrayList<>();
        if (value instanceof Map<?, ?> map) {
            map.forEach((name, inner) -> {
                names.add(String.valueOf(name));
                names.addAll(fieldNames(inner));
            });
        } else if (value instanceof List<?> list) {
            list.forEach(inner -> names.addAll(fieldNames(inner)));
        }
        return names;
    }

    @Test
    void member_addresses_match_the_pod_names_and_probes_use_declared_ports() throws IOException {
        Map<String, Object> objects = objects(Files.readString(PAGE));
        String name = text(objects, "StatefulSet", "metadata", "name");
        String service = text(objects, "StatefulSet", "spec", "serviceName");
        int replicas = Integer.parseInt(text(objects, "StatefulSet", "spec", "replicas"));
        Object container = at(objects, "StatefulSet", "spec", "template", "spec", "containers", "0");

        assertThat(text(objects, "Service " + service, "spec", "clusterIP")).isEqualTo("None");
        assertThat(variable(container, "OWN_ADDRESS")).isEqualTo("$(POD_NAME)." + service + ":7001");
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
        return text(find(list(container, "env"), "name", name), "value");
    }

    private static Object find(List<?> all, String field, String value) {
        return all.stream()
                .filter(one -> text(one, field).equals(value))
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
