package dev.multipaxos.testkit.ranges;

import dev.multipaxos.ranges.client.Groups;
import dev.multipaxos.ranges.proto.RangesProto.Interval;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.upkeep.Maintenance;
import java.time.Duration;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The environment in which simulated clients and maintenance tasks reach their groups. The environment is
 * single-threaded, and a seed determines its behavior.
 */
public interface World {

    /** The initial time of the simulated wall clock, in microseconds. */
    long EPOCH = 1_700_000_000_000_000L;

    SplittableRandom random();

    long nanoTime();

    void later(long nanos, Runnable action);

    CompletableFuture<Response> propose(int group, Request command);

    CompletableFuture<Response> read(int group, Groups.Reach reach, Request query);

    /** Advances time until a condition is true. Fails if the timeout expires first. */
    void await(String what, Duration within, BooleanSupplier isTrue);

    /** {@return the interval between two maintenance runs of a host} */
    default long maintenanceNanos() {
        return Maintenance.TICK.toNanos();
    }

    /** {@return the numbers of the ranges that have groups} */
    Set<Integer> ranges();

    /**
     * {@return an inaccurate clock} {@code boundMicros} is the clock's maximum error. Some clocks are always off by
     * that maximum, and the others have a new random error at each reading. If {@code boundMicros} is 0, the clock has
     * no error bound and is offset by {@code skewMicros}.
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
