package dev.multipaxos.tools;

import dev.multipaxos.util.TextFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads a file of settings: lines of {@code name = value}. A {@code #} at the start of a line or after a space begins a
 * comment, unless the {@code #} is inside a quoted value. This class does not use {@link java.util.Properties}, because
 * {@code Properties} would remove the backslashes of a Windows path and would keep comments as part of the value.
 */
final class SettingsFile {

    private static final Pattern LINE = Pattern.compile("-{0,2}([\\w.-]+)\\s*[=:]\\s*(.*)");

    private static final Pattern QUOTED = Pattern.compile("(?:\"([^\"]*)\"|'([^']*)'|“([^”]*)”)\\s*(?:#.*)?");
    private static final Pattern UNCLOSED = Pattern.compile("\"[^\"]*|'[^']*|“[^”]*");

    private SettingsFile() {}

    /**
     * Reads a settings file.
     *
     * @param names the allowed setting names
     * @return the settings by name, omitting settings whose value is empty
     */
    static Map<String, Setting> read(Path file, Set<String> names) {
        List<String> lines = lines(file);
        Path directory =
                Objects.requireNonNull(file.toAbsolutePath().getParent(), "a readable file has a parent directory");
        Map<String, Setting> settings = new HashMap<>();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i).replace('\u00A0', ' ').strip();
            if (line.isEmpty() || line.startsWith("#") || line.startsWith("!") || line.startsWith(";")) {
                continue;
            }
            String place = file + ", line " + (i + 1);
            Matcher parts = LINE.matcher(line);
            if (!parts.matches()) {
                throw wrong(place + ": '" + line + "' is not a setting: write name = value");
            }
            String name = parts.group(1).toLowerCase(Locale.ROOT).replace('_', '-');
            if (!names.contains(name)) {
                throw wrong(place + ": unknown setting '" + parts.group(1) + "'; the valid settings are "
                        + String.join(", ", names.stream().sorted().toList()));
            }
            Setting setting = new Setting(value(parts.group(2), place), place + ", " + name, directory);
            Setting before = setting.value().isEmpty() ? null : settings.put(name, setting);
            if (before != null) {
                throw wrong(setting.place() + " was already set in " + before.place() + ": remove one of the two");
            }
        }
        return settings;
    }

    private static List<String> lines(Path file) {
        try {
            return TextFiles.read(file).lines().toList();
        } catch (IOException e) {
            throw wrong("the settings in " + file + " cannot be read: " + CommandFailed.text(e));
        }
    }

    /** {@return a value without its quotes, and without the comment after it} */
    private static String value(String written, String place) {
        Matcher quoted = QUOTED.matcher(written);
        if (quoted.matches()) {
            return Stream.of(quoted.group(1), quoted.group(2), quoted.group(3))
                    .filter(Objects::nonNull)
                    .findFirst()
                    .orElseThrow()
                    .strip();
        }
        String value = written.replaceFirst("(^|\\s)#.*", "").strip();
        if (UNCLOSED.matcher(value).matches()) {
            throw wrong(place + ": the value " + value + " has no closing quote");
        }
        return value;
    }

    private static CommandFailed wrong(String message) {
        return new CommandFailed(CommandFailed.USAGE, message);
    }
}
