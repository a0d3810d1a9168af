package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/** Bugs in divergence detection: how members compare their replicas, and which member stops when they differ. */
final class CopyMutants {
    private static final String WHOLE_MEMBERS = "testkit.sim.DifferingCopiesTest.";
    private static final String ONE_MEMBER = "runtime.copies.CopiesTest.";

    private CopyMutants() {}

    static List<Mutant> all() {
        return List.of(
                runtime(
                                "execution/Execution",
                                "SKIPPED_ANSWERS_COMPARED",
                                "a member reports a digest of an interval's results although it skipped"
                                        + " some of them by installing a snapshot",
                                "intervals.skipped();",
                                "")
                        .foundBy(
                                "runtime.ComparedExecutionTest.a_member_that_was_set_to_a_snapshot_is_compared_from_the_next_interval_on"),
                runtime(
                                "CopiesHost",
                                "DIFFERENT_STATE_FORGOTTEN",
                                "a member stops because its state has diverged, but does not record this"
                                        + " for its next start",
                                "storage.refuse(why);",
                                "throw why;")
                        .foundBy(WHOLE_MEMBERS + "a_restart_does_not_bring_a_state_back_that_was_found_to_be_another"),
                runtime(
                                "copies/Copies",
                                "HALF_IS_A_MAJORITY",
                                "a member stops when only half of the replicas differ from its own",
                                ".count() > holders.size()",
                                ".count() >= holders.size()")
                        .foundBy(ONE_MEMBER + "two_and_two_that_differ_name_each_other_and_nobody_stops"),
                runtime(
                                "copies/Copies",
                                "PROGRAMS_MIXED",
                                "members that run different builds are compared",
                                "value != null && digest.program() == program.id()",
                                "value != null")
                        .foundBy(ONE_MEMBER + "members_that_run_another_program_stop_nobody_and_are_not_named"),
                runtime(
                                "copies/Copies",
                                "STRANGE_FROM_THE_START",
                                "a member stops although its results have never matched those of the other"
                                        + " members",
                                "program.isKnown() && agreed.contains(part)",
                                "program.isKnown()")
                        .foundBy(ONE_MEMBER
                                + "a_member_goes_on_that_has_never_agreed_in_this_life_or_does_not_know_its_classes"));
    }
}
