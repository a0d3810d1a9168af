package dev.multipaxos.runtime.calls;

import dev.multipaxos.PaxosException;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.replication.peer.FeatureGuard;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.sender.ClientSession;
import dev.multipaxos.sender.PriorityCalls;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The local application's pending proposals. They go through the node's ordinary session, except for {@link
 * PriorityCalls}, whose session is created on demand. This class passes each event to the sessions that it concerns;
 * {@link MemberPort} describes the methods. Owned by the event loop.
 */
public final class PendingProposals {

    /** The current destination of commands. */
    public interface Target {
        /** {@return whether there is a leader} */
        boolean exists();

        /**
         * Sends a command to the leader.
         *
         * @param call the call that waits for the command; null if there is none
         */
        void send(Command command, @Nullable ProposeCall<?> call);
    }

    private final MemberPort ordinary;
    private final LongFunction<MemberPort> priorityFactory;
    private final List<MemberPort> ports = new ArrayList<>(1); // the priority session comes first
    private @Nullable MemberPort priority;

    /**
     * Creates an instance without an open session.
     *
     * @param session this node's session, which is not open yet
     * @param nonces supplies the random numbers by which this node recognizes the result of its {@code OPEN} command,
     *     which opens the session
     * @param retryNanos how long to wait before resending a command
     * @param rules the rules of the session table
     */
    public PendingProposals(
            ClientSession<ProposeCall<?>> session,
            LongSupplier nonces,
            long retryNanos,
            SessionRules rules,
            long nowNanos) {
        this.ordinary = new MemberPort(session, nonces, retryNanos, rules, nowNanos);
        ports.add(ordinary);
        this.priorityFactory = now -> new MemberPort(session.addPriority(), nonces, retryNanos, rules, now);
    }

    private MemberPort of(ProposeCall<?> call) {
        if (!call.isPriority()) {
            return ordinary;
        } else if (priority == null) {
            priority = priorityFactory.apply(ordinary.turnNanos());
            ports.add(0, priority);
            priority.letSessionLapse();
            priority.termChanged(ordinary.term());
        }
        return priority;
    }

    public void guardBy(FeatureGuard features) {
        ordinary.guardBy(features);
    }

    public void letSessionLapse() {
        ordinary.letSessionLapse();
    }

    public boolean hasUnsent() {
        return ordinary.hasUnsent() || (priority != null && priority.hasUnsent());
    }

    public boolean isIdle() {
        return ordinary.isIdle() && (priority == null || priority.isIdle());
    }

    public long nanosToDeadline(long nowNanos) {
        long nanos = ordinary.nanosToDeadline(nowNanos);
        return priority == null ? nanos : Math.min(nanos, priority.nanosToDeadline(nowNanos));
    }

    public long dueInNanos(long nowNanos) {
        long nanos = ordinary.dueInNanos(nowNanos);
        return priority == null ? nanos : Math.min(nanos, priority.dueInNanos(nowNanos));
    }

    public void shrink() {
        for (MemberPort each : ports) {
            each.shrink();
        }
    }

    public void add(ProposeCall<?> call) {
        of(call).add(call);
    }

    public void submit(Target target, long nowNanos) {
        if (priority != null) {
            priority.submit(target, nowNanos);
        }
        ordinary.submit(target, nowNanos);
    }

    void onOverloaded(ProposeCall<?> call) {
        of(call).onOverloaded(call);
    }

    void onRejected(ProposeCall<?> call, String why) {
        of(call).onRejected(call, why);
    }

    void withdraw(ProposeCall<?> call, String why) {
        of(call).withdraw(call, why);
    }

    void onDeferred(long session, long sequence, long sentFloor) {
        for (MemberPort each : ports) {
            each.onDeferred(session, sequence, sentFloor);
        }
    }

    public void termChanged(long token) {
        for (MemberPort each : ports) {
            each.termChanged(token);
        }
    }

    public void onOpened(long nonce, long opened) {
        for (MemberPort each : ports) {
            each.onOpened(nonce, opened);
        }
    }

    void onLost(long session) {
        for (MemberPort each : ports) {
            each.onLost(session);
        }
    }

    public void leaderChanged() {
        for (MemberPort each : ports) {
            each.leaderChanged();
        }
    }

    public void sendAgain() {
        for (MemberPort each : ports) {
            each.sendAgain();
        }
    }

    public void onConnected() {
        for (MemberPort each : ports) {
            each.onConnected();
        }
    }

    /** Like {@link #retry(long, LeaderLink)}, without measurements of the link. */
    public void retry(long nowNanos) {
        retry(nowNanos, LeaderLink.UNMEASURED);
    }

    public void retry(long nowNanos, LeaderLink link) {
        for (MemberPort each : ports) {
            each.retry(nowNanos, link);
        }
    }

    public void onReceipt(ControlMessage.ForwardReceipt receipt) {
        for (MemberPort each : ports) {
            each.onReceipt(receipt);
        }
    }

    public void forwardRefused(long id, long againNanos) {
        for (MemberPort each : ports) {
            each.forwardRefused(id, againNanos);
        }
    }

    public void commandRefused(ControlMessage.CommandRefused refused) {
        for (MemberPort each : ports) {
            each.commandRefused(refused);
        }
    }

    public boolean checkTimeouts(long nowNanos) {
        boolean mayHaveExpired = priority != null && priority.checkTimeouts(nowNanos);
        return ordinary.checkTimeouts(nowNanos) || mayHaveExpired;
    }

    public void refuse(Supplier<PaxosException> why) {
        for (MemberPort each : ports) {
            each.refuse(why);
        }
    }

    public void failAll(StopReason stopReason) {
        for (MemberPort each : ports) {
            each.failAll(stopReason);
        }
    }
}
