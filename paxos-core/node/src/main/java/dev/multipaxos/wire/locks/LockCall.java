package dev.multipaxos.wire.locks;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.proto.LocksProto;
import org.jspecify.annotations.Nullable;

/**
 * A request to the locks that every group has. It travels in the same way as a request to the change feed, and its
 * response is a {@link LockResponse}.
 *
 * @param request the command or query
 * @param waitMillis for {@link LockRequest.Kind#HOLDER}, how long to delay the reply while the holder's token equals
 *     the request's number. Other queries are not delayed, but count as part of a long wait if this is positive
 */
public record LockCall(LockRequest request, int waitMillis) {
    private static final Parser<LocksProto.LockCall> PARSER = HeaderFields.parser(LocksProto.LockCall.parser());

    /** Creates a call whose reply is not delayed. */
    public static LockCall of(LockRequest request) {
        return new LockCall(request, 0);
    }

    /** {@return the call that the bytes encode; null if they are not a valid call} */
    public static @Nullable LockCall of(Bytes bytes) {
        try {
            LocksProto.LockCall proto = PARSER.parseFrom(bytes.array(), bytes.offset(), bytes.length());
            LockRequest request = LockRequest.parse(proto.getRequest().toByteArray());
            return request == null ? null : new LockCall(request, Math.max(0, proto.getWaitMillis()));
        } catch (InvalidProtocolBufferException e) {
            return null;
        }
    }

    /** {@return whether the call changes the locks} */
    public boolean isCommand() {
        return request.isCommand();
    }

    /** {@return whether this is a query that waits, or that checks on a holder for a caller that waits} */
    public boolean belongsToWait() {
        return waitMillis > 0 && !isCommand();
    }

    public Bytes encode() {
        return Bytes.wrap(LocksProto.LockCall.newBuilder()
                .setRequest(ByteString.copyFrom(request.encode()))
                .setWaitMillis(waitMillis)
                .build()
                .toByteArray());
    }
}
