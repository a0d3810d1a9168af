package dev.multipaxos.wire.locks;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.proto.LocksProto;
import org.jspecify.annotations.Nullable;

/**
 * The response to a {@link LockCall}.
 *
 * @param reply the reply; null if the call has failed. It can then be repeated, and a command may have been executed
 * @param problem why there is no reply
 */
public record LockResponse(@Nullable LockReply reply, String problem) {
    /** The response while some member does not support locks. */
    public static final LockResponse NOT_ENABLED =
            failed("locks need feature level 13, which the group reaches only when all members are known to support it:"
                    + " start or upgrade the remaining members");

    private static final Parser<LocksProto.LockResponse> PARSER = HeaderFields.parser(LocksProto.LockResponse.parser());

    public static LockResponse of(LockReply reply) {
        return new LockResponse(reply, "");
    }

    public static LockResponse failed(String problem) {
        return new LockResponse(null, problem);
    }

    public Bytes encode() {
        return Bytes.wrap(LocksProto.LockResponse.newBuilder()
                .setReply(reply == null ? ByteString.EMPTY : ByteString.copyFrom(reply.encode()))
                .setProblem(problem)
                .build()
                .toByteArray());
    }

    /** {@return the response; {@link #NOT_ENABLED} for whatever a member of an earlier version sends instead} */
    public static LockResponse decode(Bytes bytes) {
        try {
            LocksProto.LockResponse proto = PARSER.parseFrom(bytes.array(), bytes.offset(), bytes.length());
            return proto.getProblem().isEmpty()
                    ? of(LockReply.decode(proto.getReply().toByteArray()))
                    : failed(PeerText.oneLine(proto.getProblem()));
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            return NOT_ENABLED;
        }
    }
}
