package dev.multipaxos.runtime.peer;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Message.Accept;

/**
 * Decides which proposals one member receives. A member that is far behind could not store new proposals, and they
 * would take its link away from the slots that it fetches. Such a member therefore gets no proposals until it is close,
 * or until the log stalls without its vote. Owned by the event loop.
 */
final class FollowerFlow {

    private final int member;
    private final LinkState link;
    private final SentSlots values;
    private final long electionNanos;
    private Ballot ballot = Ballot.ZERO; // The ballot of the last proposal.

    private long answerBytes; // The payload of the response to the member's last catch-up request.
    private boolean isFarBehind;
    private long requestedNanos;
    private boolean isNeeded; // Whether the log has stalled since the member fell far behind.
    private long pendingSlot; // The leader's first pending slot, and when it was first offered to the member.
    private long pendingNanos;

    FollowerFlow(int member, LinkState link, long electionNanos) {
        this.member = member;
        this.link = link;
        this.values = new SentSlots(link);
        this.electionNanos = electionNanos;
    }

    int member() {
        return member;
    }

    /** {@return the slots that were sent as proposals or as chosen values} */
    SentSlots values() {
        return values;
    }

    long answerBytes() {
        return answerBytes;
    }

    void onAnswer(int payloadBytes) {
        answerBytes += payloadBytes;
    }

    /** Records a catch-up request that this node will serve. */
    void onRequest(boolean isFar, long nowNanos) {
        answerBytes = 0;
        isFarBehind = isFar;
        isNeeded &= isFar;
        requestedNanos = nowNanos;
    }

    /** Records a catch-up request whose response is already in transit. */
    void onRepeatedRequest(long nowNanos) {
        requestedNanos = nowNanos;
    }

    /** {@return whether to send a proposal, which the protocol repeats for as long as it lacks the vote} */
    boolean takes(Accept accept, PeerLinks links) {
        if (!accept.ballot().equals(ballot)) {
            ballot = accept.ballot();
            values.clear(); // A proposal at a new ballot needs a new vote.
        }
        return !(isFarBehind && isPaused(accept, links)) && !values.isInTransit(accept.slot(), links.nowNanos());
    }

    private boolean isPaused(Accept accept, PeerLinks links) {
        long nowNanos = links.nowNanos();
        if (nowNanos - requestedNanos > 2 * (electionNanos + link.roundTrip().timeoutNanos())) {
            isFarBehind = false; // The member has stopped fetching from this node.
            isNeeded = false;
        } else if (accept.slot() == accept.chosenUpTo() + 1 && accept.slot() != pendingSlot) {
            pendingSlot = accept.slot();
            pendingNanos = nowNanos;
        } else if (accept.slot() == pendingSlot) {
            isNeeded |= nowNanos - pendingNanos > electionNanos + links.timeoutNanosMax();
        }
        return isFarBehind && !isNeeded;
    }
}
