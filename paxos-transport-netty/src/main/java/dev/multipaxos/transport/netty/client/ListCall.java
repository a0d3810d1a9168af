package dev.multipaxos.transport.netty.client;

import dev.multipaxos.PaxosException;
import dev.multipaxos.transport.netty.MemberList;
import dev.multipaxos.wire.client.ClientMessage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A client's pending request for the list of members. */
public final class ListCall extends MembersCall<MemberList> {

    /**
     * How long the call waits for an election if the member knows no leader. After this time, the call returns that
     * member's own view.
     */
    private static final long ELECTION_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final long id;
    private @Nullable MemberList unconfirmed;
    private boolean isWaiting;
    private long waitingSinceNanos;
    private String waitReason = "";

    public ListCall(long id, long deadlineNanos, ClientRequestBudget room, Callbacks callbacks) {
        super(deadlineNanos, room, callbacks);
        this.id = id;
    }

    @Override
    ClientMessage nextRequest(int member, boolean leads) {
        return new ClientMessage.Describe(id);
    }

    @Override
    void read(ClientMessage.Description description) {
        if (description.id() != id) {
            return; // a response to an earlier request may be outdated
        }
        if (!description.stale()) {
            succeed(new MemberList(
                    description.members(), description.addresses(), description.leader(), description.isSettled()));
        } else if (description.leader() == 0 && description.members().contains(description.node())) {
            unconfirmed = new MemberList(description.members(), description.addresses(), 0, false);
        }
    }

    @Override
    public boolean endIfDue(long nowNanos, String last) {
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
    void recordWaitReason(int node, String why) {
        waitReason = why;
    }

    @Override
    void expire(String last) {
        fail(new PaxosException.Unavailable(
                "no response before the deadline. Last error: " + (waitReason.isEmpty() ? last : waitReason)));
    }
}
