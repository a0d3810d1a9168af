package dev.multipaxos.testkit.sim;

import dev.multipaxos.StateMachine.Context;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongPredicate;

/**
 * Records the log position at which each call was executed and each session ended. Some specifications need these
 * positions to compute their results.
 */
final class ExecutionTimes {

    private static final int INDEX_BITS = 20;
    private static final int AFTER_ALL = (1 << INDEX_BITS) - 1;

    private record Moment(long place, long slot, Instant logTime, long sessionId, long session) {}

    /**
     * The predicate of a {@link Timed}. It also carries the logged session, because a further component of that public
     * record would break record patterns.
     */
    record Sessions(long sessionId, LongPredicate ended) implements LongPredicate {
        @Override
        public boolean test(long session) {
            return ended.test(session);
        }
    }

    private final Map<Long, Moment> calls = new HashMap<>(); // by id
    private final Map<Long, Long> ends = new HashMap<>(); // log positions, by session

    /**
     * Records the execution of a command. Other checks ensure that every node executes the command at the same
     * position.
     */
    @SuppressWarnings("deprecation") // The specification may model session().
    void executed(long id, Context at, int index) {
        calls.put(id, new Moment(place(at, index), at.slot(), at.logTime(), at.sessionId(), at.session()));
    }

    /** Records a query that ran after a slot. If the query is retried, the position of the last attempt is used. */
    void read(long id, Context at) {
        executed(id, at, AFTER_ALL);
    }

    /** Records that a session ended before the command with this index. */
    void ended(long session, Context at, int index) {
        ends.putIfAbsent(session, place(at, index));
    }

    /** {@return whether a command was executed, or a query has run} */
    boolean contains(long id) {
        return calls.containsKey(id);
    }

    private static long place(Context at, int index) {
        return at.slot() << INDEX_BITS | index;
    }

    /**
     * {@return the call together with its log position; a call that was never executed is placed at the start of the
     * log}
     */
    <C> Timed<C> timed(long id, C command) {
        Moment moment = calls.getOrDefault(id, new Moment(0, 0, Instant.EPOCH, 0, 0));
        return new Timed<>(
                command,
                moment.slot,
                moment.logTime,
                moment.session,
                new Sessions(moment.sessionId, session -> ends.getOrDefault(session, Long.MAX_VALUE) <= moment.place));
    }
}
