package dev.multipaxos.testkit.sim;

/**
 * Coverage points that a thorough simulation reaches at times. None is an error, but a simulation that never reaches a
 * point has not tested the code that handles it. All are observed from outside, in messages, records and a replica's
 * visible state.
 */
public enum Situation {
    // ---- elections ----
    /** A node became leader. */
    ELECTED,
    /** A pre-vote was refused. */
    PRE_VOTE_REFUSED,
    /** Two nodes campaigned at the same time, each with its own ballot. */
    TWO_CANDIDATES,
    /** Two nodes were leader at the same time, the older one unaware that it was deposed. */
    TWO_LEADERS,
    /** A leader stepped down while some of its proposed slots were not yet chosen. */
    STEPPED_DOWN_WITH_OPEN_SLOTS,
    /** A leader that knew of no higher ballot stepped down because it lost contact with a quorum. */
    STEPPED_DOWN_UNHEARD,
    /** A node became leader after a restart. */
    LED_IN_ANOTHER_LIFE,
    /** A promise was split into chunks. */
    PROMISE_IN_CHUNKS,
    /** A promise reported a slot that its sender knew to be chosen. */
    PROMISE_TOLD_CHOICE,

    /** A node withheld a promise because it had granted a lease to another node, or may have before a restart. */
    PROMISE_BARRED,

    // ---- merging ----
    /** A new leader filled a hole with a no-op. */
    HOLE_FILLED,
    /** A command that an older ballot had proposed was proposed again at a higher one. */
    PROPOSED_AGAIN,
    /** Two ballots proposed two values in one slot. */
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
     * An accept arrived for a slot in which the receiver knew another value to be chosen, but knew of no higher ballot.
     */
    ACCEPT_OF_ANOTHER_CHOICE,
    /** An accept arrived for a slot that the receiver had cleared from memory. */
    ACCEPT_OF_CLEARED_SLOT,
    /** An accept was too far ahead for the in-memory ring and got no response. */
    ACCEPT_BEYOND_RING,
    /**
     * A leader's watermark (commit index) covered a slot that the receiver had accepted at another ballot, so the
     * receiver did not mark the slot as chosen.
     */
    WATERMARK_NOT_BELIEVED,

    // ---- catch-up and dropping ----
    /** A node learned from a peer a chosen value that it had not voted for. */
    CHOICE_LEARNED,
    /** A candidate fetched values that it was missing. */
    CATCH_UP_OF_CANDIDATE,
    /** A leader fetched values that it was missing. */
    CATCH_UP_OF_LEADER,
    /** A lagging member was served from the journal. */
    CATCH_UP_FROM_JOURNAL,
    /** A prefix that all members hold was cleared from memory. */
    CLEARED,

    // ---- snapshots ----
    /** A node took a snapshot. */
    SNAPSHOT_TAKEN,
    /** A disk failure prevented writing or reading a snapshot, and the node continued. */
    SNAPSHOT_FAILED,
    /** A node restored its own snapshot at a restart. */
    RESTORED_AT_START,
    /** A follower, with or without a known leader, installed a peer's snapshot. */
    INSTALLED_AS_FOLLOWER,
    /** A candidate installed a peer's snapshot. */
    INSTALLED_AS_CANDIDATE,
    /** A command that was submitted before its member installed a peer's snapshot received its result. */
    ANSWERED_AFTER_INSTALL,
    /** A snapshot chunk did not arrive and was requested again. */
    TRANSFER_RESUMED,
    /** A node aborted an incoming snapshot transfer. */
    TRANSFER_GIVEN_UP,
    /** A node that was receiving a snapshot switched to another sender. */
    PROVIDER_CHANGED,
    /** A node trimmed less than its new snapshot allowed, because it was sending an older snapshot to a member. */
    TRIM_HELD_BY_TRANSFER,
    /** A node started from a journal whose first records were trimmed. */
    TRIMMED,
    /** A node started from a journal in which a trimmed segment's file was reused. */
    SEGMENT_USED_AGAIN,

    // ---- reads ----
    /** A read was confirmed by a quorum, and ran. */
    READ_CONFIRMED,
    /** A read was refused, at a follower or at a leader that stepped down. */
    READ_REFUSED,
    /** A leader received the acknowledgement of a read round after it had started a later round. */
    READ_ROUND_OVERTAKEN,

    // ---- calls ----
    /** A duplicate command received the original result, which the session had kept. */
    REPEAT_ANSWERED,
    /** A client retried a command and received the result. */
    ANSWERED_AFTER_RETRY,
    /** A command's sequence number was too far ahead of its session's floor, so the command was not executed. */
    OUTSIDE_WINDOW,
    /** A member's call failed because the member's session no longer existed. */
    SESSION_LOST,
    /** A deadline passed after the command was sent. */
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
    /** A start found the disk intact, after the previous start had detected data loss on it. */
    DISK_REPAIRED,
    /** The scrubber found corruption that no read had encountered, and the node continued. */
    SCRUB_FOUND_DAMAGE,
    /** A scrubber round found no corruption after an earlier one had: a snapshot and a trim made the data obsolete. */
    DAMAGE_REPAIRED,
    /** A node that had lost chosen values recovered by fetching them from its peers. */
    REBUILT_BY_VALUES,
    /** A node that had lost chosen values recovered by installing a peer's snapshot that covers them. */
    REBUILT_BY_SNAPSHOT,
    /** A node resolved a slot for which it had lost its own vote. */
    UNKNOWN_SLOT_RESOLVED,
    /** A node whose disk was wiped was refused, and stopped. */
    WIPED_NODE_REFUSED,
    /** A node that restarted on an older copy of its disk was refused, and stopped. */
    OLD_COPY_REFUSED,
    /** A second process with a node's id was refused, and stopped. */
    TWIN_REFUSED,
    /** A power loss or disk failure prevented a node from starting. */
    FAILED_AT_START,
    /** A start found fewer records than were appended: an unsynced tail was lost and truncated. */
    TAIL_LOST,
    /** A start found records that had never been synced. */
    TAIL_KEPT,
    /** A node refused to start on the store of another cluster. */
    FOREIGN_STORE_REFUSED,
    /** A node refused a peer that runs on a data directory of another cluster with the same bootstrap configuration. */
    FOREIGN_DIRECTORY_REFUSED,
    /** An old copy of a disk was started many times without reaching a peer. */
    OLD_COPY_STARTED_OFTEN
}
