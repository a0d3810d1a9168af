package dev.multipaxos.rocksdb;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A range of keys, and the direction in which it is scanned. Immutable. */
public final class KeyRange {
    private final byte @Nullable [] from;
    private final byte @Nullable [] before;
    private final boolean isReversed;
    private final boolean isPrefix;

    private KeyRange(byte @Nullable [] from, byte @Nullable [] before, boolean isReversed, boolean isPrefix) {
        this.from = from;
        this.before = before;
        this.isReversed = isReversed;
        this.isPrefix = isPrefix;
    }

    /** {@return all keys} */
    public static KeyRange all() {
        return between(null, null);
    }

    /**
     * {@return the keys between two bounds, in the order of the column family's comparator}
     *
     * @param from the lower bound, inclusive; null for none
     * @param before the upper bound, exclusive; null for none
     */
    public static KeyRange between(byte @Nullable [] from, byte @Nullable [] before) {
        return new KeyRange(from == null ? null : from.clone(), before == null ? null : before.clone(), false, false);
    }

    /**
     * {@return the keys that start with a prefix} This requires a comparator that sorts these keys bytewise, as
     * RocksDB's default comparator does. A scan throws an {@link IllegalArgumentException} if the comparator rejects or
     * swaps the bounds of the range.
     */
    public static KeyRange prefix(byte[] prefix) {
        int length = prefix.length;
        while (length > 0 && prefix[length - 1] == (byte) 0xff) {
            length--;
        }
        if (length == 0) {
            return new KeyRange(prefix.clone(), null, false, true);
        }
        byte[] end = Arrays.copyOf(prefix, length);
        end[length - 1]++;
        return new KeyRange(prefix.clone(), end, false, true);
    }

    /** {@return a copy of this range with the scan direction reversed} */
    public KeyRange reversed() {
        return new KeyRange(from, before, !isReversed, isPrefix);
    }

    byte @Nullable [] from() {
        return from;
    }

    byte @Nullable [] before() {
        return before;
    }

    boolean isPrefix() {
        return isPrefix;
    }

    boolean isReversed() {
        return isReversed;
    }
}
