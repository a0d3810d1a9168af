package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/** Bugs in the check of replays, in the order of the rules of decision 118. */
final class ReplayMutants {
    private static final String CHECKED = "testkit.CheckedReplayTest.";
    private static final String ACCEPTED = "testkit.ReplayFalseAlarmTest.";
    private static final String CHECKSUM = "runtime.state.execution.RunningChecksumTest.";
    private static final String COMPARED = "runtime.state.divergence.DivergenceDetectorTest.";

    private ReplayMutants() {}

    static List<Mutant> all() {
        return List.of(
                runtime(
                                "replication/journal/JournalWriter",
                                "CHECKSUM_NOT_CARRIED",
                                "a member records the checksum of its responses only when it is closed",
                                "mark(prefix, takeIfNew(checksum), promised);",
                                "mark(prefix, null, promised);")
                        .foundBy(CHECKED + "a_crash_of_a_node_leaves_only_the_last_commands_unchecked"),
                runtime(
                                "replication/journal/StorageShutdown",
                                "LAST_RESPONSES_FORGOTTEN",
                                "an orderly close leaves the last executed commands without a checksum",
                                "writer.finishResponses()",
                                "writer == null")
                        .foundBy(CHECKED + "the_close_of_a_node_covers_a_command_that_ends_after_the_event_loop"),
                runtime(
                                "state/execution/Execution",
                                "SNAPSHOT_WITHOUT_CHECKSUM",
                                "a snapshot lacks the checksum, so the first commands after it are not checked",
                                "encoded = responses.appendTo(encoded, slot);",
                                "")
                        .foundBy(CHECKSUM + "a_snapshot_holds_the_checksum_and_a_restore_begins_a_new_series"),
                runtime(
                                "cluster/startup/ReplayCheck",
                                "DIFFERENT_REPLAY_STARTS",
                                "a member starts although its replay has changed acknowledged results",
                                "throw new ReplayMismatch(before.stored().upTo() + 1, next.stored(), next.replayed());",
                                "return;")
                        .foundBy(
                                CHECKED
                                        + "a_node_refuses_a_release_that_changes_the_past_and_then_starts_with_the_previous_one"),
                runtime(
                                "host/journal/GroupStorage",
                                "GROUP_REPLAY_UNCHECKED",
                                "a host does not check the replay of a group",
                                "responses = carried == null ? responses : carried;",
                                "")
                        .foundBy(
                                CHECKED
                                        + "a_host_refuses_a_release_that_changes_the_past_and_then_starts_with_the_previous_one"),
                runtime(
                                "host/HostRuntime",
                                "VERSION_ANNOUNCED_BEFORE_REPLAY",
                                "a host lets the cluster version rise before its groups have replayed",
                                ".filter(HostedGroup::isReplaying)",
                                ".limit(0)")
                        .foundBy(CHECKED + "the_last_host_of_a_rollout_connects_only_after_its_replay"),
                runtime(
                                "state/execution/ResponseHasher",
                                "JAVA_VERSIONS_MIXED",
                                "checksums of different Java versions are compared",
                                "mix(javaVersion)",
                                "0L")
                        .foundBy(ACCEPTED + "the_checksums_of_another_java_version_are_not_compared"),
                runtime(
                                "cluster/startup/StateRestorer",
                                "PROMOTED_BEFORE_REPLAY",
                                "a snapshot is promoted before the replay after it has agreed",
                                "isWhole = tried.unreadBytes() == 0;",
                                "isWhole = tried.unreadBytes() == 0; promote();")
                        .foundBy(CHECKED
                                + "a_restore_that_forgets_a_field_is_refused_and_the_next_start_replays_the_log"),
                runtime(
                                "cluster/startup/StateRestorer",
                                "WRONG_SNAPSHOT_KEPT",
                                "the next start uses a snapshot again after which the replay has differed",
                                "&& reader.dismiss(unverified)",
                                "")
                        .foundBy(CHECKED + "a_snapshot_that_shares_mutable_state_is_refused_and_skipped"),
                runtime(
                                "state/divergence/DivergenceDetector",
                                "OTHER_BUILDS_IGNORED",
                                "responses are compared only between equal builds",
                                ": other.resultsFormat() == format;",
                                ": isSameProgram;")
                        .foundBy(COMPARED + "results_that_differ_from_a_majority_of_another_build_stop_the_member"),
                runtime(
                                "group/PeerMessageDispatcher",
                                "EMPTY_MEMBER_REPLAYS_ALL",
                                "a new member replays the commands that its provider's verified snapshot covers",
                                "parts.snapshot().snapshots.hasVerified()",
                                "from < 0")
                        .foundBy(CHECKED
                                + "a_node_without_state_begins_with_a_verified_snapshot_although_the_log_is_there"));
    }
}
