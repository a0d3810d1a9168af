package dev.multipaxos.testkit.sim;

import java.util.List;

/**
 * Bugs in the optimizations that a host uses to replicate slots while many groups are busy. Each violates a rule of
 * {@code docs/internals/hosts.md}.
 */
final class SlotPathMutants {
    private static final String TEST = "testkit.sim.HostSlotPathTest.";

    private SlotPathMutants() {}

    static List<Mutant> all() {
        return List.of(
                Mutant.runtime(
                                "host/SlotPath",
                                "STEADY_VOTE_BEFORE_FSYNC",
                                "a group on the fast path sends its vote before the vote is durable",
                                "driver.durable(journal.durable());",
                                "driver.durable(Long.MAX_VALUE);")
                        .foundBy(TEST + "acknowledged_commands_survive_a_power_loss_on_all_hosts"),
                Mutant.runtime(
                                "host/SlotPaths",
                                "STEADY_VOTE_OF_ANOTHER_STORAGE",
                                "the fast path does not check the sender's storage id, so a host can vote with a wiped"
                                        + " disk",
                                "hosts.admitsStorage(sender, envelope)",
                                "true")
                        .foundBy(TEST + "a_vote_with_a_wrong_member_id_or_storage_id_does_not_count"),
                Mutant.runtime(
                                "host/SlotPaths",
                                "STEADY_VOTE_OF_ANOTHER_HOST",
                                "the fast path accepts a vote that one host sends in the name of a member on another"
                                        + " host",
                                "Placement.hostOf(envelope.from()) == sender",
                                "true")
                        .foundBy(TEST + "a_vote_with_a_wrong_member_id_or_storage_id_does_not_count"),
                Mutant.runtime(
                                "host/SlotPath",
                                "STEADY_VOTE_FOR_ANOTHER_PLACEMENT",
                                "the fast path accepts a message that is addressed to another replica of the group",
                                "envelope.to() != member",
                                "false")
                        .foundBy(TEST + "a_vote_with_a_wrong_member_id_or_storage_id_does_not_count"),
                Mutant.runtime(
                                "host/HostLoop",
                                "WINDOW_FOR_FEW_GROUPS",
                                "a host limits each group to one slot in flight even when only a few groups are busy",
                                "int CROWD = 16",
                                "int CROWD = 1")
                        .foundBy(TEST + "a_few_busy_groups_keep_their_pipelines"),
                Mutant.runtime(
                                "host/ProposalWindow",
                                "PLACE_KEPT_FOREVER",
                                "a group without a quorum keeps its place in the proposal window forever",
                                "nowNanos - periodStartNanos >= periodNanos",
                                "false")
                        .foundBy(
                                "runtime.host.ProposalWindowTest.a_slot_that_is_not_chosen_loses_its_place_within_the_election_timeout"),
                Mutant.runtime(
                                "host/ProposalWindow",
                                "CHOICE_NEVER_ANNOUNCED",
                                "a busy leader does not tell its followers that a slot is chosen until it sends its"
                                        + " next proposal",
                                "due.group().announce(due.slot());",
                                "")
                        .foundBy(TEST + "a_deferred_announcement_is_sent_within_a_heartbeat"),
                Mutant.runtime(
                                "host/SlotPath",
                                "FORWARDED_COMMAND_WAITS",
                                "a busy leader delays announcing a chosen slot, although a follower is waiting for a"
                                        + " forwarded command in that slot",
                                "followersWait = areAwaited;",
                                "")
                        .foundBy(TEST + "a_forwarded_command_does_not_wait_for_a_deferred_announcement"),
                Mutant.runtime(
                                "host/GroupLoop",
                                "WATCH_WAITS",
                                "a follower with a watch does not ask its busy leader to announce chosen slots"
                                        + " immediately",
                                "parts.reads().renew();",
                                "")
                        .foundBy(TEST + "a_watch_on_a_follower_sees_each_command_without_delay"),
                Mutant.runtime(
                                "host/SlotPath",
                                "STEADY_GROUP_NEVER_VISITED",
                                "a stalled leader on the fast path gets no clock ticks, so it never resends a lost"
                                        + " proposal",
                                "return hasGrown && host.nowNanos() - proposedNanos < host.electionNanos();",
                                "return true;")
                        .foundBy(TEST + "a_lost_proposal_is_resent"),
                Mutant.runtime(
                                "group/CommandTimer",
                                "STEADY_GROUP_MISSES_DEADLINE",
                                "a command of a group on the fast path does not fail when its deadline passes",
                                "if (!proposals.isIdle())",
                                "if (false)")
                        .foundBy(TEST + "a_command_of_a_steady_group_fails_at_its_deadline"),
                Mutant.runtime(
                                "cluster/leadership/LeadershipTransfers",
                                "TRANSFER_WAITS_FOR_CALM",
                                "a leadership transfer makes no progress while its group is busy",
                                "timer.at(deadlines.nowNanos());",
                                "")
                        .foundBy(TEST + "leadership_is_transferred_while_the_window_is_full"));
    }
}
