package dev.multipaxos.testkit.ranges;

import com.google.protobuf.ByteString;
import dev.multipaxos.testkit.history.Step;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The keys and values of a simulation. Each even key holds a growing list. Each odd key holds a single value, which can
 * be overwritten or deleted.
 */
final class Values {

    static final int KEYS = 6;

    private static final List<ByteString> NAMES = IntStream.rangeClosed(0, KEYS)
            .mapToObj(key -> ByteString.copyFromUtf8("t\0" + key))
            .toList();

    private Values() {}

    /**
     * {@return the key with the given number; the number may also be {@code KEYS}, to denote the end of a span of keys}
     */
    static ByteString key(int number) {
        return NAMES.get(number);
    }

    /** {@return the key of a counter, which directly follows the key with the same number} */
    static ByteString counter(int number) {
        return key(number).concat(ByteString.copyFromUtf8("c"));
    }

    static boolean isCounter(ByteString key) {
        return key.size() > 3;
    }

    static int number(ByteString key) {
        return key.byteAt(2) - '0';
    }

    static boolean isList(int key) {
        return key % 2 == 0;
    }

    static ByteString of(int element, int paddingBytes) {
        return ByteString.copyFrom(ByteBuffer.allocate(Integer.BYTES + paddingBytes)
                .putInt(element)
                .array());
    }

    static Step<Integer, Integer> read(int key, Optional<ByteString> value) {
        if (!isList(key)) {
            return Step.read(
                    key,
                    value.map(bytes -> bytes.asReadOnlyByteBuffer().getInt()).orElse(null));
        }
        List<Integer> elements = new ArrayList<>();
        for (var bytes = value.orElse(ByteString.EMPTY).asReadOnlyByteBuffer(); bytes.hasRemaining(); ) {
            elements.add(bytes.getInt());
        }
        return Step.readList(key, elements);
    }
}
