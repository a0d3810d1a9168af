package dev.multipaxos.wire.catalog;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A part of the data that an operator uploads to a host when restoring a group from a backup. The host's replica of the
 * group starts from this data. Parts are sent one at a time.
 *
 * @param digest the digest of the group's {@link GroupEntry.Seed}
 * @param upload a random number that identifies one attempt to upload the data
 * @param index the position of the part in that attempt. Part 0 starts the attempt, and replaces any other attempt
 * @param entry a chunk of the snapshot, slots of the log, or the end marker; null in part 0
 */
public record SeedPart(
        long digest, long upload, long index, @Nullable BackupEntry entry) {

    /** {@return the three numbers, big-endian, followed by the entry} */
    public Bytes encode() throws IOException {
        Bytes numbers = Bytes.wrap(ByteBuffer.allocate(3 * Long.BYTES)
                .putLong(digest)
                .putLong(upload)
                .putLong(index)
                .array());
        return entry == null ? numbers : HeaderFields.concatenated(List.of(numbers, BackupEntryCodec.encode(entry)));
    }

    /** Decodes untrusted bytes. */
    public static SeedPart decode(Bytes bytes) throws WireException {
        try (DataInputStream in =
                new DataInputStream(new ByteArrayInputStream(bytes.array(), bytes.offset(), bytes.length()))) {
            return new SeedPart(in.readLong(), in.readLong(), in.readLong(), BackupEntryCodec.read(in));
        } catch (IOException e) {
            throw HeaderFields.invalid("part of a restored group", e);
        }
    }
}
