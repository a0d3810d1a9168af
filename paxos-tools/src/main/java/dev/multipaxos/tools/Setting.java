package dev.multipaxos.tools;

import dev.multipaxos.util.Durations;
import dev.multipaxos.util.TypingMistake;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A value from a command-line option or a settings file.
 *
 * @param value the value as typed, without surrounding spaces
 * @param place where the value was specified: either the name of an option, or a file and a line number
 * @param directory the base directory for relative paths
 */
record Setting(String value, String place, Path directory) {

    private static final Duration DURATION_MAX = Duration.ofDays(1);

    static Setting ofOption(String name, String value) {
        return new Setting(value.strip(), name, Path.of(""));
    }

    /** Puts the option {@code --name} into the settings, if it was given. */
    static void putOption(Map<String, Setting> settings, String name, @Nullable String value) {
        if (value != null) {
            settings.put(name, ofOption("--" + name, value));
        }
    }

    /**
     * {@return the value as a path} This method expands a leading {@code ~} itself, for two reasons. The values in a
     * settings file never pass through a shell, and a shell does not expand a {@code ~} that follows the equals sign of
     * an option. Other shell syntax is refused, unless the path or its directory already holds data under that name.
     */
    Path path() {
        boolean isInHome = value.startsWith("~/");
        Path path;
        try {
            path = isInHome ? Path.of(System.getProperty("user.home"), value.substring(2)) : directory.resolve(value);
        } catch (InvalidPathException e) {
            throw wrong("is not a valid file name (" + e.getReason() + ")");
        }
        if (!TypingMistake.holdsData(path)) {
            Path parent = path.getParent();
            boolean isParentInUse = parent != null && TypingMistake.holdsData(parent);
            refuseMistakes(isParentInUse ? String.valueOf(path.getFileName()) : value.substring(isInHome ? 1 : 0));
        }
        return path;
    }

    private void refuseMistakes(String text) {
        for (TypingMistake mistake : TypingMistake.values()) {
            // The shell and the settings file remove comments, so a remaining # was quoted on purpose.
            if (mistake != TypingMistake.COMMENT && mistake.isIn(text)) {
                throw wrong("is not a usable path: " + mistake.advice());
            }
        }
    }

    /** {@return the value as a duration} A number without a unit means seconds. */
    Duration duration() {
        String problem = "is not a duration from 1ms to 24h: use 10 or 10s for ten seconds, 500ms, 5m, 1h";
        Duration duration;
        try {
            duration = Durations.parse(value.matches("[\\d.]+") ? value + "s" : value);
        } catch (IllegalArgumentException e) {
            throw wrong(problem);
        }
        if (duration.toMillis() == 0 || duration.compareTo(DURATION_MAX) > 0) {
            throw wrong(problem);
        }
        return duration;
    }

    /** {@return the value as a positive integer} */
    int positive() {
        if (!isPositive()) {
            throw wrong("is not a number from 1 to " + Integer.MAX_VALUE);
        }
        return Integer.parseInt(value);
    }

    /** {@return the value as a flag} */
    boolean isTrue() {
        if (!value.matches("(?i)true|false")) {
            throw wrong("is neither true nor false");
        }
        return Boolean.parseBoolean(value);
    }

    boolean isPositive() {
        try {
            return Integer.parseInt(value) > 0;
        } catch (NumberFormatException e) {
            return false;
        }
    }

    /** {@return the value as two comma-separated positive integers} */
    int[] pair() {
        String[] both = value.split("\\s*,\\s*", -1);
        if (both.length != 2) {
            throw wrong("is not a pair of comma-separated numbers, such as 3,2");
        }
        return new int[] {
            new Setting(both[0], place, directory).positive(), new Setting(both[1], place, directory).positive()
        };
    }

    /** {@return the value as the path of an existing file} */
    Path existingFile() {
        Path file = path();
        if (Files.notExists(file)) {
            throw new CommandFailed(CommandFailed.USAGE, place + ": " + file + " cannot be read: it does not exist");
        }
        return file;
    }

    CommandFailed wrong(String why) {
        return new CommandFailed(CommandFailed.USAGE, place + ": '" + value + "' " + why);
    }
}
