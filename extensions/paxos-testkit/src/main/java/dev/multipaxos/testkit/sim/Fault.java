package dev.multipaxos.testkit.sim;

/**
 * The faults that a {@link Simulation} can inject. Each run uses only a few faults, because frequent faults mask
 * rare faults.
 */
public enum Fault {
    /** Messages are lost. */
    LOSS,
    /** Messages arrive twice. The second copy may arrive much later than the first. */
    DUPLICATION,
    /** Messages are reordered: a message may take a hundred times as long as the next one. */
    REORDERING,
    /** Bytes of a message are corrupted in transit. The frame checksum detects the corruption. */
    FLIPPED_BYTES,
    /** The link between two nodes is cut in one direction. */
    ONE_WAY_CUT,
    /** The nodes are split into two groups that cannot communicate. */
    PARTITION,
    /**
     * A node's incoming and outgoing messages are held back and then delivered in a burst. Throughout the run, all
     * links also have a limited rate and a delay.
     */
    CLOG,
    /** {@link #CLOG} is applied to all nodes, one after the other. The nodes are then released in a different order. */
    SWIZZLE_CLOG,
    /** The leader is cut off in one or both directions. */
    LEADER_CUT_OFF,
    /**
     * One node's incoming messages of one type are held back, and arrive several election timeouts late. Sometimes the
     * heartbeats, proposals and promises to all nodes are held back instead.
     */
    LATE_MESSAGES,
    /**
     * The leader is paused while another leader is elected. After the old leader resumes, it does not learn of any
     * higher ballot for a while. Meanwhile, one other node loses contact with the newer leaders and communicates with
     * the old leader. Sometimes the old leader's last proposal reaches no other node.
     */
    LEADER_UNTOLD,
    /** The leader is paused while it holds or is acquiring a read lease. The other nodes may restart immediately. */
    LATE_GRANTS,
    /**
     * The leader can reach only one other node. That node receives the leader's {@code Prepare} and {@code Accept}
     * messages with a long delay.
     */
    LATE_VOTER,
    /** A process is killed. Its disk keeps all writes, synced or not. */
    KILL,
    /** A machine loses power. Its disk keeps an arbitrary part of the unsynced writes. */
    POWER_LOSS,
    /** All machines lose power at the same time. */
    POWER_LOSS_OF_ALL,
    /** The power fails again while a node starts. */
    POWER_LOSS_AT_START,
    /** The nodes are shut down cleanly and restarted, one after the other. */
    ROLLING_RESTART,
    /** A write or fsync fails. The node stops and restarts without its page cache. */
    IO_ERROR,
    /** A disk read fails while the node is starting or is serving data to other nodes. The next read succeeds. */
    READ_ERROR,
    /** The disk fills up, and space becomes available again after a while. */
    DISK_FULL,
    /**
     * Any subset of the unsynced directory changes may survive a power loss. Without this fault, only a prefix of those
     * changes survives.
     */
    REORDERED_NAMES,
    /** A bit of stored data flips, a sector is zeroed, or a journal segment or a snapshot file is deleted. */
    ROT,
    /** A disk acknowledges a write but never performs it. The page cache hides the missing write for a while. */
    LOST_WRITE,
    /** A write lands at the wrong disk location and is missing from the right one. */
    MISDIRECTED_WRITE,
    /**
     * An fsync fails, and from then on the page cache treats the unwritten pages as if they had been written. The
     * process restarts, but the machine does not reboot.
     */
    LYING_PAGE_CACHE,
    /** A node is started on a wiped disk. Its peers must reject it, and the cluster loses that node permanently. */
    WIPED_DISK,
    /**
     * A node restarts on a stale copy of its disk, possibly after failed starts. Its peers must reject it, and the
     * cluster loses that node permanently.
     */
    OLD_DISK,
    /**
     * A second process starts with the id of a running node. The process uses either an empty directory or a stale copy
     * of that node's disk. The second process must be rejected, and the original node continues.
     */
    TWIN,
    /** The disk performs only part of a write and reports the shorter length. */
    SHORT_WRITE,
    /** An fsync takes as long as an election. */
    SLOW_DISK,
    /** The state machine is slower than the log. */
    SLOW_STATE_MACHINE,
    /** A process is paused for a while and does not notice the pause. */
    PAUSE,
    /** Clocks run at different rates. */
    DRIFT,
    /** A wall clock jumps forward or backward. */
    CLOCK_JUMP,
    /**
     * A node restarts with the next application version and accepts larger commands. This is a change, not a failure.
     */
    UPGRADES,
    /**
     * The leader periodically transfers leadership to another member. On hosts (processes that run many groups), this
     * fault instead sets a group's preferred leader.
     */
    HAND_OVER,
    /**
     * The leader transfers its leadership to another member, which gets a command chosen and hands the leadership
     * straight back. Meanwhile, the first leader's work is held up, and often its apply thread too, so that they find
     * the same leader before and after. Only for standalone nodes.
     */
    LEADER_RETURNS,
    /**
     * Nodes join, and members are added, removed and replaced. On hosts, new hosts join, and the groups are spread over
     * them. This is not a failure.
     */
    NEW_MEMBERS,
    /** The last initial member or host is a witness. This is not a failure. */
    WITNESS,
    /**
     * Members have zones, and quorums count zones. On hosts, the zones determine where replicas are placed. This is not
     * a failure.
     */
    ZONES,
    /**
     * A member or a joining node is started with a state machine store that belongs to another cluster. The other
     * cluster's log may be longer or shorter than this cluster's log. The start must fail.
     */
    FOREIGN_STORE,
    /**
     * A node that uses a data directory from another cluster connects to this cluster. The other cluster has the same
     * bootstrap configuration, and its log may be longer or shorter than this cluster's log. The node must be rejected.
     */
    FOREIGN_DIRECTORY,
    /**
     * A joining node runs an earlier library version and holds the state of another cluster. The node announces that
     * state and offers the state to other nodes. No node may accept that state.
     */
    FOREIGN_JOINER,
    /** The connections to a running host are closed, and its peers reconnect. Only for hosts. */
    CLOSED_CONNECTIONS,
    /** One thread of a host stalls, while its other threads continue. Only for hosts. */
    STALLED_THREAD,
    /** A group stops on one host as if its state machine had thrown, until the host restarts. Only for hosts. */
    STOPPED_GROUP,
    /** A group is removed, and is later created again with the same name. Only for hosts. */
    REMOVE_GROUP,
    /**
     * A group's replica is moved to another host, or is deleted and rebuilt on its host. Some moves are cancelled. Only
     * for hosts.
     */
    MOVE_GROUP,
    /** A group's number of replicas is changed. Only for hosts. */
    RESIZE_GROUP,
    /** A host is retired, and its replicas move to other hosts. Only for hosts. */
    RETIRE_HOST;

    /** {@return whether this fault exists only for hosts} */
    boolean needsHosts() {
        return compareTo(CLOSED_CONNECTIONS) >= 0;
    }

    /** {@return whether this fault exists only for standalone nodes} */
    boolean needsNodes() {
        return switch (this) {
            case LEADER_UNTOLD, LATE_GRANTS, LATE_VOTER, LEADER_RETURNS, WIPED_DISK, OLD_DISK, TWIN, UPGRADES -> true;
            default -> isForeign();
        };
    }

    /** {@return whether this fault affects single frames} */
    boolean affectsFrames() {
        return this == LOSS || this == DUPLICATION || this == REORDERING || this == FLIPPED_BYTES;
    }

    /** {@return whether this fault introduces the state of another cluster} */
    boolean isForeign() {
        return this == FOREIGN_STORE || this == FOREIGN_DIRECTORY || this == FOREIGN_JOINER;
    }

    /** {@return whether this fault silently corrupts a disk} */
    boolean isDamage() {
        return this == ROT || this == LOST_WRITE || this == MISDIRECTED_WRITE;
    }
}
