package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.core;
import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/**
 * Bugs in membership changes ({@code docs/internals/membership.md}). A planted bug is normally caught by replaying a
 * recorded seed of the simulation, but the runs with those seeds never change the membership. Each bug is therefore
 * detected by a small test, which provokes the disagreement, stale read or stall that the bug causes.
 */
final class MemberMutants {

    private MemberMutants() {}

    /** Bugs in determining which members vote on a slot and which members may lead. */
    static List<Mutant> deciding() {
        return List.of(
                core(
                                "Proposer",
                                "WINDOW_OFF_BY_ONE",
                                "a leader proposes one slot beyond its pipeline limit (α), where the configuration is"
                                        + " not known yet",
                                "return merging != null\n                && slot <= learner.chosenUpTo() + parameters.alpha()",
                                "return merging != null\n                && slot <= learner.chosenUpTo() + parameters.alpha() + 1")
                        .foundBy(
                                "core.DecidersTest.a_recovered_value_beyond_the_window_is_not_proposed_until_the_configuration_for_that_slot_is_known"),
                core(
                                "Proposer",
                                "COUNT_BY_NEWEST_CONFIGURATION",
                                "votes are counted in the latest configuration instead of the slot's"
                                        + " configuration",
                                "if (members.of(slot).isPhase2Quorum(votes[at(slot)])) {",
                                "if (members.latest().isPhase2Quorum(votes[at(slot)])) {")
                        .foundBy("core.DecidersTest.votes_are_counted_in_the_configuration_that_applies_to_the_slot"),
                core(
                                "Proposer",
                                "CONFIGURATION_WHEN_ACCEPTED",
                                "a leader applies a membership change as soon as it has proposed it",
                                "inFlightBytes += value.bytes();",
                                "inFlightBytes += value.bytes();\n        members.read(slot, value);")
                        .foundBy("core.DecidersTest.a_change_that_is_not_chosen_has_no_effect"),
                core(
                                "Proposer",
                                "NEW_CONFIGURATION_NOT_ASKED",
                                "a leader does not send prepares to the members of a future configuration",
                                "long silent = audience() & ~merging.complete();",
                                "long silent = members.of(learner.chosenUpTo() + 1).mask() & ~merging.complete();")
                        .foundBy("core.ReconfigurationTest.a_dead_member_is_replaced_while_no_commands_are_proposed"),
                core(
                                "Proposer",
                                "NEW_CONFIGURATION_NOT_AWAITED",
                                "a leader proposes to a new configuration before a phase-1 quorum of it has"
                                        + " promised",
                                "&& merging.decides(slot, members.of(slot));",
                                "&& merging.decides(slot, members.of(learner.chosenUpTo() + 1));")
                        .foundBy(
                                "core.DecidersTest.a_leader_does_not_propose_to_a_new_configuration_before_the_new_members_have_promised"),
                core(
                                "VoterSet",
                                "HALF_A_ZONE_VOTES",
                                "a zone counts towards a quorum when only half of its members have voted",
                                "2 * Long.bitCount(votes & zone) > Long.bitCount(zone)",
                                "2 * Long.bitCount(votes & zone) >= Long.bitCount(zone)")
                        .foundBy("core.ZonesTest.phase_1_and_phase_2_quorums_intersect_in_every_small_cluster"),
                core(
                                "VoterSet",
                                "LEARNER_VOTES",
                                "the vote of a non-member is counted",
                                "return Long.bitCount(votes & mask) >= quorums.phase2();",
                                "return Long.bitCount(votes) >= quorums.phase2();")
                        .foundBy("core.DecidersTest.the_vote_of_a_node_that_is_not_yet_a_member_does_not_count"),
                core(
                                "Members",
                                "INSTALL_KEEPS_CONFIGURATION",
                                "a node that installs a snapshot ignores the configuration in it",
                                "if (newRegister != null) {",
                                "if (false) {")
                        .foundBy("core.DecidersTest.an_installed_snapshot_updates_the_voters"),
                core(
                                "Campaign",
                                "LEARNER_CAMPAIGNS",
                                "a non-member campaigns",
                                "&& members.decides(learner.chosenUpTo() + 1)\n",
                                "\n")
                        .foundBy("core.DecidersTest.a_non_member_does_not_campaign"),
                core(
                                "Campaign",
                                "LEARNER_KEEPS_SILENT",
                                "a removed node sends no pre-vote requests. Without them, its replacement never learns"
                                        + " of the membership change",
                                "if (election.mayLead() && (",
                                "if (election.mayLead() && members.decides(learner.chosenUpTo() + 1) && (")
                        .foundBy(
                                "core.DecidersTest.a_node_that_may_not_campaign_still_polls_its_peers_so_that_a_leader_is_elected"));
    }

