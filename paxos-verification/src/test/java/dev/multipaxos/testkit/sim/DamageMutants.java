package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.core;
import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/** Bugs in the handling of a disk that has lost data, is full, or has been replaced. */
final class DamageMutants {

    private DamageMutants() {}

    /** Bugs in the handling of lost records for slots after the chosen prefix. */
    static List<Mutant> unknown() {
        return List.of(
                core(
                                "Recovery",
                                "UNKNOWN_COUNTS_AS_EMPTY",
                                "an acceptor that has lost its vote in a slot is counted as if it had never"
                                        + " voted there",
                                "return entry != null && (entry.chosen() || !entry.ballot().isBelow(lost));",
                                "return true;")
                        .foundBy(
                                "core.UnknownSlotsTest.what_may_have_been_chosen_is_neither_denied_nor_read_past_and_comes_back_with_its_voter"),
                core(
                                "Recovery",
                                "UNKNOWN_BESIDE_ANY_VOTE",
                                "an acceptor that has lost its vote in a slot is counted if any other vote"
                                        + " is known, however low its ballot",
                                "return entry != null && (entry.chosen() || !entry.ballot().isBelow(lost));",
                                "return entry != null;")
                        .foundBy(
                                "core.UnknownSlotsTest.who_lost_a_slot_counts_there_only_beside_a_high_enough_vote_or_a_choice"),
                core(
                                "Recovery",
                                "READ_PAST_THE_UNKNOWN",
                                "a leader treats the slots that an acceptor has lost as empty",
                                "top = Math.max(top, lost.last()); // there may have been a vote",
                                "")
                        .foundBy(
                                "core.UnknownSlotsTest.what_may_have_been_chosen_is_neither_denied_nor_read_past_and_comes_back_with_its_voter"),
                core(
                                "Acceptor",
                                "UNKNOWN_NOT_SAID",
                                "a promise omits the slots that the acceptor has lost",
                                "for (Unknown lost : unknown.ranges()) {",
                                "unknown = UnknownSlots.NONE;\n        for (Unknown lost : unknown.ranges()) {")
                        .foundBy("core.UnknownSlotsTest.a_promise_names_what_is_lost_and_no_chunk_covers_it"),
                core(
                                "Replay",
                                "OLDER_VOTE_INSTEAD_OF_THE_LOST",
                                "replay treats the vote before a lost vote as the latest one",
                                "touched.values().removeIf(entry -> !entry.chosen());",
                                "")
                        .foundBy("core.ReplayTest.an_older_vote_does_not_stand_in_for_the_one_that_is_lost"),
                core(
                                "Replay",
                                "PROMISE_OF_DAMAGE_FORGOTTEN",
                                "replay forgets a promise whose record was lost",
                                "promised = promised.max(promisedBehind);",
                                "")
                        .foundBy("core.ReplayTest.above_the_mark_a_slot_is_unknown_until_a_later_record_tells_it"));
    }

    /** Bugs in the handling of lost records for slots within the chosen prefix. */
    static List<Mutant> rebuilding() {
        return List.of(
                core(
                                "Campaign",
                                "LEADS_WHILE_REBUILDING",
                                "a node that has lost chosen values becomes the leader, and the values are"
                                        + " never fetched",
                                "                && !learner.isRebuilding()\n",
                                "")
                        .foundBy("core.RebuildingTest.what_it_alone_knows_to_be_chosen_others_find_by_their_votes"),
                core(
                                "Compaction",
                                "HOLDS_WHILE_REBUILDING",
                                "a rebuilding node reports that it holds slots that it has executed again"
                                        + " but not stored",
                                "return owedUpTo == 0 ? prefix : Math.min(prefix, owedFrom);",
                                "return prefix;")
                        .foundBy(
                                "core.RebuildingTest.it_says_that_it_holds_what_it_executed_again_only_when_a_snapshot_does"),
                runtime(
                                "journal/LogReader",
                                "OLDER_VOTE_SERVED_AS_CHOSEN",
                                "an older vote is served as chosen for a slot whose later records were lost",
                                "lost.containsAll(slot, slot) ? null : values.get(slot)",
                                "values.get(slot)")
                        .foundBy("runtime.journal.LogReaderTest.damage_that_is_met_is_passed_over"),
                runtime(
                                "journal/LogReader",
                                "VOTE_SERVED_BELOW_AN_INSTALL",
                                "a vote for a slot that an installed snapshot covers is served as chosen",
                                "wanted.fromSlot() <= silentUpTo",
                                "wanted.fromSlot() < 0")
                        .foundBy(
                                "runtime.journal.LogReaderTest.what_is_behind_an_installed_snapshot_is_not_read_whatever_this_node_voted_for"));
    }

