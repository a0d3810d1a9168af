package dev.multipaxos.core;

/**
 * One record in an acceptor's journal (write-ahead log). After a restart, records are read in the order in which they
 * were written.
 *
 * @see Replay
 */
public sealed interface Record {

    /**
     * A promise to reject all lower ballots.
     *
     * @param ballot the promised ballot
     */
    record Promised(Ballot ballot) implements Record {}

    /**
     * A vote. It also counts as a promise for the same ballot.
     *
     * @param ballot the ballot of the vote
     * @param value the value voted for
     */
    record Accepted(long slot, Ballot ballot, Value value) implements Record {}

    /**
     * A chosen value that was learned from other nodes. It never counts as a vote.
     *
     * @param value the chosen value
     */
    record Chosen(long slot, Value value) implements Record {}

    /**
     * States that every slot up to this one is chosen, and that the log holds the chosen values. This record is written
     * only after all the entries that it covers, so it may be out of date but is never wrong.
     *
     * @param slot the last slot of the prefix
     */
    record ChosenUpTo(long slot) implements Record {}

    /**
     * States that a durable snapshot from another member covers every slot up to this one. These slots are chosen, and
     * the log need not hold them.
     *
     * @param slot the last slot of the snapshot
     * @param intact the covered slots whose last record nevertheless holds the chosen value. Only the change feed uses
     *     them, and the protocol ignores them
     */
    record Installed(long slot, SlotRanges intact) implements Record {
        /**
         * Creates a record in which no covered slot is intact.
         *
         * @param slot the last slot of the snapshot
         */
        public Installed(long slot) {
            this(slot, SlotRanges.EMPTY);
        }
    }
}