    /** Bugs in distinguishing two data directories that have the same node id. */
    static List<Mutant> storages() {
        return List.of(
                core(
                                "Members",
                                "VOTE_FROM_ANOTHER_STORE",
                                "a member's messages are accepted regardless of its storage id",
                                "if (named != 0 && named != storage) {",
                                "if (false) {")
                        .foundBy(
                                "core.ReconfigurationTest.a_second_process_with_the_id_of_a_new_member_does_not_count"),
                core(
                                "Members",
                                "TWIN_REMEMBERED",
                                "two processes use one node id with different data directories, and the votes of one"
                                        + " count for the other",
                                "forget.accept(index);",
                                "")
                        .foundBy(
                                "core.DecidersTest.a_promise_is_discarded_when_the_log_records_a_different_storage_id_for_the_promising_node"),
                core(
                                "Members",
                                "TWIN_CAMPAIGNS",
                                "a node campaigns although the log records a different storage id for it",
                                "return (of(slot).mask() & bit(self)) != 0 && (named == 0 || ownStorage == 0 || named == ownStorage);",
                                "return (of(slot).mask() & bit(self)) != 0;")
                        .foundBy(
                                "core.DecidersTest.a_second_process_with_the_id_of_the_only_member_does_not_become_leader"),
                core(
                                "Register",
                                "OLD_ID_NEW_STORE",
                                "a membership change assigns a different storage id to an existing member",
                                "} else if (members.storage(voter.node()) != 0 && members.storage(voter.node()) != voter.storage()) {",
                                "} else if (false) {")
                        .foundBy("core.ReconfigurationTest.only_valid_changes_in_the_log_take_effect"));
    }

    /** Bugs in deciding when the new members can take over and when the old members are no longer needed. */
    static List<Mutant> takeover() {
        return List.of(
                core(
                                "Reconfiguration",
                                "QUORUM_NOT_HEARD",
                                "a leader switches to a configuration of which no quorum is reachable",
                                "return next.isPhase1Quorum(ready) && next.isPhase2Quorum(ready) ? null : silent;",
                                "return null;")
                        .foundBy(
                                "core.ReconfigurationTest.a_change_does_not_remove_a_member_that_is_needed_for_a_quorum"),
                core(
                                "Reconfiguration",
                                "NEW_VOTER_TOO_FAR_BEHIND",
                                "a node becomes a member while it is still far behind the log",
                                "if (isNew && (!responds || lags)) {",
                                "if (isNew && !responds) {")
                        .foundBy("core.ReconfigurationTest.a_change_waits_for_a_new_member_that_lags_far_behind"),
                core(
                                "Compaction",
                                "HOLDS_FALLS_SILENT",
                                "idle members stop reporting their stored slots before a membership change is settled",
                                "&& executed <= holdsOf(self)\n                && members.register().isSettled()) {",
                                "&& executed <= holdsOf(self)) {")
                        .foundBy(
                                "core.ReconfigurationTest.members_keep_reporting_the_slots_they_hold_until_a_change_is_settled"),
                core(
                                "Reconfiguration",
                                "REMOVED_BEFORE_IT_IS_HELD",
                                "the old members are declared no longer needed before the new members have stored the"
                                        + " log",
                                "boolean held = members.latest().isPhase2Quorum(compaction.holding(last));",
                                "boolean held = true;")
                        .foundBy(
                                "core.ReconfigurationTest.a_change_is_settled_when_the_new_members_report_that_they_hold_all_earlier_slots"));
    }

