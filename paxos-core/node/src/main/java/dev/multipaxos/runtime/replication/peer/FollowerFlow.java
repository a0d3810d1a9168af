package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Message.Accept;

/**
 * Decides which proposals one member receives. A member that is far behind could not store new proposals, and they
 * would take its link away from the slots that it fetches. Such a member therefore gets no proposals until it is close,
 * or until the log stalls without its vote. Owned by the event loop.
 */
final class FollowerFlow {

    /** A member that needs more after a response of this size is far behind. A full response is twice as large. */
    private static final int LARGE_RESPONSE_BYTES = 1 << 20;

    /** A member that still lacks a slot after this many responses cannot use them, and must ask another member. */
    private static final int SAME_RESPONSES_MAX = 16;

    private final int member;
    private final LinkState link;
    private final SentSlots values;
    private final long electionNanos;
    private Ballot ballot = Ballot.ZERO; // The ballot of the last proposal.

    private long responseBytes; // The payload of the response to the member's last catch-up request.
    private long responseSlot; // The first slot of that response, and how many responses in a row began with it.
    private int sameResponses;
    private boolean fetchesMuch; // Whether the member's last request followed a large response.
    private long requestedNanos;
    private boolean lacksRoom; // Whether the member's log was too far behind to store proposals, at the last sample.
    private long sampledUpTo; // The leader's commit index at the last sample.
    private long sampledNanos;
    private boolean isNeeded; // Whether the log has stalled since the member fell far behind.
    private long pendingSlot; // The leader's first pending slot, and when it was first offered to the member.
    private long pendingNanos;

    FollowerFlow(int member, LinkState link, long electionNanos, long nowNanos) {
        this.member = member;
        this.link = link;
        this.values = new SentSlots(link);
        this.electionNanos = electionNanos;
        this.sampledNanos = nowNanos;
    }

    LinkState link() {
        return link;
    }

    int member() {
        return member;
    }

    /** {@return the slots that were sent as proposals or as chosen values} */
    SentSlots values() {
        return values;
    }

    boolean hasResponded() {
        return responseBytes > 0;
    }

    /** {@return whether the member should be told to keep waiting for this node's response} */
    boolean isWorthWaiting() {
        return sameResponses < SAME_RESPONSES_MAX;
    }

    void onResponse(long fromSlot, int payloadBytes) {
        if (!hasResponded()) {
            sameResponses = fromSlot == responseSlot ? Math.min(SAME_RESPONSES_MAX, sameResponses + 1) : 1;
            responseSlot = fromSlot;
        }
        responseBytes += payloadBytes;
    }

    /** Records a catch-up request that this node will serve. */
    void onRequest(long nowNanos) {
        fetchesMuch = responseBytes >= LARGE_RESPONSE_BYTES;
        responseBytes = 0;
        requestedNanos = nowNanos;
    }

    /**
     * Records the member's commit index. The report is a round trip old, so it is compared with an equally old commit
     * index of the leader.
     *
     * @param ring the number of slots that a member keeps in memory
     */
    void onProgress(long memberUpTo, long leaderUpTo, int ring, long nowNanos) {
        // Proposals resume only when the gap is small, so that the member can store them while it fetches the rest.
        lacksRoom &= sampledUpTo - memberUpTo > ring / 8;
        if (nowNanos - sampledNanos > electionNanos + link.roundTrip().timeoutNanos()) {
            lacksRoom |= sampledUpTo - memberUpTo > ring;
            sampledUpTo = leaderUpTo;
            sampledNanos = nowNanos;
        }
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
            lacksRoom = false;
        }
        return !isPaused(accept, links) && !values.isInTransit(accept.slot(), links.nowNanos());
    }

    private boolean isPaused(Accept accept, PeerLinks links) {
        long nowNanos = links.nowNanos();
        fetchesMuch = fetchesMuch
                && nowNanos - requestedNanos
                        <= 2 * (electionNanos + link.roundTrip().timeoutNanos());
        if (!fetchesMuch && !lacksRoom) {
            isNeeded = false;
            return false;
        } else if (accept.slot() == accept.chosenUpTo() + 1 && accept.slot() != pendingSlot) {
            pendingSlot = accept.slot();
            pendingNanos = nowNanos;
        } else if (accept.slot() == pendingSlot) {
            isNeeded |= nowNanos - pendingNanos > electionNanos + links.timeoutNanosMax();
        }
        return !isNeeded;
    }
}
