package dev.multipaxos.wire.locks;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.proto.LocksProto;
import org.jspecify.annotations.Nullable;

/**
 * A lock request in the log. It uses the reserved session of {@link MetadataUpdate}, so the state machine,
 * {@code admit} and the change feed do not see it, and earlier library versions skip it.
 *
 * @param request a command, or a {@link LockRequest.Kind#UPTIME} that records the age of a restored cluster
 * @param cluster the cluster id of the proposing member, which changes when the log is restored from a backup
 * @param wallMillis the wall clock of that member
 */
public record LockUpdate(LockRequest request, long cluster, long wallMillis) {
    private static final Parser<LocksProto.LockUpdate> PARSER = HeaderFields.parser(LocksProto.LockUpdate.parser());

    /** {@return the command to log} The id is a positive number by which the proposer recognizes the command. */
    public Command toCommand(long id) {
        byte[] payload = LocksProto.LockUpdate.newBuilder()
                .setCluster(cluster)
                .setRequest(ByteString.copyFrom(request.encode()))
                .setWallMillis(wallMillis)
                .build()
                .toByteArray();
        return new Command(Command.Kind.APPLY, MetadataUpdate.SESSION, id, 0, Bytes.wrap(payload));
    }

    /** {@return the update in a payload of the reserved session; null if the payload is something else} */
    public static @Nullable LockUpdate of(Bytes payload) {
        try {
            LocksProto.LockUpdate proto = PARSER.parseFrom(payload.array(), payload.offset(), payload.length());
            LockRequest request = LockRequest.parse(proto.getRequest().toByteArray());
            return request == null ? null : new LockUpdate(request, proto.getCluster(), proto.getWallMillis());
        } catch (InvalidProtocolBufferException e) {
            return null;
        }
    }
}
