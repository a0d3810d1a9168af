package peerbench;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Encodes and decodes a list of numbers as one word of the line protocol between the processes. */
final class Numbers {
    private Numbers() {}

    static String join(Stream<? extends Number> numbers) {
        return numbers.map(Object::toString).collect(Collectors.joining(","));
    }

    static long[] longs(String word) {
        return word.isEmpty()
                ? new long[0]
                : Stream.of(word.split(",")).mapToLong(Long::parseLong).toArray();
    }

    static List<Integer> ints(String word) {
        return Arrays.stream(longs(word)).mapToObj(Math::toIntExact).toList();
    }
}
