package dev.multipaxos.spring;

import dev.multipaxos.settings.PaxosSettings;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;

/** Collects the settings from Spring's property sources. The first source that has a key supplies its value. */
final class EnvironmentSettings {
    private EnvironmentSettings() {}

    static PaxosSettings read(ConfigurableEnvironment environment) {
        Map<String, String> settings = new HashMap<>();
        Set<String> seen = new HashSet<>();
        for (PropertySource<?> source : environment.getPropertySources()) {
            if (source instanceof EnumerablePropertySource<?> enumerable) {
                for (String name : enumerable.getPropertyNames()) {
                    String key = name.replaceFirst("^(\\x{FEFF}|\\xEF\\xBB\\xBF)", "")
                            .replaceFirst("\\[\\d+]$", "");
                    if (key.matches("(?i)multipaxos[._].*")
                            && seen.add(key.toLowerCase(Locale.ROOT).replaceAll("[._-]", ""))) {
                        String text =
                                name.endsWith("]") ? joinList(source, key) : String.valueOf(source.getProperty(name));
                        settings.put(key, environment.resolveRequiredPlaceholders(text));
                    }
                }
            }
        }
        return PaxosSettings.from(settings);
    }

    private static String joinList(PropertySource<?> source, String key) {
        StringJoiner list = new StringJoiner(",");
        for (int i = 0; source.containsProperty(key + "[" + i + "]"); i++) {
            list.add(String.valueOf(source.getProperty(key + "[" + i + "]")));
        }
        return list.toString();
    }
}
