package dev.multipaxos.drills.ledger;

import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.RangesException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Polls for conditions. The timeout is long enough for a slow machine and serves only to end a run that is stuck. */
final class ConditionPoller {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final long PAUSE_MILLIS = 25;

    private final Runnable check;

    /**
     * Creates a poller that runs {@code check} before every poll. The check can abort the wait by throwing an
     * exception.
     */
    ConditionPoller(Runnable check) {
        this.check = check;
    }

    void await(String what, BooleanSupplier hasHappened) throws InterruptedException {
        get(what, () -> Optional.of(hasHappened.getAsBoolean()).filter(Boolean::booleanValue));
    }

    /** Polls until there is a result, retrying after failed requests. */
    <T> T get(String what, Supplier<Optional<T>> question) throws InterruptedException {
        long startNanos = System.nanoTime();
        String lastFailure = "";
        while (System.nanoTime() - startNanos < LIMIT.toNanos()) {
            check.run();
            try {
                Optional<T> answer = question.get();
                if (answer.isPresent()) {
                    return answer.get();
                }
            } catch (PaxosException | RangesException e) {
                lastFailure = "; the last failure was: " + e.getMessage();
            }
            Thread.sleep(PAUSE_MILLIS);
        }
        throw new LedgerFailure("timed out after " + LIMIT.toSeconds() + " s waiting for " + what + lastFailure);
    }
}
