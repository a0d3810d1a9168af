package dev.multipaxos.storage.format;

/**
 * The point up to which a group's records are obsolete.
 *
 * @param upTo a slot. A record with a slot range is obsolete if that range ends at or before this slot
 * @param restatedFrom a journal position. A record without a slot range is obsolete if it ends at or before this
 *     position
 */
public record TrimPoint(long upTo, long restatedFrom) {
    public static final TrimPoint NONE = new TrimPoint(0, 0);

    /** {@return the component-wise maximum of this point and the given one} */
    public TrimPoint and(long slot, long position) {
        return new TrimPoint(Math.max(upTo, slot), Math.max(restatedFrom, position));
    }
}