    /** Bugs in the handling of a nearly full disk. */
    static List<Mutant> room() {
        return List.of(
                runtime(
                                "Intake",
                                "VALUES_TAKEN_ON_A_FULL_DISK",
                                "a node votes for values although its disk is nearly full",
                                "return room.isShort()\n                || ",
                                "return ")
                        .foundBy(
                                "testkit.DiskFullTest.a_follower_whose_disk_is_full_takes_no_values_and_catches_up_when_there_is_room"),
                runtime(
                        "Intake",
                        "LEADS_ON_A_FULL_DISK",
                        "a node leads although it cannot store new values",
                        "parts.driver().handle(new Input.MayLead(may));",
                        "parts.driver().handle(new Input.MayLead(true));"),
                runtime(
                                "calls/PendingProposals",
                                "REFUSED_THOUGH_IT_LEFT",
                                "a request that has already been sent fails as if it had never been" + " submitted",
                                "call.submissions() == 0 && session.take(",
                                "session.take(")
                        .foundBy("runtime.calls.PendingProposalsTest.what_is_refused_for_want_of_room_has_never_left"),
                runtime(
                                "journal/DiskRoom",
                                "NO_VALUES_EVER_AGAIN",
                                "a node does not notice that its disk has free space again",
                                "        space = found;\n",
                                "        space = space.isFull() ? space : found;\n")
                        .foundBy(
                                "runtime.journal.DiskRoomTest.every_change_of_what_the_room_means_is_noticed_once_and_back_again"));
    }

    /** Bugs in checking that a member still has the storage that its peers have recorded. */
    static List<Mutant> identity() {
        return List.of(
                runtime(
                                "peer/Handshake",
                                "FRAMES_BEFORE_THE_PIN",
                                "a peer's messages are processed before its storage id is durably recorded",
                                "} else if (!known.isDurable()) {",
                                "} else if (!known.isDurable() && known.storageId() == 0) {")
                        .foundBy(
                                "runtime.peer.HandshakeTest.a_member_is_let_in_and_its_frames_count_once_its_storage_is_on_the_disk"),
                runtime(
                                "peer/Handshake",
                                "ANOTHER_STORAGE_ADMITTED",
                                "a node that returns with a different storage is admitted",
                                "if (known.storageId() != member.storageId()) {",
                                "if (member.storageId() == 0) {")
                        .foundBy(
                                "runtime.peer.HandshakeTest.a_member_that_lost_its_memory_is_refused_naming_both_storages"),
                runtime(
                                "peer/KnownStorage",
                                "OLD_COPY_ADMITTED",
                                "a node that returns with a stale copy of its storage is admitted",
                                "if (at < least) {",
                                "if (at < 0) {")
                        .foundBy(
                                "runtime.peer.HandshakeTest.a_life_that_begins_below_what_an_earlier_one_was_seen_at_is_an_old_copy"),
                runtime(
                                "peer/FoundingWait",
                                "FOUNDING_GATE_OPEN_AT_ONCE",
                                "a new storage votes before the other initial members have recorded its id",
                                "this.over = confirmed || needed == 0;",
                                "this.over = true;")
                        .foundBy(
                                "runtime.peer.FoundingWaitTest.more_than_half_of_the_other_founders_must_know_the_storage"),
                runtime(
                                "peer/FoundingWait",
                                "FOUNDED_BY_HALF",
                                "a storage may vote when only half of the other initial members have"
                                        + " recorded its id",
                                "return others == 0 ? 0 : others / 2 + 1;",
                                "return (others + 1) / 2;")
                        .foundBy(
                                "runtime.peer.FoundingWaitTest.more_than_half_of_the_other_founders_must_know_the_storage"));
    }
}
