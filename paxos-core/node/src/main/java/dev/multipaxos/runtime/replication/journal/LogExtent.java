package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.core.Ballot;

/**
 * Summarizes the log of a surviving replica, so that a recovery can select the best survivor.
 *
 * @param restorableUpTo the last slot before the first gap
 * @param chosenUpTo the last slot that the replica knows to be chosen
 * @param end the highest slot that the replica has accepted or knows to be chosen
 * @param lastVote the highest ballot at which the replica has voted
 * @param damaged the number of corrupt regions in the journal
 */
public record LogExtent(long restorableUpTo, long chosenUpTo, long end, Ballot lastVote, int damaged) {

    /**
     * {@return whether this replica is the better source for recovery} If either replica has lost slots to corruption,
     * the one that can restore more slots is better. Otherwise a replica is better if its chosen prefix reaches the
     * other's {@code end}. If that is true of neither replica, the one that voted at the higher ballot is better. The
     * reason is that the leader of that ballot has re-proposed every value that may have been chosen earlier.
     */
    public boolean isBetterThan(LogExtent other) {
        if (restorableUpTo != other.restorableUpTo && (restorableUpTo < end || other.restorableUpTo < other.end)) {
            return restorableUpTo > other.restorableUpTo;
        } else if (damaged != other.damaged && end == other.end && lastVote.equals(other.lastVote)) {
            return damaged < other.damaged;
        } else if (chosenUpTo >= other.end) {
            return end > other.end || chosenUpTo > other.chosenUpTo;
        } else if (other.chosenUpTo >= end) {
            return false;
        }
        int byBallot = lastVote.compareTo(other.lastVote);
        return byBallot != 0 ? byBallot > 0 : end > other.end;
    }
}
