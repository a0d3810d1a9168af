package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.StateMachine;
import dev.multipaxos.StateMachineWrapper;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.util.ApplicationFailure;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.FeatureLevels;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Notifies the state machine of log events that are not commands: a timer is due, or a session has ended. Members that
 * run earlier library versions do not deliver these events. Delivery therefore starts only at the slot in which the log
 * records that all members support the events ({@code docs/internals/protocol.md} §10).
 *
 * <p>Owned by the thread that executes the log.
 */
public final class LogEvents {

    /** The timer value of a state machine that has no timer. */
    public static final long NEVER = Long.MAX_VALUE;

    private static final OneLineLog LOG = NodeLog.of(LogEvents.class);

    private static final Instant LAST = Instant.ofEpochMilli(NEVER);

    private final StateMachine<?, ?> machine;
    private final ClusterFeatureLevels levels;
    private final Watches watches;
    private final boolean used;
    private final boolean sessionEndsUsed;

    /**
     * Whether events are delivered once the log has enabled them. A proxy gets them even if its target has no
     * callbacks, because an aspect or a wrapper may have acted on them in a stored log.
     */
    private final boolean listens;

    private boolean warnsOfProxy;

    LogEvents(StateMachine<?, ?> machine, ClusterFeatureLevels levels, Watches watches) {
        this.machine = machine;
        this.levels = levels;
        this.watches = watches;
        this.used = uses(machine);
        this.sessionEndsUsed = handlesSessionEnd(machine);
        this.listens = MachineLayers.of(machine).stream()
                .anyMatch(layer -> !(layer instanceof StateMachineWrapper) && hasCallbacks(layer));
        this.warnsOfProxy = Proxy.isProxyClass(MachineLayers.innermost(machine).getClass());
    }

    /**
     * Returns whether the state machine inside all wrappers and proxies implements an event method. A cluster that
     * uses no events does not enable them in its log.
     */
    public static boolean uses(StateMachine<?, ?> machine) {
        return hasCallbacks(MachineLayers.innermost(machine));
    }

    /**
     * {@return whether the state machine handles the end of a session} Such a state machine may keep state that belongs
     * to a session.
     */
    public static boolean handlesSessionEnd(StateMachine<?, ?> machine) {
        return hasSessionEnded(MachineLayers.innermost(machine));
    }

    private static boolean hasCallbacks(StateMachine<?, ?> layer) {
        return MachineLayers.declares(layer, "nextTimer") || hasSessionEnded(layer);
    }

    private static boolean hasSessionEnded(StateMachine<?, ?> layer) {
        return MachineLayers.declares(layer, "sessionEnded", StateMachine.Context.class, long.class);
    }

    boolean areUsed() {
        return used;
    }

    boolean areSessionEndsUsed() {
        return sessionEndsUsed;
    }

    private boolean haveStarted() {
        return listens && levels.now().covers(FeatureLevels.EVENTS);
    }

    /**
     * {@return the result of the deprecated {@code Context.session}} It is 0 if the state machine uses events but the
     * log has not enabled them yet. Stored logs rely on that.
     */
    long visibleSession(long session) {
        if (!used || haveStarted()) {
            return session;
        } else if (warnsOfProxy) {
            warnsOfProxy = false;
            LOG.warn("Context.session() returns 0 for earlier commands, because the state machine is a proxy that hides"
                    + " whether its target has callbacks. If this release has added the proxy, the state may now be"
                    + " wrong: let the proxy implement StateMachineWrapper, or call sessionId(). See"
                    + " docs/guide/timers.md");
        }
        return 0;
    }

    /** Notifies the state machine of sessions that have ended. */
    void ended(ApplyContext at, List<Long> sessions) {
        if (sessions.isEmpty() || !haveStarted()) {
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
     * Fires the timer if it is due at the new log time. The timer fires at most once per slot, so a state machine that
     * fails to advance its timer cannot block execution.
     */
    void fire(ApplyContext at) {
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
        if (!haveStarted()) {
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
     * Converts a timer to milliseconds, rounding up so that it never fires early. An instant that is too large to
     * represent, such as {@link Instant#MAX}, is never reached.
     */
    private static long millis(@Nullable Instant next) {
        if (next == null || !next.isBefore(LAST)) {
            return NEVER;
        } else if (next.isBefore(Instant.EPOCH)) {
            return 0;
        }
        return next.plusNanos(999_999).toEpochMilli();
    }

    private static ApplicationFailure failed(String what, Throwable thrown) {
        return new ApplicationFailure(
                what,
                thrown,
                Execution.remedy(thrown)
                        + "correct the state machine on all members, and restart them: the method is called again,"
                        + " and nothing is lost" + Execution.SEE_REPAIR);
    }
}
