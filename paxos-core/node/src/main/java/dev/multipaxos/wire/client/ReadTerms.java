package dev.multipaxos.wire.client;

/**
 * The freshness requirements of a read.
 *
 * @param guarantee the consistency guarantee
 * @param afterSlot a slot that the read must reflect regardless of the guarantee; 0 for none
 * @param ageNanos with {@link Guarantee#LOCAL}, the maximum staleness; 0 for no limit
 */
public record ReadTerms(Guarantee guarantee, long afterSlot, long ageNanos) {

    /** The consistency guarantee of a read. */
    public enum Guarantee {
        /** The read sees the local state, however stale. */
        LOCAL,
        /** The read sees every previously acknowledged write. */
        LINEARIZABLE,
        /** Linearizable, and the leader may rely on its lease. */
        LEASE,
        /** Linearizable, and the leader need not be contacted. */
        QUORUM;

        /** {@return whether only the leader can serve the read or provide its read index} */
        public boolean needsLeader() {
            return this == LINEARIZABLE || this == LEASE;
        }
    }

    /** Creates terms with only a guarantee. */
    public ReadTerms(Guarantee guarantee) {
        this(guarantee, 0, 0);
    }

    /**
     * Creates terms from an application's request.
     *
     * @param guarantee the name of the guarantee
     * @param afterSlot the slot to reflect; {@link Long#MAX_VALUE} if that slot is unknown, in which case the read must
     *     see every write
     */
    public static ReadTerms of(String guarantee, long afterSlot, long ageNanos) {
        Guarantee wanted = Guarantee.valueOf(guarantee);
        if (afterSlot == Long.MAX_VALUE) {
            return new ReadTerms(wanted == Guarantee.LOCAL ? Guarantee.LINEARIZABLE : wanted);
        }
        return new ReadTerms(wanted, afterSlot, ageNanos);
    }

    /**
     * {@return whether the read states how fresh it must be, by a quorum, a slot or an age}
     */
    public boolean hasFreshnessBound() {
        return guarantee == Guarantee.QUORUM || afterSlot != 0 || ageNanos != 0;
    }
}
