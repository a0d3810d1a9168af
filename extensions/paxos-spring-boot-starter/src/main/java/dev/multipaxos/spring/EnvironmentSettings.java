package dev.multipaxos.spring;

import dev.multipaxos.PaxosException.InvalidConfiguration;
import dev.multipaxos.settings.PaxosSettings;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;

/**
 * The {@code multipaxos.*} properties in Spring's property sources. The first source that has a key supplies its value,
 * or all elements of its list. An empty value means that the key is not set, except for the secret. Methods take keys
 * without the prefix.
 */
final class EnvironmentSettings {
    static final String PREFIX = "multipaxos.";

    /** The keys that {@link PaxosSettings} does not know. */
    static final List<String> STARTER_KEYS =
            List.of("enabled", "store.directory", "store.families", "store.memory-bytes");

    private static final String SECRET = normalize(PREFIX + "tls.secret");
    private static final String PASSWORD = normalize(PREFIX + "tls.key-store-password");

    /** Matches {@code name[0]}, and {@code NAME_0} or {@code NAME_0_} for the keys that take a list. */
    private static final Pattern ELEMENT = Pattern.compile(
            "(?i)(.*)(?:\\[(\\d{1,9})]|(?<=addresses|members|seeds|zones|clients|operators|secret|families)_(\\d{1,9})_?)");

    /** A property, with its name as it was written and its placeholders unresolved. */
    private record Property(String name, String text) {}

    private final ConfigurableEnvironment environment;
    private final Map<String, Property> properties = new HashMap<>(); // by normalized name

    EnvironmentSettings(ConfigurableEnvironment environment) {
        this.environment = environment;
        environment.getPropertySources().forEach(this::add);
    }

    /** {@return the names that a source lists, and the known keys that it has} Many secret stores list nothing. */
    private static List<String> names(PropertySource<?> source) {
        List<String> names = new ArrayList<>();
        if (source instanceof EnumerablePropertySource<?> enumerable) {
            names.addAll(Arrays.asList(enumerable.getPropertyNames()));
        }
        List<String> keys = new ArrayList<>(PaxosSettings.keys());
        STARTER_KEYS.forEach(key -> keys.add(PREFIX + key));
        for (String key : keys) {
            if (source.getProperty(key) != null) {
                names.add(key);
            }
            for (int index = 0; source.getProperty(key + "[" + index + "]") != null; index++) {
                names.add(key + "[" + index + "]");
            }
        }
        return names;
    }

    private void add(PropertySource<?> source) {
        if (source instanceof CompositePropertySource composite) { // It cannot list its keys if one part cannot.
            composite.getPropertySources().forEach(this::add);
            return;
        } else if (ConfigurationPropertySources.isAttachedConfigurationPropertySource(source)) {
            return; // This view of all other sources would merge their lists.
        }
        Map<String, TreeMap<Integer, String>> lists = new LinkedHashMap<>();
        for (String written : names(source)) {
            String name = written.replaceFirst("^(\\x{FEFF}|\\xEF\\xBB\\xBF)", "");
            if (name.matches("(?i)multipaxos[._].*")) {
                Object value = source.getProperty(written);
                String text = value == null ? "" : value.toString();
                Matcher element = ELEMENT.matcher(name);
                if (element.matches()) {
                    int index = Integer.parseInt(element.group(element.group(2) == null ? 3 : 2));
                    lists.computeIfAbsent(element.group(1), list -> new TreeMap<>())
                            .put(index, text);
                } else {
                    properties.putIfAbsent(normalize(name), new Property(name, text));
                }
            }
        }
        lists.forEach((name, elements) -> properties.computeIfAbsent(normalize(name), key -> join(name, elements)));
    }

    private Property join(String name, SortedMap<Integer, String> elements) {
        if (elements.lastKey() != elements.size() - 1) {
            throw new InvalidConfiguration(List.of(name + " has only the indexes " + elements.keySet()
                    + "; a list starts at index 0, has no gaps, and is not merged from several property sources"));
        }
        return new Property(
                name,
                elements.values().stream()
                        .filter(text ->
                                !resolve(new Property(name, text), false).isBlank())
                        .collect(Collectors.joining(",")));
    }

    Optional<String> get(String key) {
        return Optional.ofNullable(properties.get(normalize(PREFIX + key)))
                .map(property -> resolve(property).strip())
                .filter(text -> !text.isEmpty());
    }

    /** Replaces the value of a key. An empty text removes the key. */
    void set(String key, String text) {
        properties.put(normalize(PREFIX + key), new Property(PREFIX + key, text));
    }

    PaxosSettings toSettings() {
        Map<String, Property> remaining = new HashMap<>(properties);
        STARTER_KEYS.forEach(key -> remaining.remove(normalize(PREFIX + key)));
        Map<String, String> texts = new HashMap<>();
        remaining.values().forEach(property -> texts.put(property.name(), resolve(property)));
        texts.entrySet()
                .removeIf(entry ->
                        entry.getValue().isBlank() && !normalize(entry.getKey()).equals(SECRET));
        for (String name : texts.keySet()) {
            if (name.startsWith(PREFIX + "store.")) {
                throw new InvalidConfiguration(List.of(name + " is not a setting; the store's settings are "
                        + STARTER_KEYS.stream()
                                .filter(key -> key.startsWith("store."))
                                .map(key -> PREFIX + key)
                                .collect(Collectors.joining(", "))));
            }
        }
        return PaxosSettings.from(texts);
    }

    /**
     * Replaces placeholders. An unknown one is an error, except in a password, which may contain <code>${</code> by
     * chance. A wrong password fails anyway, whereas a placeholder that served as the secret would be easy to guess.
     */
    private String resolve(Property property) {
        return resolve(property, !normalize(property.name()).equals(PASSWORD));
    }

    private String resolve(Property property, boolean isStrict) {
        try {
            return isStrict
                    ? environment.resolveRequiredPlaceholders(property.text())
                    : environment.resolvePlaceholders(property.text());
        } catch (IllegalArgumentException e) { // Its message has the whole value.
            boolean isConfidential = List.of(SECRET, PASSWORD).contains(normalize(property.name()));
            throw new InvalidConfiguration(List.of(property.name()
                    + (isConfidential
                            ? " has a placeholder ${…} that cannot be resolved: set the property that it names"
                            : ": " + e.getMessage())));
        }
    }

    static InvalidConfiguration invalid(String key, String problem) {
        return new InvalidConfiguration(List.of(PREFIX + key + " " + problem));
    }

    private static String normalize(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[._-]", "");
    }
}
