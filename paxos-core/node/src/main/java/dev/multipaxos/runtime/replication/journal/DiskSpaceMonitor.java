package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.PaxosException;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.util.OneLineLog;
import java.util.function.Supplier;

/** The free space on the node's disk, as last polled. Owned by the event loop. */
public final class DiskSpaceMonitor {
    private static final OneLineLog LOG = NodeLog.of(DiskSpaceMonitor.class);

    private final int node;
    private final Supplier<DiskSpace> disk;
    private DiskSpace space = DiskSpace.PLENTY;
    private boolean mayUseReserve;

    public DiskSpaceMonitor(int node, Supplier<DiskSpace> disk) {
        this.node = node;
        this.disk = disk;
    }

    /**
     * Polls the free space, and logs once when its level changes.
     *
     * @return whether the level changed
     */
    public boolean hasChanged() {
        DiskSpace found = disk.get();
        boolean another = found.level() != space.level();
        space = found;
        if (another) {
            log();
        }
        return another;
    }

    private void log() {
        switch (space.level()) {
            case PLENTY ->
                LOG.info("node {}: the disk has enough free space again, {} bytes", node, space.usableBytes());
            case LOW ->
                LOG.warn(
                        "node {}: the disk is low on space, {} bytes are left{}; free up disk space",
                        node,
                        space.usableBytes(),
                        reason());
            case FULL ->
                LOG.warn(
                        "node {}: the disk is nearly full, {} bytes are left{}: the node accepts no values"
                                + " and does not lead until space is available; free up disk space",
                        node,
                        space.usableBytes(),
                        reason());
        }
    }

    private String reason() {
        return space.reason().isEmpty() ? "" : " (" + space.reason() + ")";
    }

    /** {@return the result of the last poll} */
    public DiskSpace space() {
        return space;
    }

    /** {@return whether the node must reject new values} */
    public boolean isShort() {
        return space.isFull() && !mayUseReserve;
    }

    /** Sets whether the node accepts values even on a full disk. */
    public void useReserve(boolean may) {
        if (may && !mayUseReserve && space.isFull()) {
            LOG.warn("node {}: too few members have disk space, so the node uses its reserve for deletions", node);
        }
        mayUseReserve = may && space.isFull();
    }

    /** {@return whether the node accepts values although its disk is full} */
    public boolean usesReserve() {
        return space.isFull() && mayUseReserve;
    }

    /** {@return a human-readable description of the lack of disk space; empty if the disk is not full} */
    public String problem() {
        return space.isFull()
                ? "the disk of node " + node + " is nearly full, " + space.usableBytes() + " bytes are left" + reason()
                : "";
    }

    /** {@return the exception for a command that is rejected because the disk is full} */
    public PaxosException refusal() {
        return new PaxosException.DiskFull(problem()
                + ". The command was rejected: propose it at another member, or free up disk space on this one");
    }
}
