package dev.multipaxos.runtime.host.monitor;

import dev.multipaxos.CursorStatus;
import dev.multipaxos.GroupStatus;
import dev.multipaxos.runtime.state.divergence.Disagreement;
import dev.multipaxos.wire.catalog.GroupEntry;
import java.util.List;

/**
 * What a host knows about one of its groups without waking the group.
 *
 * @param lagSeconds the delay, in seconds, from when the replica learns that a slot is chosen until it has executed
 *     that slot
 * @param ageSeconds how long ago this host began to run the group
 * @param moveSeconds how long ago this host learned of the group's latest move
 * @param isRecovered whether the group was in the journal when the host started
 * @param awaitsData whether the replica cannot open until a restore has uploaded its data
 * @param lostData what the replica has lost and has yet to fetch from other hosts; empty unless it is rebuilding
 * @param isCopyingLog whether the replica is still copying the log that the change feed retains
 * @param commitObstacle see {@link dev.multipaxos.NodeStatus.Log#commitObstacle}
 */
public record GroupSample(
        GroupStatus status,
        GroupEntry entry,
        long lagSeconds,
        long ageSeconds,
        long moveSeconds,
        boolean isRecovered,
        boolean awaitsData,
        String lostData,
        boolean isCopyingLog,
        List<CursorStatus> cursors,
        String commitObstacle,
        Disagreement disagreement) {

    boolean lacksData() {
        return !lostData.isEmpty() || isCopyingLog;
    }
}
