package dev.multipaxos.wire.stored;

import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.CommonProto;
import org.jspecify.annotations.Nullable;

/**
 * The state of a storage at its first start after its last contact with a peer. Every start raises the boot count and
 * the journal position, so a stale copy that is started often enough overtakes the original in both. A start without
 * peer contact does not change the restart point, so peers use the restart point to detect a stale copy.
 *
 * @param bootCount the boot count of that start
 * @param position the durable journal position at that start
 * @param token a random number, not 0, that differs between the restart points of a storage and of its copies
 */
public record RestartPoint(long bootCount, long position, long token) {

    public CommonProto.RestartPoint toProto() {
        return CommonProto.RestartPoint.newBuilder()
                .setBootCount(bootCount)
                .setPosition(position)
                .setToken(token)
                .build();
    }

    /** {@return the decoded value; null if the field was absent} */
    public static @Nullable RestartPoint of(CommonProto.RestartPoint proto) throws WireException {
        return proto.getToken() == 0
                ? null
                : new RestartPoint(
                        HeaderFields.notNegative("the boot count", proto.getBootCount()),
                        HeaderFields.notNegative("the journal position", proto.getPosition()),
                        proto.getToken());
    }
}
