package dev.multipaxos.runtime.journal;

import dev.multipaxos.PaxosException;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.spi.DiskSpace;
import java.util.function.Supplier;
import org.slf4j.Logger;

/** The room on the node's disk, as the event loop, its owner, has last taken note of it. */
public final class DiskRoom {
    private static final Logger LOG = NodeLog.of(DiskRoom.class);

    private final int node;
    private final Supplier<DiskSpace> disk;
    private DiskSpace space = DiskSpace.PLENTY;

    public DiskRoom(int node, Supplier<DiskSpace> disk) {
        this.node = node;
        this.disk = disk;
    }

    /** Looks again. {@return whether it means another thing for the node now} Then it has been logged, once. */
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
            case PLENTY -> LOG.info("node {}: the disk has room again, {} bytes", node, space.usableBytes());
            case LOW ->
                LOG.warn(
                        "node {}: the disk has room for {} more bytes only{}; free space",
                        node,
                        space.usableBytes(),
                        reason());
            case FULL ->
                LOG.warn(
                        "node {}: the disk is nearly full, {} bytes are left{}: the node takes no values and does not lead"
                                + " until there is room again; free space",
                        node,
                        space.usableBytes(),
                        reason());
        }
    }

    private String reason() {
        return space.reason().isEmpty() ? "" : " (" + space.reason() + ")";
    }

    /** {@return what was found last} */
    public DiskSpace space() {
        return space;
    }

    /** {@return whether values must not be taken} */
    public boolean isShort() {
        return space.isFull();
    }

    /** {@return what is wrong, for people; empty if values can be taken} */
    public String trouble() {
        return isShort()
                ? "the disk of node " + node + " is nearly full, " + space.usableBytes() + " bytes are left" + reason()
                : "";
    }

    /** {@return what a command is told that cannot be taken} */
    public PaxosException refusal() {
        return new PaxosException.DiskFull(
                trouble() + ". The command was not taken: propose at another member, or free space here");
    }
}
