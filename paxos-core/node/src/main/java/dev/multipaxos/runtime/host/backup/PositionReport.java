package dev.multipaxos.runtime.host.backup;

import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupPosition;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.HostRequest;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Reports where the logs of a host's replicas end, without waking any group. Runs on the loop. */
public final class PositionReport {
    /** An upper bound on the encoded size of one position. */
    private static final int POSITION_BYTES = 16;

    private PositionReport() {}

    /**
     * {@return a page of the positions of the running replicas} The first page includes the catalog. The response's
     * slot field holds the id of the group after which the next page starts, or 0 if this is the last page.
     *
     * @param replicas returns this host's replica of the group with an id; null if it is not running
     */
    public static AdminResponse page(
            HostRequest request, Catalog catalog, IntFunction<@Nullable Replica> replicas, int frameBytes) {
        List<GroupPosition> page = new ArrayList<>();
        if (request.fields().getNumber() == 0) {
            add(page, BootstrapConfig.CATALOG, replicas);
        }
        int last = 0;
        for (GroupEntry entry : catalog.groups()) {
            if (entry.id() > request.fields().getNumber()) {
                add(page, entry.id(), replicas);
                if (page.size() >= frameBytes / 2 / POSITION_BYTES) {
                    last = entry.id();
                    break;
                }
            }
        }
        return new AdminResponse(request.id(), Status.OK, last, 0, 0, GroupPosition.encode(page));
    }

    private static void add(List<GroupPosition> page, int group, IntFunction<@Nullable Replica> replicas) {
        Replica replica = replicas.apply(group);
        if (replica != null) {
            page.add(of(group, replica));
        }
    }

    /**
     * {@return a replica's position} An idle replica also reports the size of a phase-1 quorum, so that the backup can
     * tell whether a whole quorum is idle. A quorum of zones has no fixed size, so a replica whose group uses zone
     * quorums is never reported as idle.
     */
    static GroupPosition of(int group, Replica replica) {
        Configuration members = replica.register().members();
        boolean isIdle = replica.isAtRest()
                && replica.top() <= replica.chosenUpTo()
                && !replica.isUnknown(replica.chosenUpTo() + 1)
                && !members.hasZones();
        return new GroupPosition(
                group, replica.chosenUpTo(), isIdle ? members.quorums().phase1() : 0);
    }
}
