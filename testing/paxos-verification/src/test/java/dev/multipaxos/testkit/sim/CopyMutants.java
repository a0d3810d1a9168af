package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/**
 * Bugs in divergence detection: how members compare their replicas, and which member stops when the replicas differ.
 */
final class CopyMutants {
    private static final String WHOLE_MEMBERS = "testkit.sim.DifferingCopiesTest.";
    private static final String ONE_MEMBER = "runtime.state.divergence.DivergenceDetectorTest.";

    private CopyMutants() {}

    static List<Mutant> all() {
        return List.of(
                runtime(
                                "state/execution/Execution",
                                "SKIPPED_ANSWERS_COMPARED",
                                "a member skips slots by installing a snapshot, but still reports a digest of their"
                                        + " results to the divergence check",
                                "digestAccumulator.skipped();",
                                "")
                        .foundBy(
                                "runtime.ComparedExecutionTest.a_member_that_restored_a_snapshot_reports_digests_from_the_next_interval"),
                runtime(
                                "group/DivergenceContext",
                                "DIFFERENT_STATE_FORGOTTEN",
                                "a member stops because its state has diverged, but does not record this"
                                        + " for its next start",
                                "storage.refuse(why);",
                                "throw why;")
                        .foundBy(WHOLE_MEMBERS + "a_member_whose_state_has_diverged_refuses_to_restart"),
                runtime(
                                "state/divergence/DivergenceDetector",
                                "HALF_IS_A_MAJORITY",
                                "a member stops when only half of the replicas differ from its own replica",
                                ".count() > holders.size()",
                                ".count() >= holders.size()")
                        .foundBy(ONE_MEMBER + "an_even_split_is_reported_and_stops_no_member"),
                runtime(
                                "state/divergence/DivergenceDetector",
                                "PROGRAMS_MIXED",
                                "the digests of the state are compared between members that run different builds",
                                "return isSameProgram;",
                                "return true;")
                        .foundBy(ONE_MEMBER + "state_digests_of_another_build_cause_no_stop_and_no_report"),
                runtime(
                                "state/divergence/DivergenceDetector",
                                "STRANGE_FROM_THE_START",
                                "a member that has never matched the others since startup stops as diverged. It may"
                                        + " merely encode the same state differently",
                                "program.isKnown() && hasAgreedOnState",
                                "program.isKnown()")
                        .foundBy(
                                ONE_MEMBER
                                        + "a_member_with_another_state_digest_keeps_running_if_it_never_agreed_since_startup_or_its_build_is_unknown"));
    }
}
