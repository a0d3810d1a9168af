package dev.multipaxos.ranges.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.multipaxos.ranges.CheckFailedException;
import dev.multipaxos.ranges.proto.RangesProto.CounterStep;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a transaction's {@code require} and {@code add} operations. Ranges and clients share this code, so that
 * both reach the same result.
 */
public final class Counters {

    private Counters() {}

    /**
     * {@return the value of a key after the steps}
     *
     * @param value the value before the steps, or null if the key has none
     * @throws CheckFailedException if a step fails
     */
    public static ByteString apply(ByteString key, @Nullable ByteString value, List<CounterStep> steps) {
        long number = value == null ? 0 : decode(key, value);
        for (CounterStep step : steps) {
            if (step.hasAtLeast() && number < step.getAtLeast()) {
                throw failure(
                        CheckFailedException.Reason.TOO_LOW,
                        key,
                        "is " + number + ", but the transaction requires at least " + step.getAtLeast());
            }
            try {
                number = Math.addExact(number, step.getAdd());
            } catch (ArithmeticException e) {
                throw failure(
                        CheckFailedException.Reason.OVERFLOW,
                        key,
                        "is " + number + ", and adding " + step.getAdd() + " overflows a long");
            }
        }
        return encode(number);
    }

    public static ByteString encode(long number) {
        return UnsafeByteOperations.unsafeWrap(
                ByteBuffer.allocate(Long.BYTES).putLong(number).array());
    }

    private static long decode(ByteString key, ByteString value) {
        if (value.size() != Long.BYTES) {
            throw failure(CheckFailedException.Reason.NOT_A_NUMBER, key, "was not written with Codec.int64()");
        }
        long number = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            number = number << Byte.SIZE | Byte.toUnsignedLong(value.byteAt(i));
        }
        return number;
    }

    private static CheckFailedException failure(CheckFailedException.Reason reason, ByteString key, String what) {
        return new CheckFailedException(
                reason, "the value of " + Span.show(key) + " " + what + ". Nothing was written");
    }
}
