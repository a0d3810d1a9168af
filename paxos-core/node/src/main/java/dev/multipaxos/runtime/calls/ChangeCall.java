package dev.multipaxos.runtime.calls;

import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.PaxosException;
import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.sender.PendingChangeLeaders;
import dev.multipaxos.wire.ChangeRequest;
import dev.multipaxos.wire.ChangeStatus;
import java.util.Set;

/**
 * The application's request for a membership change. The node that received the request reads the outcome from its own
 * log.
 */
public final class ChangeCall extends Call<Set<Integer>> implements MembershipChange {

    private final Members.Request request;
    private final long id;
    private final boolean isAutomatic;
    private volatile MembershipChange.Progress progress =
            new MembershipChange.Progress(Stage.WAITING, 0, 0, "no leader has responded yet");
    private volatile boolean cancelled;
    // The membership's version when the event loop first saw the call. The event loop owns this field and the following
    // fields.
    private long base = -1;
    private final PendingChangeLeaders leaders;
    private boolean proposed; // a leader or the log has reported the change as proposed

    public ChangeCall(RequestBudget requestBudget, Members.Request request, long id, long deadlineNanos) {
        this(requestBudget, request, id, deadlineNanos, false);
    }

    /** Creates a call. An automatic call is a node's request to add itself; see {@link ChangeRequest#automatic}. */
    public ChangeCall(
            RequestBudget requestBudget, Members.Request request, long id, long deadlineNanos, boolean isAutomatic) {
        super(requestBudget, 0, deadlineNanos);
        this.isAutomatic = isAutomatic;
        this.request = request;
        this.id = id;
        this.leaders = new PendingChangeLeaders(id);
    }

    @Override
    public void deliverTo(CallEvents loop) {
        loop.onMembersWanted(this);
    }

    @Override
    public long id() {
        return id;
    }

    @Override
    public MembershipChange.Progress progress() {
        return progress;
    }

    @Override
    public void cancel() {
        cancelled = true;
    }

    /**
     * Builds the request for a leader.
     *
     * @param register the current membership state
     * @param leader the leader's id
     */
    public ChangeRequest buildRequest(Register register, int leader) {
        if (base < 0) {
            base = register.version();
        }
        leaders.onRequestSent(leader);
        return new ChangeRequest(
                id,
                base,
                request.removed(),
                request.added(),
                request.phase1(),
                request.phase2(),
                leaders.isWithdrawn(),
                request.zones(),
                isAutomatic);
    }

    /**
     * Updates the progress from the log.
     *
     * @param register the current membership state
     * @param governed whether the last membership change has taken effect
     */
    public void read(Register register, boolean governed) {
        long slot = register.slotOf(id);
        if (slot == 0) {
            return;
        }
        proposed = true;
        if (slot != register.version() || register.isSettled()) {
            progress = new MembershipChange.Progress(Stage.SETTLED, 0, 0, "");
            succeed(register.members().nodes());
        } else {
            progress = new MembershipChange.Progress(governed ? Stage.GOVERNS : Stage.PROPOSED, 0, 0, "");
        }
    }

    /**
     * Records that the request cannot be sent yet. {@code node} is the node that causes the delay, for example an
     * unreachable leader.
     */
    public void waits(int node, String why) {
        if (progress.stage() == Stage.WAITING) {
            progress = new MembershipChange.Progress(Stage.WAITING, node, 0, why);
        }
    }

    /** Handles the loss of the connection to a node. */
    public void onDisconnected(int node) {
        leaders.onDisconnected(node);
    }

    /** Handles a change of the leader's ballot. */
    public void onTermEnded() {
        leaders.onTermEnded();
    }

    /** {@return whether a leader may have proposed the change, or may still do so} */
    public boolean mayTakeEffect() {
        return proposed || !leaders.areNone();
    }

    /** Handles a leader's progress report. */
    public void onLeaderProgress(int leader, ChangeStatus report) {
        if (report.refused()) {
            leaders.refused(leader);
            failUnproposed(leaders.isWithdrawn() ? reason() : "the members were not changed: " + report.why());
        } else if (report.slot() == 0 && progress.stage().compareTo(Stage.PROPOSED) <= 0) {
            boolean waits = report.node() != 0 || !report.why().isEmpty();
            proposed |= !waits;
            Stage stage = !waits ? Stage.PROPOSED : report.slots() > 0 ? Stage.CATCHING_UP : Stage.WAITING;
            progress = new MembershipChange.Progress(stage, report.node(), report.slots(), report.why());
        }
    }

    /**
     * Withdraws the request if it was cancelled or is close to its deadline. A request that is already in the log is
     * not withdrawn. The leader must confirm the withdrawal, or else the change could still take effect.
     */
    public void withdrawIfDue(long nowNanos) {
        if (!proposed
                && leaders.withdraw(cancelled, deadlineNanos() - nowNanos)
                && leaders.isDone(cancelled, nowNanos)) {
            failUnproposed(reason());
        }
    }

    private void failUnproposed(String why) {
        fail(
                leaders.areNone()
                        ? new PaxosException.NotExecuted(why)
                        : new PaxosException.OutcomeUnknown(leaders.unknownOutcomeMessage(why)));
    }

    private String reason() {
        return PendingChangeLeaders.reason(cancelled, progress.why());
    }

    @Override
    public void expire() {
        if (proposed) {
            fail(new PaxosException.OutcomeUnknown(
                    "the deadline passed while the membership change was in the log; the change continues"
                            + leaders.again()));
        } else {
            failUnproposed(reason());
        }
    }

    /** {@return why a change waits for a node} */
    public static String reason(int node, long slots) {
        return slots == 0
                ? "node " + node + " does not respond yet"
                : "node " + node + " still lacks " + slots + " slots";
    }

    /** {@return a change that has already failed} */
    public static ChangeCall refused(Members.Request request, PaxosException why) {
        RequestBudget one = new RequestBudget(1, 0);
        one.enter(1, 0);
        ChangeCall call = new ChangeCall(one, request, request.id(), 0);
        call.refuse(why);
        return call;
    }
}
