package dev.multipaxos.wire.catalog;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.BackupProto;
import java.util.ArrayList;
import java.util.List;

/**
 * Describes where the log of one replica ends. A host reports this position to a running backup. The report does not
 * wake a quiescent group.
 *
 * @param group the group's id
 * @param chosenUpTo the last slot that the replica knows to be chosen
 * @param idleQuorum the size of a phase-1 quorum if the replica is idle, and otherwise 0. A replica is idle if it is
 *     allowed to vote in the next slot and has accepted no value after {@code chosenUpTo}. If a phase-1 quorum of idle
 *     replicas reports the same slot, then no later slot had been chosen at the time of the backup's request
 */
public record GroupPosition(int group, long chosenUpTo, int idleQuorum) {

    public static Bytes encode(List<GroupPosition> positions) {
        BackupProto.GroupPositions.Builder proto = BackupProto.GroupPositions.newBuilder();
        positions.forEach(
                one -> proto.addGroup(one.group).addChosenUpTo(one.chosenUpTo).addIdleQuorum(one.idleQuorum));
        return Bytes.wrap(proto.build().toByteArray());
    }

    /** Decodes untrusted bytes. */
    public static List<GroupPosition> decode(Bytes bytes) throws WireException {
        BackupProto.GroupPositions proto;
        try {
            proto = BackupProto.GroupPositions.parser().parseFrom(bytes.array(), bytes.offset(), bytes.length());
        } catch (InvalidProtocolBufferException e) {
            throw HeaderFields.invalid("positions of groups", e);
        }
        int count = proto.getGroupCount();
        if (proto.getChosenUpToCount() != count || proto.getIdleQuorumCount() != count) {
            throw HeaderFields.bad("the positions of groups are incomplete");
        }
        List<GroupPosition> positions = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            positions.add(new GroupPosition(proto.getGroup(i), proto.getChosenUpTo(i), proto.getIdleQuorum(i)));
        }
        return positions;
    }
}
