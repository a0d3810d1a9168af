package dev.multipaxos.transport.netty.client;

import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.PaxosException;
import dev.multipaxos.sender.PendingChangeLeaders;
import dev.multipaxos.wire.ChangeRequest;
import dev.multipaxos.wire.ChangeStatus;
import dev.multipaxos.wire.client.ClientMessage;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A client's pending request to change the membership. */
public final class ClientChange extends MembersCall<Set<Integer>> implements MembershipChange {

    private final Members.Request request;
    private final long id;
    private volatile Progress progress = new Progress(Stage.WAITING, 0, 0, "no member has responded yet");
    private volatile boolean cancelled;

    /**
     * The membership version at the time when this change was first requested. It is -1 until a member has reported the
     * version.
     */
    private long base = -1;
    /** The leaders that may still propose the change. */
    private final PendingChangeLeaders leaders;
    /** Whether a leader has reported that it is proposing the change. */
    private boolean proposed;

    public ClientChange(
            Members.Request request, long id, long deadlineNanos, ClientRequestBudget room, Callbacks callbacks) {
        super(deadlineNanos, room, callbacks);
        this.request = request;
        this.id = id;
        this.leaders = new PendingChangeLeaders(id);
    }

    @Override
    public long id() {
        return id;
    }

    @Override
    public Progress progress() {
        return progress;
    }

    @Override
    public CompletableFuture<Set<Integer>> future() {
        return this;
    }

    @Override
    public void cancel() {
        cancelled = true;
    }

    @Override
    @Nullable
    ClientMessage nextRequest(int member, boolean leads) {
        if (progress.stage() == Stage.SETTLED) {
            return new ClientMessage.Describe(id); // fetch the resulting membership
        } else if (base < 0) {
            return null;
        } else if (!leads) {
            // A follower's rejection would prove nothing, because it looks like the notification of a deposed leader.
            return new ClientMessage.Describe(id);
        }
        leaders.onRequestSent(member);
        return new ClientMessage.ChangeMembers(new ChangeRequest(
                id,
                base,
                request.removed(),
                request.added(),
                request.phase1(),
                request.phase2(),
                leaders.isWithdrawn(),
                request.zones()));
    }

    @Override
    void read(ClientMessage.Description report) {
        if (base < 0) {
            base = report.version();
        }
        if (report.isSettled(id)) {
            progress = new Progress(Stage.SETTLED, 0, 0, "");
            succeed(report.members());
        }
    }

    @Override
    void onProgress(int leader, ChangeStatus report) {
        if (report.change() != id) {
            return;
        }
        if (report.refused()) {
            leaders.refused(leader);
            endWithout(leaders.isWithdrawn() ? reason() : "the members were not changed: " + report.why());
        } else if (report.slot() != 0) {
            proposed = true;
            Stage stage = report.settled() ? Stage.SETTLED : report.governs() ? Stage.GOVERNS : Stage.PROPOSED;
            advance(new Progress(stage, 0, 0, ""));
        } else if (report.node() == 0 && report.why().isEmpty()) {
            proposed = true;
            advance(new Progress(Stage.PROPOSED, 0, 0, ""));
        } else {
            Stage stage = report.slots() > 0 ? Stage.CATCHING_UP : Stage.WAITING;
            advance(new Progress(stage, report.node(), report.slots(), report.why()));
        }
    }

    @Override
    boolean seeksLeader(long description) {
        return description == id && progress.stage() != Stage.SETTLED;
    }

    @Override
    void onLeaderLost() {
        leaders.onTermEnded();
    }

    @Override
    void recordWaitReason(int node, String why) {
        advance(new Progress(Stage.WAITING, node, 0, why));
    }

    /**
     * Updates the progress. After the change is proposed, a report from a lagging member cannot move the progress back
     * to an earlier stage.
     */
    private void advance(Progress now) {
        if (!proposed || now.stage().compareTo(progress.stage()) >= 0) {
            progress = now;
        }
    }

    @Override
    public boolean endIfDue(long nowNanos, String lastError) {
        if (!proposed && leaders.withdraw(cancelled, leftNanos(nowNanos)) && leaders.isDone(cancelled, nowNanos)) {
            endWithout(reason());
        }
        return super.endIfDue(nowNanos, lastError);
    }

    @Override
    void expire(String lastError) {
        if (proposed) {
            fail(new PaxosException.OutcomeUnknown(
                    "the deadline passed while the membership change was in the log; the change continues"
                            + leaders.again()));
        } else {
            endWithout(reason() + (base < 0 ? ". Last error: " + lastError : ""));
        }
    }

    private void endWithout(String why) {
        fail(
                leaders.areNone()
                        ? new PaxosException.NotExecuted(why)
                        : new PaxosException.OutcomeUnknown(leaders.unknownOutcomeMessage(why)));
    }

    private String reason() {
        return PendingChangeLeaders.reason(cancelled, progress.why());
    }

    @Override
    public boolean mayTakeEffect() {
        return proposed || !leaders.areNone();
    }
}
