package dev.multipaxos.settings;

import dev.multipaxos.PaxosException.InvalidConfiguration;
import dev.multipaxos.util.TypingMistake;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Holds the text of each setting, and names the setting in every error. */
final class Values {
    /** The variables that Kubernetes injects for a Service named multipaxos or multipaxos-something. */
    private static final Pattern SERVICE_LINK =
            Pattern.compile("MULTIPAXOS_(\\w+_)?(SERVICE_(HOST|PORT\\w*)=|PORT_\\d+_\\w+=|PORT=(tcp|udp|sctp)://).*");

    private final Map<String, String> texts = new HashMap<>();
    /** The keys from whose values the syntax of a properties file has removed a backslash. */
    private final Set<String> lostBackslash = new HashSet<>();

    private Values() {}

    /**
     * Checks the keys of a source.
     *
     * @param lostBackslash the names in the source whose values have lost a backslash
     */
    static Values of(Map<String, String> source, Set<String> lostBackslash) {
        Values values = new Values();
        List<String> problems = new ArrayList<>();
        new TreeMap<>(source).forEach((written, text) -> {
            // Properties.load leaves a byte order mark in the first key. The mark may be decoded as UTF-8 or Latin-1.
            String name =
                    written.replaceFirst("^(\\x{FEFF}|\\xEF\\xBB\\xBF)", "").strip();
            if (!name.matches("(?i)multipaxos[._].*")
                    || name.matches("(?i)multipaxos[._]simulation[._].*") // These belong to the test kit.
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
            } else if (lostBackslash.contains(written)) {
                values.lostBackslash.add(key);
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
        lostBackslash.stream().filter(key -> !overrides.has(key)).forEach(merged.lostBackslash::add);
        merged.lostBackslash.addAll(overrides.lostBackslash);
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
            throw invalidValue(key, mistake(key).map(TypingMistake::advice).orElse(String.valueOf(e.getMessage())));
        }
    }

    Optional<TypingMistake> mistake(String key) {
        return get(key).flatMap(text -> mistake(key, text));
    }

    private Optional<TypingMistake> mistake(String key, String text) {
        // White space may surround the commas of a list.
        return TypingMistake.in(text.replaceAll("\\s*,\\s*", ", "))
                .or(() -> Optional.of(TypingMistake.BACKSLASH).filter(mistake -> lostBackslash.contains(key)));
    }

    void refuseMistake(String key) {
        mistake(key).ifPresent(mistake -> {
            throw invalidValue(key, mistake.advice());
        });
    }

    Path path(String key) {
        return path(key, Path.of(""));
    }

    /**
     * {@return a path, resolved against a directory} A mistyped path is refused, unless it already holds data, or the
     * mistake is only in the name of an existing directory above it.
     */
    Path path(String key, Path base) {
        Path path = require(key, base::resolve);
        if (mistake(key).isPresent() && !TypingMistake.holdsData(path)) {
            mistake(key, newPart(require(key), base)).ifPresent(mistake -> {
                throw invalidValue(key, mistake.advice());
            });
        }
        return path;
    }

    /** {@return the text after the last existing directory} A {@link Path} would drop the slashes of a comment. */
    private static String newPart(String path, Path base) {
        for (int end = path.length() - 2; end > 0; end--) {
            boolean isSeparator = path.charAt(end) == '/' || path.charAt(end) == File.separatorChar;
            if (isSeparator && Files.isDirectory(base.resolve(path.substring(0, end + 1)))) {
                return path.substring(end + 1);
            }
        }
        return path;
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

    private InvalidConfiguration invalidValue(String key, String problem) {
        return invalid(key, "has the invalid value " + shown(key) + ": " + problem);
    }

    /** {@return a value for a message, in quotes and on one line} */
    String shown(String key) {
        return '"' + require(key).replaceAll("[\\p{Cc}\\p{Cf}]", "?") + '"';
    }

    static InvalidConfiguration invalid(String key, String problem) {
        return new InvalidConfiguration(List.of(Keys.PREFIX + key + " " + problem));
    }
}
