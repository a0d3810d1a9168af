package dev.multipaxos.util;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the durations in settings, URLs and options. */
public final class Durations {
    /** Describes the valid text, for messages. */
    public static final String FORMAT = "a duration in ms, s, m, h or d, such as 10s, or in ISO 8601, such as PT10S";

    private static final Pattern QUANTITY = Pattern.compile("(\\d+(?:\\.\\d+)?)\\s*([a-z]+)");

    private Durations() {}

    /**
     * Parses a duration that is not negative, and whose nanoseconds fit into a long.
     *
     * @throws IllegalArgumentException if the text is anything else. The message does not quote the text
     */
    public static Duration parse(String text) {
        Matcher parts = QUANTITY.matcher(text.toLowerCase(Locale.ROOT));
        try {
            if (parts.matches()) {
                BigDecimal unit = BigDecimal.valueOf(unitOf(parts.group(2)).toNanos());
                return Duration.ofNanos(
                        new BigDecimal(parts.group(1)).multiply(unit).longValueExact());
            } else if (text.matches("(?i)P[^-]*")) {
                return Duration.ofNanos(Duration.parse(text).toNanos());
            }
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException("the value is too large or too precise; expected " + FORMAT, e);
        } catch (DateTimeParseException e) {
            throw new IllegalArgumentException("expected " + FORMAT, e);
        }
        throw new IllegalArgumentException("expected " + FORMAT);
    }

    private static Duration unitOf(String name) {
        return switch (name) {
            case "ms" -> Duration.ofMillis(1);
            case "s", "sec", "second", "seconds" -> Duration.ofSeconds(1);
            case "m", "min", "minute", "minutes" -> Duration.ofMinutes(1);
            case "h", "hour", "hours" -> Duration.ofHours(1);
            case "d", "day", "days" -> Duration.ofDays(1);
            default -> throw new IllegalArgumentException("expected " + FORMAT);
        };
    }
}
