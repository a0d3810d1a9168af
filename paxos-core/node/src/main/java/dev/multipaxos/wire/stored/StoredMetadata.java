package dev.multipaxos.wire.stored;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.MetadataProto;
import java.util.List;

/**
 * The library's replicated metadata, in the form that is saved in a snapshot or in a state machine's own database.
 *
 * @param lastNodeId the last node id that the log has assigned, or 0
 * @param cursors the positions of the consumers of the change feed
 * @param skippedFrom the first slot from which the list {@code skipped} is complete; 0 if no such list is kept
 * @param skipped the commands that are in the log but were not executed, in log order
 * @param exactFrom the first slot whose commands were decoded exactly; 0 if there is none
 */
public record StoredMetadata(
        int lastNodeId, List<StoredCursor> cursors, long skippedFrom, List<Skipped> skipped, long exactFrom) {
    private static final Parser<MetadataProto.GroupMetadata> PARSER =
            HeaderFields.parser(MetadataProto.GroupMetadata.parser());

    /** The commands of a slot with the indexes from {@code first} to {@code last}, inclusive. */
    public record Skipped(long slot, int first, int last) {}

    public Bytes encode() {
        MetadataProto.GroupMetadata.Builder proto = MetadataProto.GroupMetadata.newBuilder()
                .setLastNodeId(lastNodeId)
                .setSkippedFrom(skippedFrom)
                .setExactFrom(exactFrom);
        cursors.forEach(cursor -> proto.addCursors(cursor.toProto()));
        skipped.forEach(range -> proto.addSkipped(MetadataProto.Skipped.newBuilder()
                .setSlot(range.slot())
                .setFirst(range.first())
                .setLast(range.last())));
        return Bytes.wrap(proto.build().toByteArray());
    }

    public static StoredMetadata decode(Bytes bytes) throws WireException {
        try {
            MetadataProto.GroupMetadata proto = PARSER.parseFrom(bytes.array(), bytes.offset(), bytes.length());
            return new StoredMetadata(
                    proto.getLastNodeId(),
                    proto.getCursorsList().stream().map(StoredCursor::of).toList(),
                    proto.getSkippedFrom(),
                    proto.getSkippedList().stream()
                            .map(range -> new Skipped(range.getSlot(), range.getFirst(), range.getLast()))
                            .toList(),
                    proto.getExactFrom());
        } catch (InvalidProtocolBufferException e) {
            throw HeaderFields.invalid("metadata of a group", e);
        }
    }
}
