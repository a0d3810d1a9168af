package dev.multipaxos.wire;

import com.google.protobuf.UnsafeByteOperations;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.proto.HostProto;
import java.io.IOException;

/**
 * A small snapshot, as it stands in the journal of a host.
 *
 * @param slot the last slot whose effects are in it
 * @param content what a file of it would hold
 */
public record StateRecord(long slot, Bytes content) {

    /** {@return the whole record} */
    public Bytes encode() {
        return Bytes.wrap(HostProto.StateRecord.newBuilder()
                .setSlot(slot)
                .setContent(UnsafeByteOperations.unsafeWrap(content.array(), content.offset(), content.length()))
                .build()
                .toByteArray());
    }

    /**
     * Reads what {@link #encode} wrote.
     *
     * @param bytes anything at all may be in it
     * @return the record, with a copy of the content
     * @throws WireException if it is not valid
     */
    public static StateRecord decode(Bytes bytes) throws WireException {
        try {
            HostProto.StateRecord proto = Head.parser(HostProto.StateRecord.parser())
                    .parseFrom(bytes.array(), bytes.offset(), bytes.length());
            return new StateRecord(
                    Head.slot(proto.getSlot()), Bytes.wrap(proto.getContent().toByteArray()));
        } catch (IOException e) {
            throw Head.invalid("snapshot in the journal", e);
        }
    }
}
