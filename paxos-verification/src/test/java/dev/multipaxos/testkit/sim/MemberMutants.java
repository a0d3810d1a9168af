package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.core;
import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/**
 * Bugs in membership changes ({@code docs/internals/membership.md}). The recorded seeds do not change the membership,
 * so each bug is detected by a small test that provokes the resulting disagreement, stale read or stall.
 */
final class MemberMutants {

    private MemberMutants() {}

    /** Bugs in determining which members decide a slot and which may lead. */
    static List<Mutant> deciding() {
        return List.of(
                core(
                                "Proposer",
                                "WINDOW_OFF_BY_ONE",
                                "a leader proposes in one slot more than α allows, although it does not"
                                        + " know that slot's configuration yet",
                                "return merging != null\n                && slot <= learner.chosenUpTo() + parameters.alpha()",
                                "return merging != null\n                && slot <= learner.chosenUpTo() + parameters.alpha() + 1")
                        .foundBy("core.DecidersTest.what_was_found_beyond_the_window_waits"),
                core(
                                "Proposer",
                                "COUNT_BY_NEWEST_CONFIGURATION",
                                "votes are counted in the latest configuration instead of the slot's"
                                        + " configuration",
                                "if (members.of(slot).isPhase2Quorum(votes[at(slot)])) {",
                                "if (members.latest().isPhase2Quorum(votes[at(slot)])) {")
                        .foundBy("core.DecidersTest.votes_are_counted_by_the_members_of_the_slot"),
                core(
                                "Proposer",
                                "CONFIGURATION_WHEN_ACCEPTED",
                                "a leader applies a membership change as soon as it has proposed it",
                                "bytesInFlight += value.bytes();",
                                "bytesInFlight += value.bytes();\n        members.read(slot, value);")
                        .foundBy("core.DecidersTest.a_change_that_is_not_chosen_changes_nothing"),
                core(
                                "Proposer",
                                "NEW_CONFIGURATION_NOT_ASKED",
                                "a leader does not send prepares to the members of a future configuration",
                                "long silent = audience() & ~merging.complete();",
                                "long silent = members.of(learner.chosenUpTo() + 1).seats() & ~merging.complete();")
                        .foundBy("core.ReconfigurationTest.a_dead_member_is_replaced_without_traffic"),
                core(
                                "Proposer",
                                "NEW_CONFIGURATION_NOT_AWAITED",
                                "a leader proposes to a new configuration before a phase-1 quorum of it has"
                                        + " promised",
                                "&& merging.decides(slot, members.of(slot));",
                                "&& merging.decides(slot, members.of(learner.chosenUpTo() + 1));")
                        .foundBy("core.DecidersTest.nothing_is_proposed_to_new_members_before_they_have_answered"),
                core(
                                "Electorate",
                                "HALF_A_ZONE_VOTES",
                                "half of the members of a zone are enough for its vote",
                                "2 * Long.bitCount(votes & zone) > Long.bitCount(zone)",
                                "2 * Long.bitCount(votes & zone) >= Long.bitCount(zone)")
                        .foundBy("core.ZonesTest.any_two_quorums_of_any_small_cluster_meet"),
                core(
                                "Electorate",
                                "LEARNER_VOTES",
                                "the vote of a non-member is counted",
                                "return Long.bitCount(votes & seats) >= quorums.phase2();",
                                "return Long.bitCount(votes) >= quorums.phase2();")
                        .foundBy("core.DecidersTest.the_vote_of_a_node_that_is_no_member_yet_does_not_count"),
                core(
                                "Members",
                                "INSTALL_KEEPS_CONFIGURATION",
                                "a node that installs a snapshot ignores the configuration in it",
                                "if (said != null) {",
                                "if (false) {")
                        .foundBy("core.DecidersTest.a_snapshot_says_who_decides"),
                core(
                                "Campaign",
                                "LEARNER_CAMPAIGNS",
                                "a non-member campaigns",
                                "&& members.decides(learner.chosenUpTo() + 1)\n",
                                "\n")
                        .foundBy("core.DecidersTest.who_is_no_member_does_not_campaign"),
                core(
                                "Campaign",
                                "LEARNER_KEEPS_SILENT",
                                "a non-member does not ask for the leader, so no election starts",
                                "if (election.mayLead() && (",
                                "if (election.mayLead() && members.decides(learner.chosenUpTo() + 1) && (")
                        .foundBy("core.DecidersTest.who_may_not_campaign_asks_all_the_same"));
    }

