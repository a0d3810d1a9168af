package dev.multipaxos.examples.ledger;

import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.RangesException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits for events. Its limit only ends a run that is stuck: a slow machine stays far below it. */
final class Patience {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final long PAUSE_MILLIS = 10;

    private final Runnable check;

    /** The check is made all the while, and throws if there is no use in waiting. */
    Patience(Runnable check) {
        this.check = check;
    }

    void await(String what, BooleanSupplier hasHappened) throws InterruptedException {
        get(what, () -> Optional.of(hasHappened.getAsBoolean()).filter(Boolean::booleanValue));
    }

    /** Asks until there is an answer, also when the ranges fail to give one. */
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
        throw new Wrong("waited " + LIMIT.toSeconds() + " s in vain for " + what + lastFailure);
    }
}
