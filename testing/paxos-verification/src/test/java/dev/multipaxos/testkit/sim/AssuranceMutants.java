package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/** Bugs in what the library says about itself. Each check of {@link Assurances} alone catches one of them. */
final class AssuranceMutants {
    private static final String TESTS = "testkit.sim.AssurancesTest.";

    static final Mutant READY = runtime(
                    "replication/peer/LinkState",
                    "MUTE_MEMBER_IS_READY",
                    "a member that hears the leader is ready, although none of its own messages arrive",
                    "return isConnected && !isSilent;",
                    "return isConnected;")
            .foundBy(TESTS + "a_member_that_cannot_send_is_not_ready");

    static final Mutant SAFE_TO_STOP = runtime(
                    "state/store/StoreFileCheck",
                    "DELETED_STORE_IS_SAFE",
                    "a member is safe to stop, although the files of its store were deleted",
                    "return !losses.isEmpty() || hangs();",
                    "return hangs();")
            .foundBy(TESTS + "a_member_whose_store_was_deleted_is_not_safe_to_stop");

    static final Mutant PASSING_PROBLEMS = runtime(
                    "group/WitnessSnapshotRequester",
                    "WITNESS_STAYS_DAMAGED",
                    "a witness that has lost files does not ask for the snapshot that would replace them",
                    "fromSlot == 0 || leader == 0",
                    "fromSlot == 0 || snapshots.isDamaged() || leader == 0")
            .foundBy(TESTS + "an_idle_witness_replaces_its_lost_files");

    static final Mutant TOLERANCE = runtime(
                    "status/Diagnosis",
                    "TWO_ZONES_ARE_HEALTHY",
                    "a cluster has no warning, although its zones make every member essential",
                    "diagnosis.checkZones();",
                    "")
            .foundBy(TESTS + "three_members_in_two_zones_are_not_called_healthy");

    static final Mutant HEALED_HEALTH = runtime(
                    "cluster/leadership/SlowdownDetector",
                    "SLOWDOWN_NEVER_ENDS",
                    "health keeps reporting a silent link after the link has recovered",
                    "now - finding.untilNanos() > 0",
                    "false")
            .foundBy(TESTS + "a_member_that_cannot_send_is_not_ready");

    static final Mutant FALSE_UNREADY = runtime(
                    "replication/peer/VoteReports",
                    "READY_ONLY_WITH_ALL_MEMBERS",
                    "a leader is not ready while any member is missing, although the others form a quorum",
                    "return members.isPhase2Quorum(voters) &&",
                    "return others.isEmpty() &&")
            .foundBy(TESTS + "the_members_of_a_connected_quorum_are_ready_while_another_member_fails");

    static final Mutant FALSE_UNSAFE = runtime(
                    "status/StopSafetyRule",
                    "NEVER_SAFE_TO_STOP",
                    "no member of a healthy cluster is ever safe to stop",
                    "return needed != null ? needed : whyNoRestart(member);",
                    "return \"it is needed\";")
            .foundBy(TESTS + "any_member_of_a_healed_cluster_is_safe_to_stop");

    private static final Mutant LOST_VOTE = runtime(
                    "cluster/leadership/VoteObstacles",
                    "LOST_VOTE_COUNTS_AS_VOTER",
                    "a member is ready, although the quorum needs a member that has lost its vote in an undecided slot",
                    "if (hasUndecidedLoss())",
                    "if (false)")
            .foundBy(TESTS + "no_member_is_ready_if_the_quorum_needs_a_lost_vote");

    private static final Mutant HANG_WITH_HOLE = runtime(
                    "cluster/leadership/VoteObstacles",
                    "HANG_BEFORE_A_HOLE_COUNTS_AS_VOTER",
                    "a hung member with a full log counts as a voter, because no slot waits for its state machine",
                    "applyHangs || stall.runningNanos(nowNanos) >= ApplyStall.HANG_NANOS",
                    "applyHangs")
            .foundBy(TESTS + "no_member_is_ready_if_the_quorum_needs_a_member_that_hangs_and_lacks_a_slot");

    private AssuranceMutants() {}

    static List<Mutant> all() {
        return List.of(
                READY,
                SAFE_TO_STOP,
                PASSING_PROBLEMS,
                TOLERANCE,
                HEALED_HEALTH,
                FALSE_UNREADY,
                FALSE_UNSAFE,
                LOST_VOTE,
                HANG_WITH_HOLE);
    }
}
