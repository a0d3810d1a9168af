package dev.multipaxos.core;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The voters for a range of slots. Each voter is identified by its member index. Votes from nodes outside this set do
 * not count.
 *
 * @param mask one bit per voter
 * @param quorums the quorum sizes, in members or in zones
 * @param zones the member indexes of each zone; empty if quorums count individual members
 */
record VoterSet(long mask, Quorums quorums, List<Long> zones) {

    /** Creates a voter set without zones. */
    VoterSet(long mask, Quorums quorums) {
        this(mask, quorums, List.of());
    }

    /** Counts the zones in which more than half of the members have voted ({@code docs/internals/membership.md} §6). */
    static int count(List<Long> zones, long votes) {
        int count = 0;
        for (int i = 0; i < zones.size(); i++) {
            long zone = zones.get(i);
            count += 2 * Long.bitCount(votes & zone) > Long.bitCount(zone) ? 1 : 0;
        }
        return count;
    }

    /**
     * Returns whether the votes can elect a leader for these slots, that is, whether they intersect every phase-2
     * quorum.
     */
    boolean isPhase1Quorum(long votes) {
        if (!zones.isEmpty()) {
            return count(zones, votes) >= quorums.phase1();
        }
        return Long.bitCount(votes & mask) >= quorums.phase1();
    }

    /** Returns whether the votes choose a value in one of these slots. */
    boolean isPhase2Quorum(long votes) {
        if (!zones.isEmpty()) {
            return count(zones, votes) >= quorums.phase2();
        }
        return Long.bitCount(votes & mask) >= quorums.phase2();
    }

    // A start calls this, and the generated method would keep the class loader (docs/decisions/0037).
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof VoterSet that
                && mask == that.mask
                && quorums.equals(that.quorums)
                && zones.equals(that.zones);
    }

    @Override
    public int hashCode() {
        return Objects.hash(mask, quorums, zones);
    }
}
