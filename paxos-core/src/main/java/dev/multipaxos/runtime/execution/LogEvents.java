package dev.multipaxos.runtime.execution;

import dev.multipaxos.StateMachine;
import dev.multipaxos.StateMachineWrapper;
import dev.multipaxos.runtime.loop.InterruptFlag;
import dev.multipaxos.wire.Levels;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tells the state machine what happens in the log without a command of its own: a timer is due, a session has ended.
 * Members of earlier versions do not, so this begins where the log says that every member can ({@code
 * docs/internals/protocol.md} §10).
 *
 * <p>Owned by the thread that executes.
 */
public final class LogEvents {

    /** The deadline of a state machine that has none. */
    public static final long NEVER = Long.MAX_VALUE;

    private static final Instant LAST = Instant.ofEpochMilli(NEVER);

    private final StateMachine<?, ?> machine;
    private final AgreedLevels levels;
    private final Watches watches;
    private final boolean used;

    LogEvents(StateMachine<?, ?> machine, AgreedLevels levels, Watches watches) {
        this.machine = machine;
        this.levels = levels;
        this.watches = watches;
        this.used = uses(machine);
    }

    /**
     * A cluster that needs no events keeps its log as it was.
     *
     * @param machine a state machine
     * @return whether it, or what it passes them on to, implements one of these methods
     */
    public static boolean uses(StateMachine<?, ?> machine) {
        return implement(innermost(machine), "nextTimer") || mindsSessions(machine);
    }

    /** {@return whether a session may own something in a state machine, since that wants to know when one ends} */
    public static boolean mindsSessions(StateMachine<?, ?> machine) {
        return implement(innermost(machine), "sessionEnded", StateMachine.Context.class, long.class);
    }

    private static StateMachine<?, ?> innermost(StateMachine<?, ?> machine) {
        StateMachine<?, ?> innermost = machine;
        boolean interrupted = InterruptFlag.clear();
        while (innermost instanceof StateMachineWrapper wrapper) {
            innermost = wrapper.wrapped();
            InterruptFlag.clear();
        }
        InterruptFlag.restore(interrupted);
        return innermost;
    }

    private static boolean implement(StateMachine<?, ?> machine, String method, Class<?>... parameters) {
        try {
            return machine.getClass().getMethod(method, parameters).getDeclaringClass() != StateMachine.class;
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException("every state machine has the method " + method, e);
        }
    }

    boolean areUsed() {
        return used;
    }

    private boolean haveBegun() {
        return used && levels.now().covers(Levels.EVENTS);
    }

    /**
     * {@return what the state machine is told of whose command it is: nothing while it would not be told of the
     * session's end}
     */
    long told(long session) {
        return !used || haveBegun() ? session : 0;
    }

    /** Sessions have ended. */
    void ended(Place at, List<Long> sessions) {
        if (sessions.isEmpty() || !haveBegun()) {
            return;
        }
        at.session = 0;
        watches.changed(null);
        for (long session : sessions) {
            try {
                machine.sessionEnded(at, session);
            } catch (Throwable thrown) {
                throw failed("sessionEnded threw at slot " + at.slot() + " for session " + session, thrown);
            }
        }
    }

    /**
     * Log time has moved. Once in a slot, whatever the next timer is then: a state machine that leaves it as it is
     * holds up nothing.
     */
    void fire(Place at) {
        if (nextMillis() > at.logTime().toEpochMilli()) {
            return;
        }
        at.session = 0;
        watches.changed(null);
        try {
            machine.onTimer(at);
        } catch (Throwable thrown) {
            throw failed("onTimer threw at slot " + at.slot(), thrown);
        }
    }

    /** {@return the first millisecond of log time at which a timer is due; {@link #NEVER} if there is none} */
    long nextMillis() {
        if (!haveBegun()) {
            return NEVER;
        }
        Instant next;
        try {
            next = machine.nextTimer();
        } catch (Throwable thrown) {
            throw failed("nextTimer threw", thrown);
        }
        return millis(next);
    }

    /**
     * Rounds up, since no timer is early; and what no number of milliseconds can say, as {@link Instant#MAX}, is not
     * reached.
     */
    private static long millis(@Nullable Instant next) {
        if (next == null || !next.isBefore(LAST)) {
            return NEVER;
        } else if (next.isBefore(Instant.EPOCH)) {
            return 0;
        }
        return next.plusNanos(999_999).toEpochMilli();
    }

    private static IllegalStateException failed(String what, Throwable thrown) {
        return new IllegalStateException(
                what + ": " + thrown + ". " + Execution.remedy(thrown)
                        + "correct the state machine on all members, and start them again: it is called once more, and nothing is lost",
                thrown);
    }
}
