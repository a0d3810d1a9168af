package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.core.Configuration;
import dev.multipaxos.runtime.replication.journal.DiskSpaceMonitor;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.service.ClusterDisks;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.wire.peer.ControlMessage.DiskFull;
import java.util.StringJoiner;

/**
 * Decides whether a node with a full disk keeps accepting values, and thereby uses its <i>reserve</i>: the free space
 * below the stop watermark. Only a node with a {@link dev.multipaxos.service.RequestService} does so, because that
 * service limits the commands to those that free space ({@code docs/decisions/0097}).
 *
 * <p>The reserves are used if some member's disk is full, and the connected members with plenty of space are not a
 * quorum. Every member derives that condition from the same reports. Owned by the event loop.
 */
final class DiskReservePolicy {
    /** The part of the reserve that is kept for promises and metadata. */
    private static final long FLOOR_BYTES = 4 << 20;

    /** How many times a value may be stored before it is applied: in the journal, and in the state machine's files. */
    private static final int COPIES = 4;

    private final int self;
    private final DiskSpaceMonitor room;
    private final JournalWriter journal;
    private final PeerDiskStatus disks;

    private volatile ClusterDisks view = ClusterDisks.UNKNOWN;
    private volatile boolean isOutOfSpace;
    private long catchUpFloorBytes; // 0 until the node first catches up while it uses its reserve

    DiskReservePolicy(int self, DiskSpaceMonitor room, JournalWriter journal, PeerDiskStatus disks) {
        this.self = self;
        this.room = room;
        this.journal = journal;
        this.disks = disks;
    }

    /** {@return the state of the members' disks} Any thread may call this. */
    ClusterDisks view() {
        return view;
    }

    /** {@return whether this node accepts no values, or may not catch up} Any thread may call this. */
    boolean isOutOfSpace() {
        return isOutOfSpace;
    }

    /** Reports this node's free space, and evaluates the reports if any of them may have changed. */
    void update(Configuration members) {
        disks.measured(room.problem(), usableBytes(), room.space().level() != DiskSpace.Level.PLENTY);
        if (disks.takeChanged()) {
            view = evaluate(members);
            room.useReserve(!view.problem().isEmpty() && members.contains(self) && usableBytes() > 0);
            catchUpFloorBytes = room.space().isFull() ? catchUpFloorBytes : 0;
            isOutOfSpace = room.isShort() || (room.usesReserve() && usableBytes() <= catchUpFloorBytes);
        }
    }

    private ClusterDisks evaluate(Configuration members) {
        StringJoiner full = new StringJoiner("; ");
        long plenty = 0;
        for (int node : members.nodes()) {
            DiskFull report = disks.reportOf(node);
            if (report != null && !report.why().isEmpty()) {
                full.add(report.why());
            } else if (report != null && !report.isLow()) {
                plenty |= members.bit(node);
            }
        }
        boolean usesReserves = full.length() > 0 && !members.isPhase2Quorum(plenty);
        long accepting = 0;
        int tightest = 0;
        long usableBytes = Long.MAX_VALUE;
        for (int node : members.nodes()) {
            DiskFull report = disks.reportOf(node);
            if (report != null && (report.why().isEmpty() || (usesReserves && report.usableBytes() > 0))) {
                accepting |= members.bit(node);
                if (node != self && report.usableBytes() > 0 && report.usableBytes() < usableBytes) {
                    tightest = node;
                    usableBytes = report.usableBytes();
                }
            }
        }
        return usesReserves && !members.isPhase2Quorum(accepting)
                ? new ClusterDisks(full.toString(), 0, 0)
                : new ClusterDisks(usesReserves ? full.toString() : "", tightest, usableBytes);
    }

    private long usableBytes() {
        return Math.max(0, Math.min(room.space().usableBytes(), journal.appendableBytes()) - FLOOR_BYTES);
    }

    /** {@return whether no leader could commit values, so that any member may as well lead and serve reads} */
    boolean isExhausted() {
        return view.usableBytes() == 0;
    }

    /** {@return whether the values that are not stored or applied yet may use up the reserve} */
    boolean isTakenBy(long backlogBytes) {
        return room.usesReserve() && COPIES * backlogBytes > usableBytes();
    }

    /**
     * {@return whether this node may request missed slots although its disk is full} Those slots may add data, so they
     * get only a third of the reserve. The state machine may need another third to move that data into place.
     */
    boolean mayCatchUp() {
        if (room.usesReserve() && catchUpFloorBytes == 0) {
            catchUpFloorBytes = usableBytes() / 3 * 2;
        }
        return room.usesReserve() && usableBytes() > catchUpFloorBytes;
    }
}
