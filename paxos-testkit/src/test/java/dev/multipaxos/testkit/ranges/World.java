package dev.multipaxos.testkit.ranges;

import dev.multipaxos.ranges.client.Groups;
import dev.multipaxos.ranges.proto.RangesProto.Answer;
import dev.multipaxos.ranges.proto.RangesProto.Interval;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import java.time.Duration;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Where simulated clients and upkeep find their groups. Everything runs in one thread, and follows from a seed. */
public interface World {

    /** The simulated wall clock begins here, in microseconds. */
    long EPOCH = 1_700_000_000_000_000L;

    SplittableRandom random();

    long nanoTime();

    void later(long nanos, Runnable action);

    CompletableFuture<Answer> propose(int group, Request command);

    CompletableFuture<Answer> read(int group, Groups.Reach reach, Request query);

    /** Lets time pass until something is true, and fails if that takes longer. */
    void await(String what, Duration within, BooleanSupplier isTrue);

    /** {@return the numbers of the ranges that have groups} */
    Set<Integer> ranges();

    /** {@return a clock that is off by its whole bound, or each time by another part of it; a hybrid one for 0} */
    default Supplier<Interval> clock(long boundMicros, long skewMicros) {
        int side = random().nextInt(-1, 2);
        return () -> {
            long now = EPOCH + nanoTime() / 1_000;
            long error = side == 0 && boundMicros > 0
                    ? random().nextLong(1 - boundMicros, boundMicros)
                    : side * (boundMicros - 1);
            long shown = now + (boundMicros == 0 ? skewMicros : error);
            return Interval.newBuilder()
                    .setEarliest(shown - boundMicros)
                    .setLatest(shown + boundMicros)
                    .setBounded(boundMicros > 0)
                    .build();
        };
    }
}
