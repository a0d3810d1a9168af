package dev.multipaxos.wire;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.proto.MetadataProto;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A hash of the values that a member has executed in a range of slots. Two digests can be compared if their ranges are
 * equal.
 *
 * @param from the first slot. It is above 1 if the member began with a state that an earlier version had stored
 * @param upTo the last slot
 */
public record HistoryDigest(long from, long upTo, long hash) {
    /** Takes the place of the digest in a message of an earlier version. */
    public static final HistoryDigest NONE = new HistoryDigest(0, 0, 0);

    /** {@return a group's stored metadata, extended by this digest} Earlier versions ignore the digest. */
    public Bytes appendTo(Bytes metadata) {
        byte[] own = MetadataProto.StoredHistory.newBuilder()
                .setFrom(from)
                .setUpTo(upTo)
                .setHash(hash)
                .build()
                .toByteArray();
        return HeaderFields.concatenated(List.of(metadata, Bytes.wrap(own)));
    }

    /**
     * {@return the digest in the metadata that was stored with the state after a slot} If the metadata has no digest up
     * to that slot, the result is the digest of the empty range after the slot.
     */
    public static HistoryDigest decode(long slot, Bytes metadata) throws WireException {
        try {
            MetadataProto.StoredHistory stored = HeaderFields.parser(MetadataProto.StoredHistory.parser())
                    .parseFrom(metadata.array(), metadata.offset(), metadata.length());
            return stored.getFrom() > 0 && stored.getUpTo() == slot
                    ? new HistoryDigest(stored.getFrom(), slot, stored.getHash())
                    : new HistoryDigest(slot + 1, slot, 0);
        } catch (InvalidProtocolBufferException e) {
            throw HeaderFields.invalid("the digest of the executed slots", e);
        }
    }

    // A start calls this, and the generated method would keep the class loader (docs/decisions/0037).
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof HistoryDigest that && from == that.from && upTo == that.upTo && hash == that.hash;
    }

    @Override
    public int hashCode() {
        return Long.hashCode(hash + upTo);
    }
}
