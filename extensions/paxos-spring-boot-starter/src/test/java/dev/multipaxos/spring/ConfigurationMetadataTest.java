package dev.multipaxos.spring;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Limits;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.transport.netty.NettyOptions;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.springframework.test.util.ReflectionTestUtils;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Compares the file from which IDEs complete properties with the keys of {@code paxos-settings}. */
class ConfigurationMetadataTest {
    private final Map<String, JsonNode> properties = new TreeMap<>();

    ConfigurationMetadataTest() throws IOException {
        new ObjectMapper()
                .readTree(Path.of("src/main/resources/META-INF/spring-configuration-metadata.json")
                        .toFile())
                .get("properties")
                .forEach(property -> properties.put(property.get("name").asString(), property));
    }

    private static List<?> keys(String name) throws ReflectiveOperationException {
        Field field = Class.forName("dev.multipaxos.settings.Keys").getDeclaredField(name);
        field.setAccessible(true);
        return (List<?>) field.get(null);
    }

    @Test
    void everyKeyHasATypeAndADescription() throws ReflectiveOperationException {
        List<String> names = new ArrayList<>(List.of("management.health.multipaxos.enabled"));
        keys("ALL").forEach(key -> names.add("multipaxos." + key));
        EnvironmentSettings.STARTER_KEYS.forEach(key -> names.add("multipaxos." + key));

        assertThat(properties.keySet()).containsExactlyInAnyOrderElementsOf(names);
        assertThat(properties.values()).allMatch(property -> property.has("type") && property.has("description"));
    }

    @Test
    void settingAKeyToItsDefaultChangesNothing() throws ReflectiveOperationException {
        var sections = Map.of(
                "TIMING", Timing.defaults(),
                "LIMITS", Limits.defaults(),
                "RETENTION", Retention.defaults(),
                "TRANSPORT", NettyOptions.defaults());
        for (var section : sections.entrySet()) {
            for (Object option : keys(section.getKey())) {
                String name = "multipaxos." + ReflectionTestUtils.getField(option, "key");
                JsonNode text = requireNonNull(properties.get(name), name).get("defaultValue");
                if (text == null) {
                    assertThat(name)
                            .isIn(
                                    "multipaxos.timing.lease",
                                    "multipaxos.limits.memory-bytes",
                                    "multipaxos.transport.client-connections-max");
                } else {
                    Object changed =
                            ReflectionTestUtils.invokeMethod(option, "apply", section.getValue(), text.asString());
                    assertThat(changed).as(name).usingRecursiveComparison().isEqualTo(section.getValue());
                }
            }
        }
    }
}
