package dev.multipaxos.wire.stored;

import com.google.protobuf.UnsafeByteOperations;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.HostProto;
import java.io.IOException;

/**
 * A small snapshot that is stored in the journal of a host instead of in a file.
 *
 * @param slot the last slot that the snapshot covers
 * @param content the content that a snapshot file would have
 */
public record StateRecord(long slot, Bytes content) {

    /** {@return the encoded record} */
    public Bytes encode() {
        return Bytes.wrap(HostProto.StateRecord.newBuilder()
                .setSlot(slot)
                .setContent(UnsafeByteOperations.unsafeWrap(content.array(), content.offset(), content.length()))
                .build()
                .toByteArray());
    }

    /**
     * Decodes untrusted bytes in the format of {@link #encode}.
     *
     * @return the record, with a copy of the content
     * @throws WireException if the bytes are invalid
     */
    public static StateRecord decode(Bytes bytes) throws WireException {
        try {
            HostProto.StateRecord proto = HeaderFields.parser(HostProto.StateRecord.parser())
                    .parseFrom(bytes.array(), bytes.offset(), bytes.length());
            return new StateRecord(
                    HeaderFields.slot(proto.getSlot()),
                    Bytes.wrap(proto.getContent().toByteArray()));
        } catch (IOException e) {
            throw HeaderFields.invalid("snapshot in the journal", e);
        }
    }
}
