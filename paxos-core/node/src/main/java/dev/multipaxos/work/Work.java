package dev.multipaxos.work;

import java.util.concurrent.CompletableFuture;

/** Background work that a {@link Supervisor} keeps running. No method blocks. */
public interface Work {

    /** {@return the work's name in health and logs, such as {@code the election "compactor"}} */
    String name();

    /** {@return a value that is equal for two registrations of the same work on one group} */
    default Object identity() {
        return name();
    }

    String threadName();

    /** Starts an attempt, and returns a future that completes when nothing of that attempt is running any more. */
    CompletableFuture<?> start(Attempt attempt);

    /** {@return the shortest pause between two attempts} */
    default long pauseMillis() {
        return 0;
    }

    /** {@return whether an attempt can wait long during an outage} Its scope is then checked while it runs. */
    default boolean waitsThroughOutages() {
        return false;
    }

    /** {@return whether an attempt starts while its owner is paused} It must then use {@link Attempt#resumed}. */
    default boolean startsWhilePaused() {
        return false;
    }

    /** {@return whether the application's calls are waiting for the next attempt} The pauses are then short. */
    default boolean isAwaited() {
        return false;
    }

    /** Called as soon as the work has stopped permanently, perhaps before its last attempt has returned. */
    default void onStopped() {}

    /**
     * Called after the last attempt has returned.
     *
     * @param isOrderly whether the work or its owner was closed, as opposed to a failure
     * @return a future that completes when the last writes of the work have ended
     */
    default CompletableFuture<?> finish(boolean isOrderly) {
        return CompletableFuture.completedFuture(null);
    }
}
