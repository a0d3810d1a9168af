package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.StateMachine;
import dev.multipaxos.wire.client.ReadTerms;
import java.util.function.BooleanSupplier;

/** A pending read. It gets a read index from the leader, and runs on the apply thread once that slot is executed. */
public interface ReadTask extends CallerQuery {

    /** {@return the deadline, on the clock of {@link System#nanoTime}} */
    long deadlineNanos();

    /** {@return whether the read has completed or was abandoned} */
    boolean isDone();

    /**
     * Fails the read because its deadline has passed. Called by the event loop.
     *
     * @param why a human-readable reason for the delay
     */
    void expire(String why);

    /** Called periodically by the event loop, after the read was passed to the apply thread and until it ends. */
    default void onWaiting(long nowNanos) {}

    /** Fails the read. Called by the event loop. */
    void fail(Throwable cause);

    /** {@return the freshness that the read requires} */
    ReadTerms terms();

    /**
     * Runs the read on the apply thread.
     *
     * @param at the last executed slot and its log time
     * @param mayRespond returns whether the result may be returned; checked after the query has run
     * @return false if the result must not be returned, in which case the read must be retried
     */
    boolean run(StateMachine.Context at, BooleanSupplier mayRespond);
}
