package dev.multipaxos.wire.stored;

import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.CommonProto;
import org.jspecify.annotations.Nullable;

/**
 * The boot count and journal position that a data directory had when the node first started after its latest contact
 * with a peer. Peers use the restart point to detect a stale copy of the directory. The current boot count and position
 * are not sufficient for this, because every start raises both numbers. A stale copy that is started often enough
 * therefore has higher numbers than the original. The restart point, in contrast, is not changed by further starts
 * without peer contact.
 *
 * @param bootCount the boot count of that start
 * @param position the durable journal position at that start
 * @param token a nonzero random number, which distinguishes a data directory's restart point from the restart points of
 *     copies of that directory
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
