package dev.multipaxos.ranges.upkeep;

import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.client.Futures;
import dev.multipaxos.util.Completions;
import dev.multipaxos.util.OneLineLog;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A background task. After the task has completed or failed, a later maintenance tick starts it again. Only one thread
 * at a time starts the task.
 */
final class RetriedTask {

    private static final OneLineLog LOG = OneLineLog.of(RetriedTask.class);

    /** A task is a problem after this many consecutive failures, like the library's other background work. */
    private static final int FAILURES_REPORTED = 5;

    private final String what;
    private CompletableFuture<?> last = Futures.done();
    private volatile long failures; // consecutive failures
    private volatile @Nullable String problem;

    RetriedTask(String what) {
        this.what = what;
    }

    /** {@return why the task keeps failing; empty if it does not} Any thread may call this. */
    Stream<String> problem() {
        return Stream.ofNullable(problem);
    }

    void run(Supplier<CompletableFuture<?>> work) {
        if (last.isDone()) {
            last = Futures.done().thenCompose(nothing -> work.get()).whenComplete((result, failure) -> {
                long count = failure == null ? 0 : failures + 1;
                failures = count;
                problem = failure == null || count < FAILURES_REPORTED
                        ? null
                        : what + " has failed " + count + " times in a row, and is being retried: "
                                + Completions.unwrap(failure).getMessage();
                // A single failure is normal during an election or restart. Repeated failures are logged when their
                // count reaches 2, 4, 8 and so on.
                if (failure != null && !(Completions.unwrap(failure) instanceof PaxosException) && count == 1) {
                    LOG.warn("{} failed and will be retried", what, Completions.unwrap(failure));
                } else if (failure != null && count > 1 && Long.bitCount(count) == 1) {
                    LOG.warn(
                            "{} failed {} times in a row and will be retried: {}",
                            what,
                            count,
                            Completions.unwrap(failure).getMessage());
                }
            });
        }
    }
}
