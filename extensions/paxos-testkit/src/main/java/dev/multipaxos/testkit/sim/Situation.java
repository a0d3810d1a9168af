package dev.multipaxos.testkit.sim;

/**
 * Situations that a thorough simulation should reach at least occasionally. They serve as coverage points. Reaching one
 * is not an error: it shows that the simulation has tested the code that handles it. All situations are detected from
 * outside the nodes, by observing messages, journal records and each replica's visible state.
 */
public enum Situation {
    // ---- elections ----
    /** A node became leader. */
    ELECTED,
    /** A pre-vote was refused. */
    PRE_VOTE_REFUSED,
    /** Two nodes campaigned at the same time, each with its own ballot. */
    TWO_CANDIDATES,
    /** Two nodes were leader at the same time, because the older leader did not know that it had been deposed. */
    TWO_LEADERS,
    /** A leader stepped down while some of its proposed slots were not yet chosen. */
    STEPPED_DOWN_WITH_OPEN_SLOTS,
    /** A leader stepped down because it lost contact with a quorum, and not because it learned of a higher ballot. */
    STEPPED_DOWN_UNHEARD,
    /** A node became leader after a restart. */
    LED_IN_ANOTHER_LIFE,
    /**
     * A leader got its leadership back after another leader had got a command chosen. Its leader work and its apply
     * thread were held up throughout.
     */
    LEADER_RETURNED_UNNOTICED,
    /** A promise (the response in an election) was so large that it was split into chunks. */
    PROMISE_IN_CHUNKS,
    /** A promise reported a slot that its sender knew to be chosen. */
    PROMISE_TOLD_CHOICE,

    /**
     * A node withheld a promise because it had granted a lease to another node, or because it might have granted a
     * lease before it restarted.
     */
    PROMISE_BARRED,

    // ---- merging ----
    /** A new leader filled an empty slot with a no-op. */
    HOLE_FILLED,
    /** A command that had been proposed at one ballot was proposed again at a higher ballot. */
    PROPOSED_AGAIN,
    /** Two different values were proposed for one slot, at two different ballots. */
    TWO_VALUES_FOR_ONE_SLOT,

    // ---- phase 2 ----
    /** A slot was chosen before an earlier slot was. */
    CHOSEN_OUT_OF_ORDER,
    /** A message was rejected because its ballot was too low. */
    OLD_BALLOT_REJECTED,
    /** An acceptor repeated its vote for the same value at the same ballot. */
    VOTE_REPEATED,
    /** An acceptor replaced its vote with a different value from a higher ballot. */
    VOTE_REPLACED,
    /** An acceptor voted for a value that it knew to be chosen. */
    VOTE_FOR_CHOICE,
    /**
     * An {@code Accept} arrived whose ballot was high enough, but the receiver already knew that a different value was
     * chosen in that slot.
     */
    ACCEPT_OF_ANOTHER_CHOICE,
    /** An {@code Accept} arrived for a slot that the receiver had already dropped from memory. */
    ACCEPT_OF_CLEARED_SLOT,
    /**
     * An {@code Accept} got no response, because its slot was too far ahead to fit in the receiver's in-memory buffer
     * of slots.
     */
    ACCEPT_BEYOND_RING,
    /**
     * A leader's watermark (commit index) covered a slot in which a follower had accepted a value at a ballot other
     * than the leader's. The follower therefore did not mark the slot as chosen.
     */
    WATERMARK_NOT_BELIEVED,

    // ---- catch-up and dropping ----
    /** A node had not voted for a chosen value, and learned that value from a peer. */
    CHOICE_LEARNED,
    /** A candidate fetched values that it was missing. */
    CATCH_UP_OF_CANDIDATE,
    /** A leader fetched values that it was missing. */
    CATCH_UP_OF_LEADER,
    /** A lagging member was served from the journal. */
    CATCH_UP_FROM_JOURNAL,
    /** A node dropped a prefix of the log from memory, after all members had stored and executed that prefix. */
    CLEARED,

    // ---- snapshots ----
    /** A node took a snapshot. */
    SNAPSHOT_TAKEN,
    /** A disk failure prevented writing or reading a snapshot, and the node continued. */
    SNAPSHOT_FAILED,
    /** A node restored its own snapshot at a restart. */
    RESTORED_AT_START,
    /** A restart skipped segments whose slots were covered, but not trimmed. */
    SKIPPED_AT_START,
    /** A follower, with or without a known leader, installed a peer's snapshot. */
    INSTALLED_AS_FOLLOWER,
    /** A candidate installed a peer's snapshot. */
    INSTALLED_AS_CANDIDATE,
    /**
     * A command was submitted at a member, the member then installed a peer's snapshot, and the caller still received
     * the command's result.
     */
    ANSWERED_AFTER_INSTALL,
    /** A snapshot chunk did not arrive and was requested again. */
    TRANSFER_RESUMED,
    /** A node aborted an incoming snapshot transfer. */
    TRANSFER_GIVEN_UP,
    /** A node that was receiving a snapshot switched to another sender. */
    PROVIDER_CHANGED,
    /** A node trimmed less than its new snapshot allowed, because it was sending an older snapshot to a member. */
    TRIM_HELD_BY_TRANSFER,
    /** A node started from a journal whose oldest records had been trimmed (deleted). */
    TRIMMED,
    /** A node started from a journal in which a segment reused the file of an earlier, trimmed segment. */
    SEGMENT_USED_AGAIN,

