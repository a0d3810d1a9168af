package dev.multipaxos.wire.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.MetadataProto;
import org.jspecify.annotations.Nullable;

/**
 * Asks a member for a {@link LogPage}.
 *
 * @param pageBytes the size at which the page ends; a page always has room for one record
 */
public record LogRequest(long fromSlot, long toSlot, int pageBytes) {
    private static final Parser<MetadataProto.FeedRequest> PARSER =
            HeaderFields.parser(MetadataProto.FeedRequest.parser());

    public Bytes encode() {
        return Bytes.wrap(MetadataProto.FeedRequest.newBuilder()
                .setSlot(fromSlot)
                .setLastSlot(toSlot)
                .setPageBytes(pageBytes)
                .build()
                .toByteArray());
    }

    /** {@return the request; null if the bytes are another request to the change feed} */
    public static @Nullable LogRequest decode(Bytes bytes) throws WireException {
        MetadataProto.FeedRequest proto;
        try {
            proto = PARSER.parseFrom(bytes.array(), bytes.offset(), bytes.length());
        } catch (InvalidProtocolBufferException e) {
            throw HeaderFields.invalid("request for the retained log", e);
        }
        if (proto.getPageBytes() <= 0) {
            return null;
        } else if (proto.getLastSlot() < proto.getSlot()) {
            throw HeaderFields.bad("the requested slots end before they begin");
        }
        return new LogRequest(
                HeaderFields.slot(proto.getSlot()), HeaderFields.slot(proto.getLastSlot()), proto.getPageBytes());
    }
}
