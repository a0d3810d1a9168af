package dev.multipaxos.wire;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.proto.MetadataProto;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A checksum of the responses that one member has computed in a range of slots. It is a sum with one term for each
 * slot, so the difference between two checksums of one <i>series</i> covers the slots between their ends.
 *
 * @param format says how the responses were computed and encoded; never 0
 * @param run identifies the start of the member that has computed the checksum
 * @param build a fingerprint of that member's code, which only selects the advice in a message; 0 if it is unknown
 * @param from the first slot
 * @param upTo the last slot; {@code from - 1} if the range is empty
 */
public record ResponseChecksum(int format, int run, int build, long from, long upTo, long hash) {

    /** {@return whether both checksums are values of the same running sum} */
    public boolean isInSeriesOf(ResponseChecksum other) {
        return format == other.format && run == other.run && from == other.from;
    }

    /** {@return the first checksum of this series, which covers no slot} */
    public ResponseChecksum origin() {
        return new ResponseChecksum(format, run, build, from, from - 1, 0);
    }

    /** {@return the metadata of a snapshot, extended by this checksum} Earlier versions ignore the checksum. */
    public Bytes appendTo(Bytes metadata) {
        byte[] own = MetadataProto.StoredResponses.newBuilder()
                .setResponses(toProto())
                .build()
                .toByteArray();
        return HeaderFields.concatenated(List.of(metadata, Bytes.wrap(own)));
    }

    /** {@return the checksum in the metadata of a snapshot; null if it has none} */
    public static @Nullable ResponseChecksum inMetadata(Bytes metadata) throws WireException {
        try {
            return of(HeaderFields.parser(MetadataProto.StoredResponses.parser())
                    .parseFrom(metadata.array(), metadata.offset(), metadata.length())
                    .getResponses());
        } catch (InvalidProtocolBufferException e) {
            throw HeaderFields.invalid("the checksum of the responses", e);
        }
    }

    public MetadataProto.ResponseChecksum toProto() {
        return MetadataProto.ResponseChecksum.newBuilder()
                .setFormat(format)
                .setRun(run)
                .setBuild(build)
                .setFrom(from)
                .setUpTo(upTo)
                .setHash(hash)
                .build();
    }

    /** {@return the checksum; null if the message is absent} */
    public static @Nullable ResponseChecksum of(MetadataProto.ResponseChecksum proto) throws WireException {
        if (proto.getFormat() == 0) {
            return null;
        } else if (proto.getFrom() < 1 || proto.getUpTo() < proto.getFrom() - 1) {
            throw HeaderFields.bad("a checksum of the slots " + proto.getFrom() + " to " + proto.getUpTo());
        }
        return new ResponseChecksum(
                proto.getFormat(), proto.getRun(), proto.getBuild(), proto.getFrom(), proto.getUpTo(), proto.getHash());
    }
}
