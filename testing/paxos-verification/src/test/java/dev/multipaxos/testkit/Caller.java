package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/** Proposes consecutive numbers as commands, a few at a time, and records the outcome of each command. */
final class Caller {

    private static final int OPEN_MAX = 8;

    private final BiFunction<Long, Duration, CompletableFuture<Long>> propose;
    private final SplittableRandom random;
    private final Map<Long, CompletableFuture<Long>> calls = new HashMap<>();
    private final List<CompletableFuture<Long>> open = new ArrayList<>();
    private long next;

    /**
     * Creates a caller.
     *
     * @param first the first command; later commands count up from it
     * @param random chooses the timeouts and the request to wait for
     * @param propose proposes a command and returns how many times it was executed
     */
    Caller(long first, SplittableRandom random, BiFunction<Long, Duration, CompletableFuture<Long>> propose) {
        this.next = first;
        this.random = random;
        this.propose = propose;
    }

    void call() throws Exception {
        Duration deadline = Duration.ofMillis(50 + random.nextInt(3_000));
        CompletableFuture<Long> call = propose.apply(next, deadline);
        calls.put(next++, call);
        open.add(call);
        if (open.size() == OPEN_MAX) {
            end(open.remove(random.nextInt(OPEN_MAX)));
        }
    }

    /** Waits until all requests have completed. */
    void endAll() throws Exception {
        for (CompletableFuture<Long> call : open) {
            end(call);
        }
        open.clear();
    }

    /** Checks that a request completes. The wait is far longer than its timeout, to allow for a busy machine. */
    private static void end(CompletableFuture<Long> call) throws Exception {
        try {
            call.get(60, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            assertThat(e).hasCauseInstanceOf(PaxosException.class);
        }
    }

    /**
     * Checks that each successful command was executed once, and each failed command at most once. A failed command
     * must not have been executed unless its exception reports that it may have been applied.
     */
    void verify(Map<Long, Long> executed) {
        calls.forEach((command, call) -> verify(command, call, executed.getOrDefault(command, 0L)));
    }

    private static void verify(long command, CompletableFuture<Long> call, long executed) {
        if (!call.isCompletedExceptionally()) {
            assertThat(call.join()).as("result of command %d", command).isEqualTo(1);
            assertThat(executed)
                    .as("executions of successful command %d", command)
                    .isEqualTo(1);
            return;
        }
        PaxosException why =
                (PaxosException) call.handle((answer, thrown) -> thrown).join();
        assertThat(executed)
                .as("executions of command %d, which failed with: %s", command, why)
                .isBetween(0L, why.mayHaveBeenApplied() ? 1L : 0L);
    }
}
