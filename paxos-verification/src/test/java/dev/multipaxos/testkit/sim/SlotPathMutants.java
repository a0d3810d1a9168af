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
                                "a steady group sends its vote before the vote is durable",
                                "driver.durable(journal.durable());",
                                "driver.durable(Long.MAX_VALUE);")
                        .foundBy(TEST + "acknowledged_commands_survive_a_power_loss_on_all_hosts"),
                Mutant.runtime(
                                "host/SlotPaths",
                                "STEADY_VOTE_OF_ANOTHER_STORAGE",
                                "the short path does not check the storage of a frame's sender",
                                "hosts.admitsStorage(sender, envelope)",
                                "true")
                        .foundBy(TEST + "a_vote_counts_only_if_it_comes_from_the_placement_and_storage_of_its_sender"),
                Mutant.runtime(
                                "host/SlotPaths",
                                "STEADY_VOTE_OF_ANOTHER_HOST",
                                "a host can vote for a member that is placed on another host",
                                "Placement.hostOf(envelope.from()) == sender",
                                "true")
                        .foundBy(TEST + "a_vote_counts_only_if_it_comes_from_the_placement_and_storage_of_its_sender"),
                Mutant.runtime(
                                "host/SlotPath",
                                "STEADY_VOTE_FOR_ANOTHER_PLACEMENT",
                                "the short path accepts a message for another placement of the group",
                                "envelope.to() != member",
                                "false")
                        .foundBy(TEST + "a_vote_counts_only_if_it_comes_from_the_placement_and_storage_of_its_sender"),
                Mutant.runtime(
                                "host/HostLoop",
                                "WINDOW_FOR_FEW_GROUPS",
                                "a group loses its pipeline although only a few groups are busy",
                                "int CROWD = 16",
                                "int CROWD = 1")
                        .foundBy(TEST + "a_few_busy_groups_keep_their_pipelines"),
                Mutant.runtime(
                                "host/ProposalWindow",
                                "PLACE_KEPT_FOREVER",
                                "groups without a quorum keep their places in the window",
                                "nowNanos - periodStartNanos >= periodNanos",
                                "false")
                        .foundBy(
                                "runtime.host.ProposalWindowTest.a_slot_that_is_not_chosen_loses_its_place_within_the_election_timeout"),
                Mutant.runtime(
                                "host/ProposalWindow",
                                "CHOICE_NEVER_ANNOUNCED",
                                "a deferred announcement waits for the next proposal",
                                "due.group().announce(due.slot());",
                                "")
                        .foundBy(TEST + "a_deferred_announcement_is_sent_within_a_heartbeat"),
                Mutant.runtime(
                                "host/SlotPath",
                                "FORWARDED_COMMAND_WAITS",
                                "a leader defers an announcement although a follower has forwarded a command",
                                "followersWait = areAwaited;",
                                "")
                        .foundBy(TEST + "a_forwarded_command_does_not_wait_for_a_deferred_announcement"),
                Mutant.runtime(
                                "host/GroupLoop",
                                "WATCH_WAITS",
                                "a follower with a watch does not ask for prompt announcements",
                                "parts.reads().renew();",
                                "")
                        .foundBy(TEST + "a_watch_on_a_follower_sees_each_command_without_delay"),
                Mutant.runtime(
                                "host/SlotPath",
                                "STEADY_GROUP_NEVER_VISITED",
                                "a steady group gets no ticks although its proposal was lost",
                                "return hasGrown && host.nowNanos() - proposedNanos < host.electionNanos();",
                                "return true;")
                        .foundBy(TEST + "a_lost_proposal_is_resent"),
                Mutant.runtime(
                                "host/RunningGroup",
                                "STEADY_GROUP_MISSES_DEADLINE",
                                "a steady group is not visited when a command's deadline passes",
                                "long deadlineNanos = node.nanosToDeadline(now);",
                                "long deadlineNanos = Long.MAX_VALUE;")
                        .foundBy(TEST + "a_command_of_a_steady_group_fails_at_its_deadline"),
                Mutant.runtime(
                                "host/RunningGroup",
                                "TRANSFER_WAITS_FOR_CALM",
                                "a leadership transfer makes no progress while its group is busy",
                                "if (node.transfersLeadership())",
                                "if (false)")
                        .foundBy(TEST + "leadership_is_transferred_while_the_window_is_full"));
    }
}