    // ---- reads ----
    /** A read was confirmed by a quorum, and ran. */
    READ_CONFIRMED,
    /** A read was refused, at a follower or at a leader that stepped down. */
    READ_REFUSED,
    /**
     * A leader confirms reads with rounds of messages to a quorum. An acknowledgement for one round arrived after the
     * leader had started a later round.
     */
    READ_ROUND_OVERTAKEN,

    // ---- calls ----
    /** A duplicate command received the original result, which the session had kept. */
    REPEAT_ANSWERED,
    /** A client retried a command and received the result. */
    ANSWERED_AFTER_RETRY,
    /**
     * A command's sequence number was too far ahead of the lowest unacknowledged sequence number of its session, so the
     * command was not executed.
     */
    OUTSIDE_WINDOW,
    /** A member's call failed because the member's session no longer existed. */
    SESSION_LOST,
    /** A call's deadline passed after its command had been sent, so the outcome was unknown. */
    OUTCOME_UNKNOWN,
    /** A member rejected a call because it was overloaded. */
    OVERLOADED,
    /** A member forwarded commands to the leader. */
    FORWARDED,

    // ---- versions ----
    /** The log recorded that every member runs a later application version or accepts larger commands. */
    LEVELS_RAISED,

    // ---- the network ----
    /** A duplicate message arrived after its ballot was superseded. */
    DUPLICATE_OF_DEAD_BALLOT,
    /** A message arrived after its sender had crashed. */
    MESSAGE_OF_EARLIER_LIFE,
    /** A message arrived at a node that was down. */
    MESSAGE_TO_NOBODY,

    /** A leader that held a lease received a read. */
    READ_WITH_LEASE,

    // ---- crashes and disks ----
    /** A leader crashed with slots that were not chosen. */
    LEADER_CRASHED_WITH_OPEN_SLOTS,
    /** A node crashed while a message was waiting for an fsync before it could be sent. */
    CRASHED_WITH_MESSAGE_AT_GATE,
    /** All nodes were down at the same time. */
    ALL_DOWN,
    /** An event loop fsynced the journal itself. */
    FORCED_ON_LOOP,
    /** A node stopped because its disk failed. */
    STOPPED_BY_DISK,
    /** A node stopped accepting values because its disk was nearly full. */
    NO_VALUES_ON_FULL_DISK,
    /** A node resumed accepting values because disk space was available again. */
    VALUES_AGAIN_WITH_ROOM,
    /** A call was refused because the member's disk was nearly full. */
    REFUSED_ON_FULL_DISK,
    /** A node detected disk corruption, reported it and stopped permanently. */
    DAMAGE_FOUND,
    /**
     * A node detected data loss on its disk at one start, and found the disk intact at the next start.
     */
    DISK_REPAIRED,
    /**
     * The scrubber (the background check of the disk) found corruption that no read had encountered, and the node
     * continued.
     */
    SCRUB_FOUND_DAMAGE,
    /**
     * The scrubber found corruption. A snapshot and a trim then made the corrupt data obsolete, and a later check of
     * the whole disk found no corruption.
     */
    DAMAGE_REPAIRED,
    /** A node that had lost chosen values recovered by fetching them from its peers. */
    REBUILT_BY_VALUES,
    /** A node that had lost chosen values recovered by installing a peer's snapshot that covers them. */
    REBUILT_BY_SNAPSHOT,
    /**
     * A node had lost its own vote for a slot, and therefore treated the slot's state as unknown. The node later
     * learned the slot's state again.
     */
    UNKNOWN_SLOT_RESOLVED,
    /** A node whose disk had been wiped was refused by its peers, and stopped. */
    WIPED_NODE_REFUSED,
    /** A node that restarted on an older copy of its disk was refused, and stopped. */
    OLD_COPY_REFUSED,
    /** A second process with a node's id was refused, and stopped. */
    TWIN_REFUSED,
    /** A power loss or disk failure prevented a node from starting. */
    FAILED_AT_START,
    /**
     * A starting node found fewer journal records than it had appended. The unsynced end of the journal had been lost
     * and was truncated.
     */
    TAIL_LOST,
    /** A starting node found journal records that had never been synced. */
    TAIL_KEPT,
    /** A node refused to start on the store of another cluster. */
    FOREIGN_STORE_REFUSED,
    /**
     * A node refused a peer whose data directory belongs to another cluster. That cluster has the same bootstrap
     * configuration.
     */
    FOREIGN_DIRECTORY_REFUSED,
    /** A node was started many times on an old copy of its disk, while it was isolated from its peers. */
    OLD_COPY_STARTED_OFTEN,
    /** A call reached a quiescent group (an idle group that sends no messages) on a host. */
    QUIESCENT_GROUP_CALLED,
    /** Twenty or more groups had pending calls at the same time. */
    MANY_GROUPS_BUSY,
    /** A group was moved to a host, and that host opened its new replica. */
    GROUP_MOVED,
    /** A move or a change of the number of replicas was cancelled while it was in progress. */
    MOVE_CANCELLED,
    /** A change of a group's number of replicas was completed. */
    GROUP_RESIZED,
    /** A group has moved to the hosts that the application named. */
    GROUP_PLACED,
    /** A host opened a group that has the name of a removed group. */
    GROUP_CREATED_AGAIN,
    /** A retired host was removed from the cluster, and stopped. */
    HOST_REMOVED,
    /** A host compacted its journal while faults were being injected. */
    JOURNAL_COMPACTED;

    /** {@return whether this situation is counted for hosts instead of standalone nodes} */
    boolean needsHosts() {
        return compareTo(QUIESCENT_GROUP_CALLED) >= 0;
    }
}
