package dev.multipaxos.transport.netty;

import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.PaxosException;
import dev.multipaxos.session.AskedLeaders;
import dev.multipaxos.wire.ClientMessage;
import dev.multipaxos.wire.Wish;
import dev.multipaxos.wire.WishProgress;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A client's pending request to change the membership. */
final class ClientChange extends MembersCall<Set<Integer>> implements MembershipChange {

    private final Members.Request request;
    private final long id;
    private volatile Progress progress = new Progress(Stage.WAITING, 0, 0, "no member has responded yet");
    private volatile boolean cancelled;

    /** The membership version when the change was first requested, or -1 until a member has reported it. */
    private long base = -1;
    /** The leaders that may still propose the change. */
    private final AskedLeaders leaders;
    /** Whether a leader has reported that it is proposing the change. */
    private boolean proposed;

    ClientChange(Members.Request request, long id, long deadlineNanos, CallRoom room, Callbacks callbacks) {
        super(deadlineNanos, room, callbacks);
        this.request = request;
        this.id = id;
        this.leaders = new AskedLeaders(id);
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
    public void cancel() {
        cancelled = true;
    }

    @Override
    @Nullable
    ClientMessage question(int member) {
        if (progress.stage() == Stage.SETTLED) {
            return new ClientMessage.Describe(id); // fetch the resulting membership
        } else if (base < 0) {
            return null;
        }
        leaders.ask(member);
        return new ClientMessage.ChangeMembers(new Wish(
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
    void read(ClientMessage.Description said) {
        if (base < 0) {
            base = said.version();
        }
        if (said.isSettled(id)) {
            progress = new Progress(Stage.SETTLED, 0, 0, "");
            succeed(said.members());
        }
    }

    @Override
    void heard(int leader, WishProgress said) {
        if (said.change() != id) {
            return;
        }
        if (said.refused()) {
            leaders.refused(leader);
            endWithout(leaders.isWithdrawn() ? reason() : "the members were not changed: " + said.why());
        } else if (said.slot() != 0) {
            proposed = true;
            Stage stage = said.settled() ? Stage.SETTLED : said.governs() ? Stage.GOVERNS : Stage.PROPOSED;
            advance(new Progress(stage, 0, 0, ""));
        } else if (said.node() == 0 && said.why().isEmpty()) {
            proposed = true;
            advance(new Progress(Stage.PROPOSED, 0, 0, ""));
        } else {
            Stage stage = said.slots() > 0 ? Stage.CATCHING_UP : Stage.WAITING;
            advance(new Progress(stage, said.node(), said.slots(), said.why()));
        }
    }

    @Override
    void refused(int member) {
        leaders.refused(member);
    }

    @Override
    void waits(int node, String why) {
        advance(new Progress(Stage.WAITING, node, 0, why));
    }

    /** Updates the progress. After the change is proposed, a report from a lagging member cannot lower the stage. */
    private void advance(Progress now) {
        if (!proposed || now.stage().compareTo(progress.stage()) >= 0) {
            progress = now;
        }
    }

    @Override
    boolean endIfDue(long nowNanos, String trouble) {
        if (!proposed && leaders.withdraw(cancelled, leftNanos(nowNanos)) && leaders.isOver(cancelled, nowNanos)) {
            endWithout(reason());
        }
        return super.endIfDue(nowNanos, trouble);
    }

    @Override
    void expire(String trouble) {
        if (proposed) {
            fail(new PaxosException.OutcomeUnknown(
                    "the deadline passed while the membership change was in the log; the change continues"
                            + leaders.again()));
        } else {
            endWithout(reason() + (base < 0 ? ". Last error: " + trouble : ""));
        }
    }

    private void endWithout(String why) {
        fail(
                leaders.areNone()
                        ? new PaxosException.NotExecuted(why)
                        : new PaxosException.OutcomeUnknown(leaders.mayGoOn(why)));
    }

    private String reason() {
        return AskedLeaders.reason(cancelled, progress.why());
    }

    @Override
    boolean mayTakeEffect() {
        return proposed || !leaders.areNone();
    }
}
