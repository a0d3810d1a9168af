package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.core;
import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/** Bugs in the handling of a disk that has lost data, is full, or has been replaced. */
final class DamageMutants {

    private DamageMutants() {}

    /** Bugs in how a node recovers after losing journal records above its commit index. */
    static List<Mutant> unknown() {
        return List.of(
                core(
                                "Recovery",
                                "UNKNOWN_COUNTS_AS_EMPTY",
                                "a new leader treats a vote that was lost to corruption as if the acceptor had never"
                                        + " voted",
                                "return entry != null && (entry.chosen() || !entry.ballot().isBelow(lost));",
                                "return true;")
                        .foundBy("core.UnknownSlotsTest"
                                + ".a_lost_vote_blocks_proposals_and_reads_until_the_other_voter_is_back"),
                core(
                                "Recovery",
                                "UNKNOWN_BESIDE_ANY_VOTE",
                                "a new leader uses another acceptor's vote in place of a lost vote, whose ballot may"
                                        + " have been higher",
                                "return entry != null && (entry.chosen() || !entry.ballot().isBelow(lost));",
                                "return entry != null;")
                        .foundBy("core.UnknownSlotsTest"
                                + ".only_a_chosen_value_or_a_vote_with_no_lower_ballot_makes_up_for_a_lost_vote"),
                core(
                                "Recovery",
                                "READ_PAST_THE_UNKNOWN",
                                "when a new leader determines where the log ends, it ignores slots in which an acceptor"
                                        + " has lost votes",
                                "top = Math.max(top, lost.last()); // The acceptor may have voted in these slots.",
                                "")
                        .foundBy("core.UnknownSlotsTest"
                                + ".a_lost_vote_blocks_proposals_and_reads_until_the_other_voter_is_back"),
                core(
                                "Acceptor",
                                "UNKNOWN_NOT_SAID",
                                "a promise does not report the slots in which the acceptor has lost its votes",
                                "for (Unknown lost : unknown.ranges()) {",
                                "unknown = UnknownSlots.NONE;\n        for (Unknown lost : unknown.ranges()) {")
                        .foundBy("core.UnknownSlotsTest.a_promise_reports_lost_slots_as_unknown_rather_than_empty"),
                core(
                                "Replay",
                                "OLDER_VOTE_INSTEAD_OF_THE_LOST",
                                "when a slot's latest vote is corrupt, a restart takes an older vote for the latest",
                                "touched.values().removeIf(entry -> !entry.chosen());",
                                "")
                        .foundBy("core.ReplayTest.an_older_vote_does_not_replace_a_lost_vote"),
                core(
                                "Replay",
                                "PROMISE_OF_DAMAGE_FORGOTTEN",
                                "a restart forgets a promise whose journal record is corrupt",
                                "promised = promised.max(promisedAfter);",
                                "")
                        .foundBy(
                                "core.ReplayTest.a_corrupt_slot_after_the_chosen_prefix_is_unknown_until_a_later_record_covers_it"));
    }

    /** Bugs in how a node recovers after losing journal records at or below its commit index. */
    static List<Mutant> rebuilding() {
        return List.of(
                core(
                                "Campaign",
                                "LEADS_WHILE_REBUILDING",
                                "a node whose disk has lost chosen values becomes the leader and skips their slots in"
                                        + " phase 1",
                                "                && !learner.isRebuilding()\n",
                                "")
                        .foundBy(
                                "core.RebuildingTest.slots_are_recovered_from_peer_votes_if_only_the_rebuilding_node_knows_that_they_are_chosen"),
                core(
                                "Compaction",
                                "HOLDS_WHILE_REBUILDING",
                                "a node fetches slots that its disk has lost. It reports them as stored before they are"
                                        + " back on disk",
                                "return owedUpTo == 0 ? prefix : Math.min(prefix, owedFrom);",
                                "return prefix;")
                        .foundBy(
                                "core.RebuildingTest.a_node_reports_rebuilt_slots_as_held_only_after_a_snapshot_covers_them"),
                runtime(
                                "replication/journal/LogReader",
                                "OLDER_VOTE_SERVED_AS_CHOSEN",
                                "when a slot's latest records are corrupt, a node sends an older vote to a peer as the"
                                        + " chosen value",
                                "lost.containsAll(slot, slot) ? null : values.get(slot)",
                                "values.get(slot)")
                        .foundBy("runtime.replication.journal.LogReaderTest.slots_in_a_corrupt_range_are_not_served"),
                runtime(
                                "replication/journal/LogReader",
                                "VOTE_SERVED_BELOW_AN_INSTALL",
                                "a node sends a peer a stale vote as the chosen value, although an installed snapshot"
                                        + " has superseded that vote",
                                "wanted.fromSlot() <= silentUpTo",
                                "wanted.fromSlot() < 0")
                        .foundBy(
                                "runtime.replication.journal.LogReaderTest.local_votes_for_slots_covered_by_an_installed_snapshot_are_not_served"));
    }

