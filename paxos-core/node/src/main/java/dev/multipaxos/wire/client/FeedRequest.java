package dev.multipaxos.wire.client;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.MetadataProto;
import org.jspecify.annotations.Nullable;

/**
 * A request to the change feed. The members retain the log from a cursor's position on.
 *
 * @param update the update of a cursor; null for any other request
 * @param slot the slot from which to read; 0 to get only the cursors and the end of the log
 * @param index the index of the first command to read in that slot
 * @param waitMillis how long to wait if the slot has not been executed yet
 */
public record FeedRequest(@Nullable MetadataUpdate update, long slot, int index, int waitMillis) {
    /** The maximum size of a cursor's name. */
    public static final int NAME_BYTES_MAX = 128;

    /** The smallest amount of log that a cursor can be set to retain. */
    public static final long RETAINED_BYTES_MIN = 64 << 10;

    private static final Parser<MetadataProto.FeedRequest> PARSER =
            HeaderFields.parser(MetadataProto.FeedRequest.parser());

    /** {@return whether this is a read that may wait at the end of the log} */
    public boolean isLongWait() {
        return update == null && waitMillis > 0;
    }

    public Bytes encode() {
        MetadataProto.FeedRequest.Builder proto = MetadataProto.FeedRequest.newBuilder()
                .setSlot(slot)
                .setIndex(index)
                .setWaitMillis(waitMillis);
        return Bytes.wrap((update == null ? proto : proto.setUpdate(update.toProto()))
                .build()
                .toByteArray());
    }

    public static FeedRequest decode(Bytes bytes) throws WireException {
        MetadataProto.FeedRequest proto;
        try {
            proto = PARSER.parseFrom(bytes.array(), bytes.offset(), bytes.length());
        } catch (InvalidProtocolBufferException e) {
            throw HeaderFields.invalid("request to the change feed", e);
        }
        MetadataUpdate update = proto.hasUpdate() ? MetadataUpdate.of(proto.getUpdate()) : null;
        if (update != null
                && (update.kind() == MetadataUpdate.Kind.ASSIGN_ID
                        || proto.getUpdate().getNameBytes().size() > NAME_BYTES_MAX
                        || (update.kind() == MetadataUpdate.Kind.OPEN_CURSOR
                                && update.number() != 0
                                && update.number() < RETAINED_BYTES_MIN))) {
            throw HeaderFields.bad("an invalid update of a cursor");
        }
        return new FeedRequest(
                update,
                HeaderFields.notNegative("a slot", proto.getSlot()),
                (int) HeaderFields.notNegative("an index", proto.getIndex()),
                (int) HeaderFields.notNegative("the time to wait", proto.getWaitMillis()));
    }
}
