package dev.multipaxos.storage;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How the records of a segment are encrypted. Mostly they are all alike; but a start that copies the end of the segment
 * before ({@link TailCopy}) copies it as it is, and goes on behind it with a key of its own.
 *
 * @param copiedUpTo where those end in the file that were copied; 0 if none were
 * @param copied how they are encrypted; null if not
 * @param own how the others are; null if not
 */
record SegmentKeys(
        int copiedUpTo,
        @Nullable Encryption copied,
        @Nullable Encryption own) {

    /** Nothing is encrypted. */
    static final SegmentKeys NONE = new SegmentKeys(0, null, null);

    /** {@return how a segment is encrypted in which nothing was copied} */
    static SegmentKeys of(@Nullable Encryption own) {
        return own == null ? NONE : new SegmentKeys(0, null, own);
    }

    /** {@return how a segment is encrypted that begins with a copy of what lies between two places of another one} */
    static SegmentKeys behind(SegmentKeys other, long from, long to, @Nullable Encryption own) {
        Encryption copied = to > from ? other.at(from) : null; // a mark covers what that one has copied: all is alike
        boolean alike = to == from || (copied == null && own == null);
        return alike ? of(own) : new SegmentKeys((int) (SegmentHeader.BYTES + to - from), copied, own);
    }

    /** {@return how the record at a place in the file is encrypted; null if it is not} */
    @Nullable
    Encryption at(long place) {
        return place < copiedUpTo ? copied : own;
    }

    /** {@return whether some of its records are not encrypted} */
    boolean hasClearText() {
        return own == null || (copiedUpTo > 0 && copied == null);
    }

    /** {@return what of it is encrypted} */
    List<Encryption> all() {
        List<Encryption> all = new ArrayList<>();
        if (copied != null) {
            all.add(copied);
        }
        if (own != null) {
            all.add(own);
        }
        return all;
    }

    void write(ByteBuffer target) {
        target.putInt(copiedUpTo);
        Encryption.write(copied, target);
        Encryption.write(own, target);
    }

    static SegmentKeys read(ByteBuffer source) {
        return new SegmentKeys(source.getInt(), Encryption.read(source), Encryption.read(source));
    }
}
