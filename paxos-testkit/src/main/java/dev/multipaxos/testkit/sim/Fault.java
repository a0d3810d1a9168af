package dev.multipaxos.testkit.sim;

/**
 * The faults that a {@link Simulation} can inject. Each seed selects only a few, because frequent faults mask rare
 * ones.
 */
public enum Fault {
    /** Messages are lost. */
    LOSS,
    /** Messages arrive twice, the second time perhaps much later. */
    DUPLICATION,
    /** Messages are reordered: a message may take a hundred times as long as the next one. */
    REORDERING,
    /** Bytes of a message are corrupted in transit, and the frame checksum detects it. */
    FLIPPED_BYTES,
    /** One direction between two nodes is cut. */
    ONE_WAY_CUT,
    /** The nodes are split into two groups that cannot communicate. */
    PARTITION,
    /** A node's incoming and outgoing messages are held back and then delivered in a burst. */
    CLOG,
    /** All nodes are clogged one after the other, and released in a different order. */
    SWIZZLE_CLOG,
    /** The leader is cut off in one or both directions. */
    LEADER_CUT_OFF,
    /** Messages of one type to one node are held back and arrive several elections late. */
    LATE_MESSAGES,
    /**
     * The leader is paused while another leader is elected. After it resumes, it learns of no higher ballot for a
     * while. Another node loses contact with the later leaders and communicates with the old leader.
     */
    LEADER_UNTOLD,
    /** The leader is paused while its leases are valid or being granted. The other nodes may restart immediately. */
    LATE_GRANTS,
    /** The leader reaches only one other node, which receives its prepare and accept requests with a long delay. */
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
    /** A read fails while the node serves other nodes or starts. The next read succeeds. */
    READ_ERROR,
    /** The disk fills up, and space becomes available again after a while. */
    DISK_FULL,
    /** A power loss keeps any subset of the unsynced directory changes, not only a prefix. */
    REORDERED_NAMES,
    /** A bit of stored data flips, or a sector is zeroed. */
    ROT,
    /** A disk acknowledges a write but never performs it. The page cache hides this for a while. */
    LOST_WRITE,
    /** A write lands at the wrong disk location and is missing from the right one. */
    MISDIRECTED_WRITE,
    /** An fsync fails, and the unwritten pages appear written from then on. The process restarts without a reboot. */
    LYING_PAGE_CACHE,
    /** A node is started on a wiped disk. It must be rejected, and is lost. */
    WIPED_DISK,
    /** A node restarts on a stale copy of its disk, possibly after failed starts. It must be rejected, and is lost. */
    OLD_DISK,
    /**
     * A second process starts with a node's id and an empty directory or a stale copy of the disk. It must be rejected,
     * and the original node continues.
     */
    TWIN,
    /** The disk performs only part of a write and reports the shorter length. */
    SHORT_WRITE,
    /** An fsync takes as long as an election. */
    SLOW_DISK,
    /** The state machine is slower than the log. */
    SLOW_STATE_MACHINE,
    /** A process is paused for a while without noticing. */
    PAUSE,
    /** Clocks run at different rates. */
    DRIFT,
    /** A wall clock jumps forward or backward. */
    CLOCK_JUMP,
    /**
     * A node restarts with the next application version and accepts larger commands. This is a change, not a failure.
     */
    UPGRADES,
    /** The leader periodically transfers leadership to another member. */
    HAND_OVER,
    /** Nodes join, and members are added, removed and replaced. This is not a failure. */
    NEW_MEMBERS,
    /** The last initial member is a witness. This is not a failure. */
    WITNESS,
    /** Members have zones, and quorums count zones. This is not a failure. */
    ZONES,
    /**
     * A member or a joining node is started on the store of another cluster, whose log is longer or shorter. The start
     * must fail.
     */
    FOREIGN_STORE,
    /**
     * A node connects with the data directory of another cluster that has the same bootstrap configuration and a longer
     * or shorter log. It must be rejected.
     */
    FOREIGN_DIRECTORY,
    /**
     * A joining node of an earlier version announces and offers the state of another cluster. No node may accept that
     * state.
     */
    FOREIGN_JOINER;

    /** {@return whether this fault introduces the state of another cluster} */
    boolean isForeign() {
        return this == FOREIGN_STORE || this == FOREIGN_DIRECTORY || this == FOREIGN_JOINER;
    }

    /** {@return whether this fault silently corrupts a disk} */
    boolean isDamage() {
        return this == ROT || this == LOST_WRITE || this == MISDIRECTED_WRITE;
    }
}
