package dev.multipaxos.sql.leader;

import dev.multipaxos.Consistency;
import dev.multipaxos.service.ServiceLink;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Measures for how long the leader has waited for a proposal or read without any of them succeeding. That time counts
 * against the timeouts of the callers, whereas the time for statements does not. Thread-safe.
 */
final class StallClock {
    /** An operation that begins this soon after a failed one continues the stall. */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LongSupplier clockNanos;

    // The following fields are guarded by this.
    private int outstanding;
    private boolean hasFailed; // whether the last operation has failed
    private long endedNanos; // when the last operation ended
    private long sinceNanos;
    private long allowedNanos;

    StallClock(LongSupplier clockNanos) {
        this.clockNanos = clockNanos;
    }

    /** Sets how long the following operations may take before their wait counts as a stall. */
    synchronized void allowNanos(long nanos) {
        allowedNanos = nanos;
    }

    /** {@return a cluster whose operations this clock measures} */
    Cluster watching(Cluster cluster) {
        return new Cluster() {
            @Override
            public ServiceLink<Request, Reply> link() {
                return cluster.link();
            }

            @Override
            public CompletableFuture<Reply> propose(Request command, Duration deadline) {
                return watched(cluster.propose(command, deadline));
            }

            @Override
            public <T> CompletableFuture<T> read(Consistency consistency, Supplier<T> query) {
                return watched(cluster.read(consistency, query));
            }
        };
    }

    <T> CompletableFuture<T> watched(CompletableFuture<T> operation) {
        begin();
        CompletableFuture<?> unused = operation.whenComplete((result, failure) -> end(failure != null));
        return operation;
    }

    private synchronized void begin() {
        long nowNanos = clockNanos.getAsLong();
        if (outstanding++ == 0 && !(hasFailed && nowNanos - endedNanos < RETRY_NANOS)) {
            sinceNanos = nowNanos;
        }
    }

    private synchronized void end(boolean failed) {
        outstanding--;
        hasFailed = failed;
        endedNanos = clockNanos.getAsLong();
        if (!failed) {
            sinceNanos = endedNanos;
        }
    }

    synchronized long stalledMillis() {
        long nanos = outstanding == 0 ? 0 : clockNanos.getAsLong() - sinceNanos - allowedNanos;
        return TimeUnit.NANOSECONDS.toMillis(Math.max(0, nanos));
    }
}
