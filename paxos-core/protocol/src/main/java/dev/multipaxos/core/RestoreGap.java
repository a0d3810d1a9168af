package dev.multipaxos.core;

/**
 * The run of unused slots that a restore leaves after the restored log, so that the new cluster reuses no slot and no
 * ballot of the old one ({@code docs/decisions/0119}). In a journal, the slot after the gap holds a chosen no-op. A gap
 * is given as the distance from the last restored slot to that no-op.
 */
public final class RestoreGap {
    private static final int MIN_BITS = 33;

    /** Each gap is a multiple of 2^16, which tells it from a gap that lost records have widened. */
    private static final int UNIT_BITS = 16;

    /** A group has 2^22 rounds for each {@link #MIN} slots. */
    private static final int ROUND_BITS = 22;

    /** The shortest gap. Each gap is shorter than twice this. */
    public static final long MIN = 1L << MIN_BITS;

    /** The highest slot that a gap may follow. Session ids and fencing tokens overflow at slot 2^43. */
    public static final long START_MAX = 7L << 40;

    private RestoreGap() {}

    /**
     * Chooses the gap for a restore. Two restores of one backup thereby use different slots.
     *
     * @param id a hash that is the same on all members of the new group, and differs between restores
     * @return the gap, in slots
     */
    public static long of(long id) {
        return MIN + (Math.floorMod(id, MIN >> UNIT_BITS) << UNIT_BITS);
    }

    /**
     * Checks whether two slots are neighbours in a log.
     *
     * @param slot a slot
     * @param next a later slot
     * @return whether {@code next} follows {@code slot} directly or after a gap
     */
    public static boolean follows(long slot, long next) {
        long distance = next - slot;
        return distance == 1 || ((distance >> MIN_BITS) == 1 && Long.numberOfTrailingZeros(distance) >= UNIT_BITS);
    }

    /** Returns the round that the ballots of a log of this length must exceed. Each gap raises it. */
    static long roundFloor(long chosenUpTo) {
        return (chosenUpTo >> MIN_BITS) << ROUND_BITS;
    }
}
