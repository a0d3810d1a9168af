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

/**
 * The environment in which simulated clients and maintenance tasks reach their groups. It is single-threaded and
 * determined by a seed.
 */
public interface World {

    /** The initial time of the simulated wall clock, in microseconds. */
    long EPOCH = 1_700_000_000_000_000L;

    SplittableRandom random();

    long nanoTime();

    void later(long nanos, Runnable action);

    CompletableFuture<Answer> propose(int group, Request command);

    CompletableFuture<Answer> read(int group, Groups.Reach reach, Request query);

    /** Advances time until a condition is true, and fails after the timeout. */
    void await(String what, Duration within, BooleanSupplier isTrue);

    /** {@return the numbers of the ranges that have groups} */
    Set<Integer> ranges();

    /**
     * {@return a clock whose error is the full bound or a random part of it at each reading; a hybrid clock for bound
     * 0}
     */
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