    /** Bugs in distinguishing two storages with the same node id. */
    static List<Mutant> storages() {
        return List.of(
                core(
                                "Members",
                                "VOTE_FROM_ANOTHER_STORE",
                                "a member's messages are accepted regardless of its storage id",
                                "if (named != 0 && named != storage) {",
                                "if (false) {")
                        .foundBy("core.ReconfigurationTest.a_twin_of_a_new_member_does_not_count"),
                core(
                                "Members",
                                "TWIN_REMEMBERED",
                                "a node's promises and votes count for another node with the same id but a"
                                        + " different storage",
                                "forget.accept(seat);",
                                "")
                        .foundBy(
                                "core.DecidersTest.what_a_twin_has_promised_is_forgotten_when_the_log_names_the_other"),
                core(
                                "Members",
                                "TWIN_CAMPAIGNS",
                                "a node campaigns although the log records a different storage for its id",
                                "return (of(slot).seats() & bit(self)) != 0 && (named == 0 || ownStorage == 0 || named == ownStorage);",
                                "return (of(slot).seats() & bit(self)) != 0;")
                        .foundBy("core.DecidersTest.a_twin_of_the_only_member_does_not_lead"),
                core(
                                "Register",
                                "OLD_ID_NEW_STORE",
                                "a membership change assigns a different storage to an existing member",
                                "} else if (members.storage(voter.node()) != 0 && members.storage(voter.node()) != voter.storage()) {",
                                "} else if (false) {")
                        .foundBy("core.ReconfigurationTest.the_log_says_which_changes_take_effect"));
    }

    /** Bugs in deciding when the new members can take over and the old members can be released. */
    static List<Mutant> takeover() {
        return List.of(
                core(
                                "Reconfiguration",
                                "QUORUM_NOT_HEARD",
                                "a leader switches to a configuration of which no quorum is reachable",
                                "return next.isPhase1Quorum(ready) && next.isPhase2Quorum(ready) ? null : silent;",
                                "return null;")
                        .foundBy("core.ReconfigurationTest.it_removes_nobody_who_is_needed"),
                core(
                                "Reconfiguration",
                                "NEW_VOTER_TOO_FAR_BEHIND",
                                "a node becomes a member while it is still far behind the log",
                                "if (isNew && (!answers || behind >= parameters.alpha())) {",
                                "if (isNew && !answers) {")
                        .foundBy("core.ReconfigurationTest.it_waits_for_a_new_member_that_is_far_behind"),
                core(
                                "Compaction",
                                "HOLDS_FALLS_SILENT",
                                "members do not report the prefix that they hold to a new leader, because"
                                        + " all of it was cleared",
                                "&& executed <= holdsOf(self)\n                && members.register().isSettled()) {",
                                "&& executed <= holdsOf(self)) {")
                        .foundBy("core.ReconfigurationTest.members_say_what_they_hold_until_a_change_is_settled"),
                core(
                                "Reconfiguration",
                                "REMOVED_BEFORE_IT_IS_HELD",
                                "the old members are released before the new members hold the log",
                                "boolean held = members.latest().isPhase2Quorum(compaction.holding(last));",
                                "boolean held = true;")
                        .foundBy(
                                "core.ReconfigurationTest.a_change_is_settled_when_the_new_members_hold_what_was_chosen_before"));
    }

    /** Bugs in leases and read confirmation during a membership change. */
    static List<Mutant> reads() {
        return List.of(
                core(
                                "Lease",
                                "LEASE_OUTLIVES_CONFIGURATION",
                                "a leader relies on leases from the old configuration, although the new one"
                                        + " could elect another leader",
                                "if (!electorate.equals(judged)) {",
                                "if (judged == null) {")
                        .foundBy("core.ChangingLeadersTest.a_lease_ends_with_those_who_granted_it"),
                core(
                                "Lease",
                                "ALONE_AGAIN_DOES_NOT_WAIT",
                                "a restarted sole member does not wait for the leases that it granted in an"
                                        + " earlier configuration",
                                "return now < awaitedUntil || isGrantedToAnother(candidate);",
                                "return (now < awaitedUntil && !members.isAlone(learner.chosenUpTo() + 1))\n                || isGrantedToAnother(candidate);")
                        .foundBy(
                                "core.ChangingLeadersTest.who_decides_alone_waits_for_what_it_granted_when_it_did_not"),
                core(
                                "ReadBarrier",
                                "ROUND_CONFIRMED_BY_ANOTHER_CONFIGURATION",
                                "a read is confirmed by the latest configuration instead of the one in"
                                        + " effect when its round began",
                                "                && asking.getFirst()\n                        .judges()\n",
                                "                && members.latest()\n")
                        .foundBy(
                                "core.ChangingLeadersTest.a_read_is_confirmed_by_those_who_decided_when_its_round_began"));
    }

