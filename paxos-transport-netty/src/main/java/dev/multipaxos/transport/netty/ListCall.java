package dev.multipaxos.transport.netty;

import dev.multipaxos.PaxosException;
import dev.multipaxos.wire.ClientMessage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A client's pending request for the list of members. */
final class ListCall extends MembersCall<MemberList> {

    /** How long the call waits for an election before it returns the view of a member that knows no leader. */
    private static final long ELECTION_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final long id;
    private @Nullable MemberList unconfirmed;
    private boolean isWaiting;
    private long waitingSinceNanos;
    private String trouble = "";

    ListCall(long id, long deadlineNanos, CallRoom room, Callbacks callbacks) {
        super(deadlineNanos, room, callbacks);
        this.id = id;
    }

    @Override
    ClientMessage question(int member) {
        return new ClientMessage.Describe(id);
    }

    @Override
    void read(ClientMessage.Description said) {
        if (said.id() != id) {
            return; // a response to an earlier request may be outdated
        }
        if (!said.stale()) {
            succeed(new MemberList(said.members(), said.addresses(), said.leader(), said.isSettled()));
        } else if (said.leader() == 0 && said.members().contains(said.node())) {
            unconfirmed = new MemberList(said.members(), said.addresses(), 0, false);
        }
    }

    @Override
    boolean endIfDue(long nowNanos, String last) {
        MemberList list = unconfirmed;
        if (list != null && !isWaiting) {
            isWaiting = true;
            waitingSinceNanos = nowNanos;
        }
        if (list != null && (nowNanos - waitingSinceNanos >= ELECTION_NANOS || leftNanos(nowNanos) <= 0)) {
            succeed(list);
        }
        return super.endIfDue(nowNanos, last);
    }

    @Override
    void waits(int node, String why) {
        trouble = why;
    }

    @Override
    void expire(String last) {
        fail(new PaxosException.Unavailable(
                "no response before the deadline. Last error: " + (trouble.isEmpty() ? last : trouble)));
    }
}
