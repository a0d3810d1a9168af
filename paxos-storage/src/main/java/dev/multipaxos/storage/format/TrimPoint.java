package dev.multipaxos.storage.format;

/**
 * The point up to which a group's records are obsolete.
 *
 * @param upTo records that touch only slots up to this one are obsolete
 * @param restatedFrom records that touch no slot and end at or before this journal position are obsolete
 */
public record TrimPoint(long upTo, long restatedFrom) {
    public static final TrimPoint NONE = new TrimPoint(0, 0);

    /** {@return the component-wise maximum of this point and the given one} */
    public TrimPoint and(long slot, long position) {
        return new TrimPoint(Math.max(upTo, slot), Math.max(restatedFrom, position));
    }
}
