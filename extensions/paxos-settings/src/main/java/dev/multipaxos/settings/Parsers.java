package dev.multipaxos.settings;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the values of settings. Invalid text causes an {@link IllegalArgumentException}. */
final class Parsers {
    private static final Pattern QUANTITY = Pattern.compile("(\\d+(?:\\.\\d+)?)\\s*([a-z]*)");
    private static final Map<String, Long> BYTES =
            Map.of("", 1L, "b", 1L, "kib", 1L << 10, "mib", 1L << 20, "gib", 1L << 30);

    private Parsers() {}

    static long size(String text) {
        // Kubernetes writes 64Mi, and Spring writes 64MB for the same size.
        return quantity(
                text.replaceFirst("(?i)([kmg])[ib]$", "$1ib"), BYTES, "a size in B, KiB, MiB or GiB, such as 64MiB");
    }

    static int intSize(String text) {
        long bytes = size(text);
        if (bytes > Integer.MAX_VALUE) {
            throw new IllegalArgumentException("expected a size below 2GiB");
        }
        return (int) bytes;
    }

    static int number(String text) {
        try {
            return Integer.parseInt(text);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("expected a 32-bit integer", e);
        }
    }

    static boolean flag(String text) {
        if (!text.matches("(?i)true|false")) {
            throw new IllegalArgumentException("expected true or false");
        }
        return Boolean.parseBoolean(text);
    }

    static String[] list(String text) {
        return text.split("\\s*,\\s*");
    }

    /** Splits "a=1,2, b=3" at the commas that precede a zone name. */
    static String[] zones(String text) {
        return text.split("\\s*,\\s*(?=[^,]*=)");
    }

    private static long quantity(String text, Map<String, Long> units, String expected) {
        Matcher matcher = QUANTITY.matcher(text.toLowerCase(Locale.ROOT));
        Long unit = matcher.matches() ? units.get(matcher.group(2)) : null;
        if (unit == null) {
            throw new IllegalArgumentException("expected " + expected);
        }
        try {
            return new BigDecimal(matcher.group(1))
                    .multiply(BigDecimal.valueOf(unit))
                    .longValueExact();
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException("the value is too large or too precise; expected " + expected, e);
        }
    }
}