    /** Bugs in the handling of a nearly full disk. */
    static List<Mutant> room() {
        return List.of(
                runtime(
                                "cluster/leadership/AdmissionControl",
                                "VALUES_TAKEN_ON_A_FULL_DISK",
                                "a node votes for values although its disk is nearly full",
                                "return room.isShort()\n                || ",
                                "return ")
                        .foundBy(
                                "testkit.DiskFullTest.a_follower_with_a_full_disk_accepts_no_values_and_catches_up_when_space_is_freed"),
                runtime(
                        "cluster/leadership/AdmissionControl",
                        "LEADS_ON_A_FULL_DISK",
                        "a node leads although it cannot store new values",
                        "parts.driver().handle(new Input.MayLead(may));",
                        "parts.driver().handle(new Input.MayLead(true));"),
                Mutant.sender(
                                "SessionSender",
                                "REFUSED_THOUGH_IT_LEFT",
                                "when the disk is full, a call is reported as not executed although its command has"
                                        + " already been sent",
                                "isRefused = !call.mayHaveBeenApplied(Evidence.NONE);",
                                "isRefused = true;")
                        .foundBy(
                                "runtime.calls.PendingProposalsTest.a_full_disk_fails_only_the_calls_that_have_not_been_sent"),
                runtime(
                                "replication/journal/DiskSpaceMonitor",
                                "NO_VALUES_EVER_AGAIN",
                                "a node does not notice that its disk has free space again",
                                "        space = found;\n",
                                "        space = space.isFull() ? space : found;\n")
                        .foundBy(
                                "runtime.replication.journal.DiskSpaceMonitorTest.each_change_of_the_disk_space_level_is_detected_once_in_both_directions"));
    }

    /** Bugs in the check that a member still has the same data directory that its peers have recorded for it. */
    static List<Mutant> identity() {
        return List.of(
                runtime(
                                "replication/peer/Handshake",
                                "FRAMES_BEFORE_THE_PIN",
                                "a peer's messages are processed before its storage id is durably recorded",
                                "} else if (!known.isDurable()) {",
                                "} else if (!known.isDurable() && known.storageId() == 0) {")
                        .foundBy(
                                "runtime.replication.peer.HandshakeTest.a_member_is_admitted_and_its_frames_are_accepted_once_its_storage_id_is_durable"),
                runtime(
                                "replication/peer/Handshake",
                                "ANOTHER_STORAGE_ADMITTED",
                                "a node that returns with a different data directory is admitted",
                                "if (known.storageId() != member.storageId()) {",
                                "if (member.storageId() == 0) {")
                        .foundBy(
                                "runtime.replication.peer.HandshakeTest.a_member_with_a_replaced_storage_is_refused_with_both_storage_ids"),
                runtime(
                                "replication/peer/KnownStorage",
                                "OLD_COPY_ADMITTED",
                                "a node that returns with a stale copy of its data directory is admitted",
                                "if (at < least) {",
                                "if (at < 0) {")
                        .foundBy(
                                "runtime.replication.peer.HandshakeTest.a_peer_that_restarts_with_a_lower_journal_position_is_refused_as_a_stale_copy"),
                runtime(
                                "replication/peer/BootstrapBarrier",
                                "FOUNDING_GATE_OPEN_AT_ONCE",
                                "a node with a new data directory votes before the other initial members have"
                                        + " recorded its storage id",
                                "this.done = confirmed || needed == 0;",
                                "this.done = true;")
                        .foundBy(
                                "runtime.replication.peer.BootstrapBarrierTest.a_majority_of_the_other_initial_members_must_acknowledge_the_storage"),
                runtime(
                                "replication/peer/BootstrapBarrier",
                                "FOUNDED_BY_HALF",
                                "a node may vote when only half of the other initial members have recorded its"
                                        + " storage id",
                                "return others == 0 ? 0 : others / 2 + 1;",
                                "return (others + 1) / 2;")
                        .foundBy(
                                "runtime.replication.peer.BootstrapBarrierTest.a_majority_of_the_other_initial_members_must_acknowledge_the_storage"));
    }
}
