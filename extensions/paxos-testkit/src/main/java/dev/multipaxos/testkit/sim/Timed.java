package dev.multipaxos.testkit.sim;

import java.time.Instant;
import java.util.function.LongPredicate;

/**
 * A command or query together with the context in which the state machine executed it. Used by {@link
 * Workload#timedSpecification}.
 *
 * @param command the command or query
 * @param slot the value of {@code StateMachine.Context.slot}
 * @param logTime the value of {@code StateMachine.Context.logTime}
 * @param session the value of the deprecated {@code StateMachine.Context.session}; see {@link #sessionId}
 * @param ended a predicate on session ids. It is true for the sessions whose end had been reported to the state
 *     machines before this command was executed.
 * @param <C> the command type
 */
public record Timed<C>(C command, long slot, Instant logTime, long session, LongPredicate ended) {

    /**
     * {@return the value of {@code StateMachine.Context.sessionId}} In an instance that a test has created with its own
     * predicate, this is {@link #session}.
     */
    public long sessionId() {
        return ended instanceof ExecutionTimes.Sessions logged ? logged.sessionId() : session;
    }

    /**
     * Checks whether a session had ended when this command was executed.
     *
     * @param other a session, for example the session of an earlier command
     * @return whether the session had ended
     */
    public boolean hasEnded(long other) {
        return ended.test(other);
    }

    /** {@return the command with its log time and session} */
    @Override
    public String toString() {
        return command + " at " + logTime + (sessionId() == 0 ? "" : " in session " + sessionId());
    }
}
