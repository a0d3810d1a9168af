package dev.multipaxos.testkit.sim;

import dev.multipaxos.StateMachine.Context;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/**
 * Records the log position at which each call was executed and each session ended, for specifications whose results
 * depend on that.
 */
final class ExecutionTimes {

    private static final int INDEX_BITS = 20;
    private static final int AFTER_ALL = (1 << INDEX_BITS) - 1;

    private record Moment(long place, long slot, Instant logTime, long session) {}

    private final Map<Long, Moment> calls = new HashMap<>(); // by id
    private final Map<Long, Long> ends = new HashMap<>(); // log positions, by session

    /** Records the execution of a command. Other checks ensure that it is the same on every node. */
    void executed(long id, Context at, int index) {
        calls.put(id, new Moment(place(at, index), at.slot(), at.logTime(), at.session()));
    }

    /** Records a query that ran after a slot. If the query is retried, the last run counts. */
    void read(long id, Context at) {
        executed(id, at, AFTER_ALL);
    }

    /** Records that a session ended before the command with this index. */
    void ended(long session, Context at, int index) {
        ends.putIfAbsent(session, place(at, index));
    }

    private static long place(Context at, int index) {
        return at.slot() << INDEX_BITS | index;
    }

    /** {@return the call with its log position, which is the start of the log if it was never executed} */
    <C> Timed<C> timed(long id, C command) {
        Moment moment = calls.getOrDefault(id, new Moment(0, 0, Instant.EPOCH, 0));
        return new Timed<>(
                command,
                moment.slot,
                moment.logTime,
                moment.session,
                session -> ends.getOrDefault(session, Long.MAX_VALUE) <= moment.place);
    }
}
