package dev.multipaxos.settings;

import dev.multipaxos.util.TextFiles;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The contents of a UTF-8 properties file.
 *
 * @param values the values by name
 * @param lostBackslash the names whose values had a backslash that escapes nothing, as in {@code data\orders}. {@link
 *     Properties} silently drops such a backslash
 */
record PropertiesFile(Map<String, String> values, Set<String> lostBackslash) {
    /** Matches an odd number of backslashes before a character that needs no escape. */
    private static final Pattern NEEDLESS_ESCAPE = Pattern.compile("(?<!\\\\)(\\\\\\\\)*\\\\(?=[^\\\\\\s=:#!tnrfu])");

    static PropertiesFile read(Path file) throws IOException {
        String text = TextFiles.read(file);
        try {
            Map<String, String> values = parse(text);
            Map<String, String> kept = parse(NEEDLESS_ESCAPE.matcher(text).replaceAll("$0\\\\"));
            return new PropertiesFile(
                    values,
                    values.keySet().stream()
                            .filter(name ->
                                    kept.containsKey(name) && !kept.get(name).equals(values.get(name)))
                            .collect(Collectors.toSet()));
        } catch (IllegalArgumentException e) {
            throw new IOException("cannot read " + file + ": double each backslash in a path", e);
        }
    }

    private static Map<String, String> parse(String text) throws IOException {
        Properties properties = new Properties();
        properties.load(new StringReader(text));
        return properties.stringPropertyNames().stream()
                .collect(Collectors.toMap(name -> name, properties::getProperty));
    }
}
