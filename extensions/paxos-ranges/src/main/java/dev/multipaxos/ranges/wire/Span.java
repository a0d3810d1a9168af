package dev.multipaxos.ranges.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.multipaxos.ranges.proto.RangesProto.Keys;
import java.util.Comparator;
import java.util.HexFormat;

/**
 * The keys from {@code start}, inclusive, to {@code end}, exclusive. Keys are ordered by their unsigned bytes.
 *
 * @param start the lowest key
 * @param end the lowest key above the span
 */
public record Span(ByteString start, ByteString end) {

    /**
     * The span of all keys. No key begins with the byte 0xff, because every key begins with its table's name in UTF-8,
     * and UTF-8 never uses that byte.
     */
    public static final Span ALL = new Span(ByteString.EMPTY, ByteString.copyFrom(new byte[] {(byte) 0xff}));

    public static final Span NONE = new Span(ByteString.EMPTY, ByteString.EMPTY);
    public static final Comparator<ByteString> ORDER = Span::compare;

    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

    /** {@return the span of one key} */
    public static Span of(ByteString key) {
        return new Span(key, concat(key, ZERO));
    }

    public static Span of(Keys keys) {
        return keys.hasEnd() ? new Span(keys.getStart(), keys.getEnd()) : of(keys.getStart());
    }

    public static int compare(ByteString one, ByteString other) {
        int same = commonPrefix(one, other);
        return same < one.size() && same < other.size()
                ? Byte.compareUnsigned(one.byteAt(same), other.byteAt(same))
                : one.size() - other.size();
    }

    /** {@return the length of the common prefix of two keys} */
    public static int commonPrefix(ByteString one, ByteString other) {
        int shorter = Math.min(one.size(), other.size());
        int same = 0;
        while (same < shorter && one.byteAt(same) == other.byteAt(same)) {
            same++;
        }
        return same;
    }

    /** Joins two parts of a key in one array. {@link ByteString#concat} can return a rope, which is slow to compare. */
    public static ByteString concat(ByteString first, ByteString second) {
        byte[] both = new byte[first.size() + second.size()];
        first.copyTo(both, 0);
        second.copyTo(both, first.size());
        return UnsafeByteOperations.unsafeWrap(both);
    }

    public Keys toKeys() {
        Keys.Builder keys = Keys.newBuilder().setStart(start);
        return isOneKey() ? keys.build() : keys.setEnd(end).build();
    }

    public boolean isOneKey() {
        return end.size() == start.size() + 1
                && end.byteAt(start.size()) == 0
                && commonPrefix(start, end) == start.size();
    }

    public boolean isEmpty() {
        return compare(start, end) >= 0;
    }

    public boolean contains(ByteString key) {
        return compare(start, key) <= 0 && compare(key, end) < 0;
    }

    /** {@return whether the other span is non-empty and lies entirely in this one} */
    public boolean contains(Span other) {
        return compare(start, other.start) <= 0 && compare(other.end, end) <= 0 && !other.isEmpty();
    }

    public boolean overlaps(Span other) {
        return compare(start, other.end) < 0 && compare(other.start, end) < 0;
    }

    /** {@return the span from the given key to the end of this span} */
    public Span from(ByteString key) {
        return new Span(key, end);
    }

    /** {@return the part of this span below the given key} */
    public Span below(ByteString key) {
        return compare(key, end) < 0 ? new Span(start, key) : this;
    }

    /**
     * {@return a key in human-readable form} The form is the table name, a slash, and the rest of the key. A key that
     * is not text is shown in hex.
     */
    public static String show(ByteString key) {
        int name = 0;
        while (name < key.size() && key.byteAt(name) != 0) {
            name++;
        }
        return name == key.size() ? text(key) : text(key.substring(0, name)) + "/" + text(key.substring(name + 1));
    }

    private static String text(ByteString bytes) {
        String text = bytes.toStringUtf8();
        return bytes.isValidUtf8() && text.chars().noneMatch(Character::isISOControl)
                ? text
                : "0x" + HexFormat.of().formatHex(bytes.toByteArray());
    }

    @Override
    public String toString() {
        return isOneKey() ? show(start) : "[" + show(start) + ", " + show(end) + ")";
    }
}
