package dev.multipaxos.wire.locks;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.LocksProto;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * What the locks append to a group's stored metadata. Earlier library versions ignore it.
 *
 * @param cluster the id of a restored cluster, or 0
 * @param ageNanos that cluster has been running for at least this long
 * @param records in a snapshot, the number of the lock table's records. They follow the sessions, because the header
 *     must stay small
 */
public record LockMetadata(long cluster, long ageNanos, int records) {
    private static final Parser<LocksProto.LockMetadata> PARSER = HeaderFields.parser(LocksProto.LockMetadata.parser());

    /** {@return the given metadata, extended by this record} A record of zeros adds nothing. */
    public Bytes appendTo(Bytes metadata) {
        byte[] own = LocksProto.LockMetadata.newBuilder()
                .setCluster(cluster)
                .setAgeNanos(ageNanos)
                .setRecords(records)
                .build()
                .toByteArray();
        return own.length == 0 ? metadata : HeaderFields.concatenated(List.of(metadata, Bytes.wrap(own)));
    }

    public static LockMetadata decode(Bytes metadata) throws WireException {
        try {
            LocksProto.LockMetadata proto = PARSER.parseFrom(metadata.array(), metadata.offset(), metadata.length());
            return new LockMetadata(proto.getCluster(), proto.getAgeNanos(), proto.getRecords());
        } catch (InvalidProtocolBufferException e) {
            throw HeaderFields.invalid("metadata of the locks", e);
        }
    }

    /** Reads the lock table's records from a snapshot that is positioned after the sessions. */
    public static List<Bytes> readRecords(SnapshotPart.Header header, InputStream in) throws IOException {
        List<Bytes> records = new ArrayList<>();
        for (int left = decode(header.metadata()).records(); left > 0; left--) {
            records.add(SnapshotCodec.readResult(in).result());
        }
        return records;
    }
}
