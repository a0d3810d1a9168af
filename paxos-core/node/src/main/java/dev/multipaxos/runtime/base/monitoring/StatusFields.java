package dev.multipaxos.runtime.base.monitoring;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a {@link StatusText} that is being written or read. The same calls serve both directions: each takes
 * the name of a field and its value, and returns the value in the text. A writer first adds the given value to the
 * text. A reader ignores the given value, and returns 0, false or empty for a missing field. Not thread-safe.
 */
final class StatusFields {
    private final List<String> written = new ArrayList<>();
    private final @Nullable Map<String, List<String>> parsed; // Null in a writer.

    private StatusFields(@Nullable Map<String, List<String>> parsed) {
        this.parsed = parsed;
    }

    static StatusFields writer() {
        return new StatusFields(null);
    }

    static StatusFields reader(String text) {
        Map<String, List<String>> parsed = new HashMap<>();
        text.lines().forEach(line -> {
            String[] words = words(line, 2);
            parsed.computeIfAbsent(words[0], name -> new ArrayList<>()).add(words[1]);
        });
        return new StatusFields(parsed);
    }

    String written() {
        return String.join("\n", written);
    }

    /** {@return the values that a reader has found for a field; empty in a writer} */
    List<String> parsed(String name) {
        return parsed == null ? List.of() : parsed.getOrDefault(name, List.of());
    }

    /** A field that has one line per value. */
    List<String> texts(String name, List<String> values) {
        if (parsed != null) {
            return List.copyOf(parsed(name));
        }
        for (String value : values) {
            written.add((name + " " + value).replace('\n', ' ').replace('\r', ' '));
        }
        return values;
    }

    <V> List<V> list(String name, Stream<String> lines, Function<String, V> parse) {
        return texts(name, lines.toList()).stream().map(parse).toList();
    }

    /** A field that has one line per member, which begins with the member's id. */
    <V> Map<Integer, V> map(
            String name, Map<Integer, V> values, Function<V, Object> format, Function<String, V> parse) {
        List<String> lines = new ArrayList<>();
        values.forEach((member, value) -> lines.add(member + " " + format.apply(value)));
        Map<Integer, V> map = new HashMap<>();
        for (String line : texts(name, lines)) {
            String[] words = words(line, 2);
            map.put(Integer.valueOf(words[0]), parse.apply(words[1]));
        }
        return map;
    }

    String text(String name, Object value) {
        return first(name, List.of(String.valueOf(value)), "");
    }

    /** A field that has no line if its value is empty. */
    String optional(String name, String value) {
        return first(name, value.isEmpty() ? List.of() : List.of(value), "");
    }

    long number(String name, long value) {
        return Long.parseLong(first(name, List.of(Long.toString(value)), "0"));
    }

    int integer(String name, int value) {
        return (int) number(name, value);
    }

    boolean flag(String name, boolean value) {
        return text(name, value).equals("true");
    }

    /** A field that has no line if its value is false. */
    boolean optionalFlag(String name, boolean value) {
        return optional(name, value ? "true" : "").equals("true");
    }

    /** A field that must not be missing. */
    <E extends Enum<E>> E constant(String name, E value) {
        return Enum.valueOf(value.getDeclaringClass(), text(name, value.name()));
    }

    Duration millis(String name, Duration value) {
        return Duration.ofMillis(number(name, value.toMillis()));
    }

    Instant time(String name, Instant value) {
        return Instant.ofEpochMilli(number(name, value.toEpochMilli()));
    }

    List<Integer> ids(String name, List<Integer> value) {
        return integers(text(name, join(value)));
    }

    private String first(String name, List<String> values, String missing) {
        List<String> found = texts(name, values);
        return found.isEmpty() ? missing : found.get(0);
    }

    static String join(List<? extends Number> numbers) {
        return numbers.stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    /** Parses the output of {@link #join}. */
    static List<Integer> integers(String list) {
        return list.isEmpty()
                ? List.of()
                : LongStream.of(numbers(list, 1)).mapToObj(id -> (int) id).toList();
    }

    /** Parses the output of {@link #join}, which must have at least {@code countMin} numbers. */
    static long[] numbers(String list, int countMin) {
        return Stream.of(atLeast(countMin, list.split(",", -1), list))
                .mapToLong(Long::parseLong)
                .toArray();
    }

    /** Splits a line into exactly {@code count} words. Only the last one may contain spaces. */
    static String[] words(String line, int count) {
        return atLeast(count, line.split(" ", count), line);
    }

    private static String[] atLeast(int count, String[] parts, String line) {
        if (parts.length < count) {
            throw new IllegalArgumentException("malformed status line: " + line);
        }
        return parts;
    }
}