    /** Bugs in leases and read confirmation during a membership change. */
    static List<Mutant> reads() {
        return List.of(
                core(
                                "Lease",
                                "LEASE_OUTLIVES_CONFIGURATION",
                                "a leader relies on leases from the old configuration, although the new one"
                                        + " could elect another leader",
                                "if (!voterSet.equals(cachedVoters)) {",
                                "if (cachedVoters == null) {")
                        .foundBy("core.ChangingLeadersTest.a_lease_ends_when_the_members_that_granted_it_are_removed"),
                core(
                                "Lease",
                                "ALONE_AGAIN_DOES_NOT_WAIT",
                                "after a restart, a cluster's only remaining member does not wait until the leases that"
                                        + " it granted expire",
                                "return now < awaitedUntil || isGrantedToAnother(candidate);",
                                "return (now < awaitedUntil && !members.isAlone(learner.chosenUpTo() + 1))\n                || isGrantedToAnother(candidate);")
                        .foundBy(
                                "core.ChangingLeadersTest.a_node_that_becomes_the_only_voter_waits_for_the_lease_it_granted_to_expire"),
                core(
                                "ReadBarrier",
                                "ROUND_CONFIRMED_BY_ANOTHER_CONFIGURATION",
                                "a read is confirmed by the latest configuration instead of the one in"
                                        + " effect when its round began",
                                "                && pending.getFirst()\n                        .voterSet()\n",
                                "                && members.latest()\n")
                        .foundBy(
                                "core.ChangingLeadersTest.a_read_must_be_confirmed_by_the_voters_at_the_start_of_its_round"));
    }

    /**
     * Bugs that appear after members have been removed. They affect a member that returns to the cluster, or the only
     * remaining member.
     */
    static List<Mutant> left() {
        return List.of(
                core(
                                "CatchUp",
                                "OVERTAKEN_PART_ENDS_IT",
                                "when the parts of a catch-up response arrive out of order, the receiver waits for one"
                                        + " that it already has",
                                "if (helped && reply.more() && prefix(fetch) == last) {",
                                "if (helped && reply.more()) {")
                        .foundBy("core.FlowTest.the_parts_of_a_catch_up_response_may_arrive_out_of_order"),
                core(
                                "CatchUp",
                                "OWN_DISK_NEEDS_OTHERS",
                                "after losing part of its log, a node needlessly waits for a peer before it reads its"
                                        + " own intact slots",
                                "return prefix(fetch) < (fetch == lost ? log.base() : known());",
                                "return prefix(fetch) < known();")
                        .foundBy(
                                "core.RebuildingTest.the_slots_after_a_snapshot_are_read_from_the_local_disk_without_any_peer"),
                core(
                                "Register",
                                "LONE_LEADER_GIVES_UP",
                                "a cluster's only member adds members, and steps down because of a full disk before the"
                                        + " change is settled",
                                "return isOnly(members, node) || (former != null && isOnly(former, node));",
                                "return isOnly(members, node);")
                        .foundBy(
                                "core.ReconfigurationTest.a_sole_member_must_lead_until_the_change_that_adds_members_is_settled"),
                runtime(
                                "replication/snapshot/SnapshotSender",
                                "TRANSFER_NEVER_ENDS",
                                "a snapshot transfer never ends if the receiver catches up from another member's log"
                                        + " instead",
                                "fromSlot - 1);\n            giveUp(sending);",
                                "fromSlot - 1);\n            sending.close();")
                        .foundBy(
                                "runtime.replication.snapshot.SnapshotTransferTest.a_transfer_ends_when_its_receiver_catches_up_from_the_log_instead"));
    }

