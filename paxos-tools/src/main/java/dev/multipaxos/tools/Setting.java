package dev.multipaxos.tools;

import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What somebody has typed, as an option or into a file.
 *
 * @param value as it was typed, without spaces around it
 * @param place the option, or the file with the line
 * @param directory where relative paths begin
 */
record Setting(String value, String place, Path directory) {

    private static final Pattern DURATION = Pattern.compile("(\\d{1,9}(?:\\.\\d{1,9})?)\\s*([a-z]*)");
    private static final Duration DURATION_MAX = Duration.ofDays(1);

    static Setting ofOption(String name, String value) {
        return new Setting(value.strip(), name, Path.of(""));
    }

    /** {@return a file; a shell does not know {@code ~} behind an equals sign, and a file never does} */
    Path path() {
        try {
            return value.startsWith("~/")
                    ? Path.of(System.getProperty("user.home"), value.substring(2))
                    : directory.resolve(value);
        } catch (InvalidPathException e) {
            throw wrong("is no name of a file (" + e.getReason() + ")");
        }
    }

    /** {@return a time: seconds, or a number with its unit} */
    Duration duration() {
        Matcher parts = DURATION.matcher(value.toLowerCase(Locale.ROOT));
        double millis = parts.matches() ? Double.parseDouble(parts.group(1)) * millisOf(parts.group(2)) : 0;
        if (!(millis >= 1 && millis <= DURATION_MAX.toMillis())) {
            throw wrong("is no time from 1ms to 24h: say 10 or 10s for ten seconds, 500ms, 5m, 1h");
        }
        return Duration.ofMillis(Math.round(millis));
    }

    private static long millisOf(String unit) {
        return switch (unit) {
            case "ms" -> 1;
            case "", "s", "sec", "second", "seconds" -> 1_000;
            case "m", "min", "minute", "minutes" -> 60_000;
            case "h", "hour", "hours" -> 3_600_000;
            default -> 0;
        };
    }

    /** {@return a number from 1 on} */
    int positive() {
        try {
            int number = Integer.parseInt(value);
            if (number > 0) {
                return number;
            }
        } catch (NumberFormatException e) {
            // said below
        }
        throw wrong("is no number from 1 to " + Integer.MAX_VALUE);
    }

    /** {@return two positive numbers that have a comma between them} */
    int[] pair() {
        String[] both = value.split("\\s*,\\s*", -1);
        if (both.length != 2) {
            throw wrong("is not two numbers with a comma between them, such as 3,2");
        }
        return new int[] {
            new Setting(both[0], place, directory).positive(), new Setting(both[1], place, directory).positive()
        };
    }

    /** {@return a file that exists} */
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
