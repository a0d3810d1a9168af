package dev.multipaxos.settings;

import dev.multipaxos.PaxosException.InvalidConfiguration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Holds the text of each setting, and names the setting in every error. */
final class Values {
    /** The variables that Kubernetes injects for a Service named multipaxos or multipaxos-something. */
    private static final Pattern SERVICE_LINK =
            Pattern.compile("MULTIPAXOS_(\\w+_)?(SERVICE_(HOST|PORT\\w*)=|PORT_\\d+_\\w+=|PORT=(tcp|udp|sctp)://).*");

    private final Map<String, String> texts = new HashMap<>();

    private Values() {}

    static Values of(Map<String, String> source) {
        Values values = new Values();
        List<String> problems = new ArrayList<>();
        new TreeMap<>(source).forEach((written, text) -> {
            // Properties.load leaves a byte order mark in the first key. The mark may be decoded as UTF-8 or Latin-1.
            String name =
                    written.replaceFirst("^(\\x{FEFF}|\\xEF\\xBB\\xBF)", "").strip();
            if (!name.matches("(?i)multipaxos[._].*")
                    || SERVICE_LINK.matcher(name + "=" + text).matches()) {
                return;
            }
            String suffix = name.substring(Keys.PREFIX.length());
            String key = Keys.nearest(suffix);
            if (!Keys.normalize(key).equals(Keys.normalize(suffix))) {
                String valid = Keys.PREFIX + key;
                problems.add(name + " is not a setting; the nearest valid one is "
                        + (name.contains(".")
                                ? valid
                                : valid.toUpperCase(Locale.ROOT).replaceAll("[.-]", "_")));
            } else if (text.isBlank()) {
                problems.add(name + " is empty; give it a value or remove it");
            } else if (values.texts.put(key, key.endsWith("password") ? text : text.strip()) != null) {
                problems.add(name + " is set twice with different spellings; remove one");
            }
        });
        if (!problems.isEmpty()) {
            throw new InvalidConfiguration(problems);
        }
        return values;
    }

    Values overriddenBy(Values overrides) {
        Values merged = new Values();
        merged.texts.putAll(texts);
        merged.texts.putAll(overrides.texts);
        return merged;
    }

    boolean has(String key) {
        return texts.containsKey(key);
    }

    boolean hasPrefix(String prefix) {
        return texts.keySet().stream().anyMatch(key -> key.startsWith(prefix));
    }

    Optional<String> get(String key) {
        return Optional.ofNullable(texts.get(key));
    }

    <T> Optional<T> get(String key, Function<String, T> parser) {
        try {
            return get(key).map(parser);
        } catch (IllegalArgumentException | InvalidConfiguration e) {
            throw invalid(key, "has the invalid value \"" + texts.get(key) + "\": " + e.getMessage());
        }
    }

    String require(String key) {
        return require(key, text -> text);
    }

    <T> T require(String key, Function<String, T> parser) {
        return get(key, parser).orElseThrow(() -> invalid(key, "must be set"));
    }

    void forbid(String context, String... keys) {
        for (String key : keys) {
            if (has(key)) {
                throw invalid(key, "cannot be used with " + context);
            }
        }
    }

    <T> T apply(T defaults, List<Keys.Option<T, ?>> options) {
        T result = defaults;
        for (Keys.Option<T, ?> option : options) {
            T before = result;
            result = get(option.key(), text -> option.apply(before, text)).orElse(before);
        }
        return result;
    }

    private static InvalidConfiguration invalid(String key, String problem) {
        return new InvalidConfiguration(List.of(Keys.PREFIX + key + " " + problem));
    }
}