    /** Bugs in the handshake, which decides whether a node is admitted and which storage id the node must have. */
    static List<Mutant> handshakes() {
        return List.of(
                runtime(
                                "replication/peer/Handshake",
                                "STRANGERS_REFUSED",
                                "a new member is rejected by the members that were offline when it was added",
                                "} else if (member.from() == identity.node()) {",
                                "} else if (member.from() == identity.node() || !members.isMember(member.from())) {")
                        .foundBy("runtime.replication.peer.HandshakeTest.a_non_member_is_admitted"),
                runtime(
                                "replication/peer/Handshake",
                                "PIN_BEATS_THE_LOG",
                                "a member trusts the first storage id that it saw for a node, even if the log records"
                                        + " another",
                                "boolean pinned = identity.isInitialMember(node) && members.storage(node) == 0;",
                                "boolean pinned = true;")
                        .foundBy(
                                "runtime.replication.peer.HandshakeTest.the_membership_in_the_log_determines_storage_ids_and_removed_members"),
                core(
                                "Members",
                                "PINNED_TWIN_IS_NAMED",
                                "the log takes an initial member's storage id from a handshake instead of from the"
                                        + " member's protocol messages",
                                "if (!register.isMember(node)) {",
                                "if (true) {")
                        .foundBy(
                                "core.ReconfigurationTest.the_storage_id_of_an_initial_member_is_that_of_the_process_that_takes_part_in_the_protocol"));
    }

    /** Bugs in recovering the membership after a restart. */
    static List<Mutant> restarts() {
        return List.of(
                runtime(
                                "state/execution/ChosenMembers",
                                "OWN_STORE_FORGETS_CONFIGURATION",
                                "the store of a durable state machine does not record the configuration",
                                "if (stored.equals(register)) {",
                                "if (true) {")
                        .foundBy(
                                "runtime.state.execution.ChosenMembersTest.a_durable_state_machine_keeps_the_membership_across_a_restart"),
                core(
                                "Replay",
                                "PREFIX_WITH_LOST_VALUES_GOVERNS",
                                "a node has lost chosen values, which may include a membership change. It still uses"
                                        + " its last known configuration",
                                "base = endOfHole(slot);",
                                "base = endOfHole(slot);\n                executed = base;")
                        .foundBy(
                                "core.DecidersTest.a_node_that_has_lost_a_chosen_membership_change_does_not_become_leader"),
                runtime(
                                "replication/journal/JournalMetadata",
                                "REGISTER_TRIMMED_AWAY",
                                "journal truncation loses the members' addresses, so a node without its"
                                        + " snapshot contacts removed members",
                                "if (contacts != null) {",
                                "if (false) {")
                        .foundBy(
                                "runtime.replication.journal.JournalMetadataTest.member_addresses_are_rewritten_at_a_trim"));
    }

    /** Bugs in how a leader handles a request for a membership change. */
    static List<Mutant> changeRequests() {
        return List.of(
                runtime(
                                "replication/peer/Handshake",
                                "OLD_LIBRARY_ADMITTED",
                                "a member whose library is too old is admitted",
                                "member.levels().peerProblem() != null",
                                "member.from() < 0")
                        .foundBy(
                                "runtime.replication.peer.HandshakeTest.a_library_that_is_too_old_is_refused_with_advice_although_the_cluster_requires_nothing"),
                runtime(
                                "cluster/membership/MemberChanges",
                                "RETRY_IS_SUPERSEDED",
                                "a retried membership change is rejected although the first attempt succeeded",
                                "if (slot != 0) {",
                                "if (false) {")
                        .foundBy("testkit.RemoteClientsTest.retrying_a_completed_membership_change_succeeds"),
                runtime(
                                "cluster/membership/MemberChanges",
                                "SOLE_FOUNDER_GROWS",
                                "a single-member cluster adds members while its node still has bootstrap settings. A"
                                        + " restart on an empty disk would then create a second cluster",
                                "if (identity.bootstrapConfig().members().size() == 1",
                                "if (changeRequest.withdrawn()")
                        .foundBy(
                                "testkit.MembersTest.a_single_member_cluster_can_grow_only_after_its_member_is_restarted_with_join"));
    }
}