    /** Bugs that affect a returning or sole member after the other members have been removed. */
    static List<Mutant> left() {
        return List.of(
                core(
                                "CatchUp",
                                "OVERTAKEN_PART_ENDS_IT",
                                "a node that catches up waits for a part of the response that has already"
                                        + " arrived out of order",
                                "if (helped && reply.more() && prefix(fetch) == last) {",
                                "if (helped && reply.more()) {")
                        .foundBy("core.FlowTest.the_parts_of_an_answer_may_overtake_each_other"),
                core(
                                "CatchUp",
                                "OWN_DISK_NEEDS_OTHERS",
                                "a node that has lost part of its log reads the rest from its disk only"
                                        + " after a peer has reported it",
                                "return prefix(fetch) < (fetch == lost ? log.base() : known());",
                                "return prefix(fetch) < known();")
                        .foundBy(
                                "core.RebuildingTest.what_follows_a_snapshot_is_on_its_own_disk_and_needs_nobody_else"),
                core(
                                "Register",
                                "LONE_LEADER_GIVES_UP",
                                "a sole member with a full disk stops leading before the new members have"
                                        + " learned of their membership",
                                "return isOnly(members, node) || (former != null && isOnly(former, node));",
                                "return isOnly(members, node);")
                        .foundBy(
                                "core.ReconfigurationTest.a_lone_member_has_to_lead_until_others_have_heard_that_they_are_members"),
                runtime(
                                "snapshot/SnapshotSender",
                                "TRANSFER_NEVER_ENDS",
                                "a snapshot transfer never ends if the receiver has obtained the log from"
                                        + " other members",
                                "fromSlot - 1);\n            giveUp(sending);",
                                "fromSlot - 1);\n            sending.close();")
                        .foundBy(
                                "runtime.snapshot.SnapshotTransferTest.a_receiver_that_reads_the_log_instead_is_sent_nothing_more_and_the_transfer_has_ended"));
    }

    /** Bugs in the handshake, which decides whether a node is admitted and with which storage. */
    static List<Mutant> handshakes() {
        return List.of(
                runtime(
                                "peer/Handshake",
                                "STRANGERS_REFUSED",
                                "a new member is rejected by the members that were offline when it was" + " added",
                                "!members.isMember(member.from()) && !member.levels().covers(Levels.MEMBERS)",
                                "!members.isMember(member.from())")
                        .foundBy("runtime.peer.HandshakeTest.a_stranger_may_become_a_member_if_it_knows_how"),
                runtime(
                                "peer/Handshake",
                                "PIN_BEATS_THE_LOG",
                                "a member that first met a duplicate of a node rejects the storage that the"
                                        + " log records for that node",
                                "boolean pinned = identity.isFounder(node) && members.storage(node) == 0;",
                                "boolean pinned = true;")
                        .foundBy(
                                "runtime.peer.HandshakeTest.the_log_says_with_which_storage_a_member_comes_and_who_is_none_any_more"),
                core(
                                "Members",
                                "PINNED_TWIN_IS_NAMED",
                                "an initial member is recorded with a storage that completed a handshake"
                                        + " but never took part",
                                "if (!register.isMember(node)) {",
                                "if (true) {")
                        .foundBy("core.ReconfigurationTest.a_founder_is_known_by_the_storage_that_takes_part"));
    }

    /** Bugs in recovering the membership after a restart. */
    static List<Mutant> restarts() {
        return List.of(
                runtime(
                                "execution/ChosenMembers",
                                "OWN_STORE_FORGETS_CONFIGURATION",
                                "the store of a durable state machine does not record the configuration",
                                "if (stored.equals(register)) {",
                                "if (true) {")
                        .foundBy(
                                "runtime.execution.ChosenMembersTest.a_state_machine_with_a_store_of_its_own_keeps_who_decides"),
                core(
                                "Replay",
                                "PREFIX_WITH_LOST_VALUES_GOVERNS",
                                "a node that has lost chosen values assumes that its last known"
                                        + " configuration is still in effect",
                                "base = endOfHole(slot);",
                                "base = endOfHole(slot);\n                executed = base;")
                        .foundBy("core.DecidersTest.who_has_lost_a_change_does_not_lead"),
                runtime(
                                "journal/Standing",
                                "REGISTER_TRIMMED_AWAY",
                                "journal truncation loses the members' addresses, so a node without its"
                                        + " snapshot contacts removed members",
                                "if (contacts != null) {",
                                "if (false) {")
                        .foundBy("runtime.journal.StandingTest.where_the_members_are_is_said_again_at_a_trim"));
    }

    /** Bugs in how a leader handles a request for a membership change. */
    static List<Mutant> changeRequests() {
        return List.of(
                runtime(
                                "MemberChanges",
                                "LEVEL_NOT_ASKED",
                                "the membership changes although one member does not support membership" + " changes",
                                "if (concerned && !parts.handshake().levels(node).covers(needed)) {",
                                "if (false) {")
                        .foundBy("testkit.VersionsTest.the_members_change_when_every_one_of_them_can_read_it"),
                runtime(
                                "MemberChanges",
                                "RETRY_IS_SUPERSEDED",
                                "the retry of a change that has already taken effect is rejected",
                                "if (slot != 0) {",
                                "if (false) {")
                        .foundBy(
                                "testkit.ClientServiceTest.a_change_that_took_effect_is_not_refused_when_it_is_asked_for_again"),
                runtime(
                                "MemberChanges",
                                "SOLE_FOUNDER_GROWS",
                                "a single-node cluster grows although its start settings would bootstrap it"
                                        + " again on an empty disk",
                                "if (identity.founding().members().size() == 1",
                                "if (wish.withdrawn()")
                        .foundBy("testkit.MembersTest.who_has_founded_alone_grows_once_it_is_started_by_joining"));
    }
}
