package dev.multipaxos.storage.crypto;

import dev.multipaxos.storage.directory.TailCopy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The encryption parameters of a segment's records. Usually all records have the same parameters. However, recovery may
 * copy the last records of the previous segment into this segment ({@link TailCopy}). The copied records then keep
 * their encryption, and the records after them get a new key.
 *
 * @param copiedUpTo the file offset at which the copied records end; 0 if none were copied
 * @param copied the parameters of the copied records; null if they are not encrypted
 * @param own the parameters of the other records; null if they are not encrypted
 */
public record SegmentKeys(
        int copiedUpTo,
        @Nullable Encryption copied,
        @Nullable Encryption own) {

    /** The value for an unencrypted segment. */
    public static final SegmentKeys NONE = new SegmentKeys(0, null, null);

    /** {@return the parameters of a segment without copied records} */
    public static SegmentKeys of(@Nullable Encryption own) {
        return own == null ? NONE : new SegmentKeys(0, null, own);
    }

    /**
     * {@return the parameters of a segment that begins with copied records} The records lie between the offsets {@code
     * from} and {@code to} in the other segment, and are copied to the offset {@code start}.
     */
    public static SegmentKeys afterCopyOf(SegmentKeys other, long from, long to, int start, @Nullable Encryption own) {
        // All records to copy have the same key, so it is enough to look at the first one. The other segment may begin
        // with records from an earlier copy, which have a different key. Those records are never copied again, because
        // recovery copies only records that are not yet known to be durable.
        Encryption copied = to > from ? other.at(from) : null;
        boolean alike = to == from || (copied == null && own == null);
        return alike ? of(own) : new SegmentKeys((int) (start + to - from), copied, own);
    }

    /** {@return the parameters of the record at a file offset; null if it is not encrypted} */
    public @Nullable Encryption at(long place) {
        return place < copiedUpTo ? copied : own;
    }

    /** {@return whether some records of the segment are not encrypted} */
    public boolean hasClearText() {
        return own == null || (copiedUpTo > 0 && copied == null);
    }

    /** {@return the parameters of the encrypted parts of the segment} */
    public List<Encryption> all() {
        List<Encryption> all = new ArrayList<>();
        if (copied != null) {
            all.add(copied);
        }
        if (own != null) {
            all.add(own);
        }
        return all;
    }

    public void write(ByteBuffer target) {
        target.putInt(copiedUpTo);
        Encryption.write(copied, target);
        Encryption.write(own, target);
    }

    public static SegmentKeys read(ByteBuffer source) {
        return new SegmentKeys(source.getInt(), Encryption.read(source), Encryption.read(source));
    }

    // A start calls this, and the generated method would keep the class loader (docs/decisions/0037).
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof SegmentKeys that
                && copiedUpTo == that.copiedUpTo
                && Objects.equals(copied, that.copied)
                && Objects.equals(own, that.own);
    }

    @Override
    public int hashCode() {
        return Objects.hash(copiedUpTo, copied, own);
    }
}
