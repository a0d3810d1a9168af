package dev.multipaxos.wire;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.proto.MetadataProto;

/**
 * A change of the library's own replicated metadata: the assigned node ids, and the cursors.
 *
 * <p>The change is logged as an ordinary command, but with a reserved session id that no client can have. Earlier
 * library versions therefore skip it, as they skip any command of an expired session.
 *
 * @param kind the operation, which defines the meaning of the other components
 * @param name the name of a cursor
 * @param cursorId distinguishes a cursor from a deleted one with the same name
 * @param slot the slot of a position in the change feed
 * @param index the index of that position within its slot
 * @param number a further argument
 * @param cluster the cluster id of the group in which a cursor is opened; 0 if it is unknown
 */
public record MetadataUpdate(Kind kind, String name, long cursorId, long slot, int index, long number, long cluster) {
    /** The reserved session. The ids of real sessions start at 2^20. */
    public static final long SESSION = 0xFEED;

    private static final Parser<MetadataProto.Update> PARSER = HeaderFields.parser(MetadataProto.Update.parser());

    /** The operations. */
    public enum Kind {
        /** Assigns a node id that is greater than {@code number} and than every id assigned before. */
        ASSIGN_ID(1),
        /**
         * Creates a cursor unless it exists. If {@code number} is not 0, at most {@code number} bytes of log are
         * retained for the cursor from then on.
         */
        OPEN_CURSOR(2),
        /** Moves a cursor forward. */
        COMMIT_CURSOR(3),
        /** Deletes a cursor. */
        DELETE_CURSOR(4);

        private final int number;

        Kind(int number) {
            this.number = number;
        }
    }

    /** Creates an update that names no cluster. */
    public MetadataUpdate(Kind kind, String name, long cursorId, long slot, int index, long number) {
        this(kind, name, cursorId, slot, index, number, 0);
    }

    /** {@return a copy that names a cluster} */
    public MetadataUpdate in(long clusterId) {
        return new MetadataUpdate(kind, name, cursorId, slot, index, number, clusterId);
    }

    /** {@return the command to log} The token is a positive number by which the proposer recognizes the command. */
    public Command toCommand(long token) {
        return new Command(
                Command.Kind.APPLY, SESSION, token, 0, Bytes.wrap(toProto().toByteArray()));
    }

    public MetadataProto.Update toProto() {
        return MetadataProto.Update.newBuilder()
                .setKind(kind.number)
                .setName(name)
                .setCursorId(cursorId)
                .setSlot(slot)
                .setIndex(index)
                .setNumber(number)
                .setCluster(cluster)
                .build();
    }

    public static MetadataUpdate decode(Bytes bytes) throws WireException {
        try {
            return of(PARSER.parseFrom(bytes.array(), bytes.offset(), bytes.length()));
        } catch (InvalidProtocolBufferException e) {
            throw HeaderFields.invalid("metadata update", e);
        }
    }

    public static MetadataUpdate of(MetadataProto.Update proto) throws WireException {
        for (Kind kind : Kind.values()) {
            if (kind.number == proto.getKind()) {
                return new MetadataUpdate(
                        kind,
                        proto.getName(),
                        proto.getCursorId(),
                        HeaderFields.notNegative("a slot", proto.getSlot()),
                        (int) HeaderFields.notNegative("an index", proto.getIndex()),
                        HeaderFields.notNegative("an argument", proto.getNumber()),
                        proto.getCluster());
            }
        }
        throw HeaderFields.unknownKind("metadata update", proto.getKind());
    }
}
