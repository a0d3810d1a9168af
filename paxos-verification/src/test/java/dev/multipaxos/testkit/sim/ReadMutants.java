package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.core;
import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/** Bugs in reads that any member can serve. Each lets a read see older state than it requested. */
final class ReadMutants {

    private ReadMutants() {}

    static List<Mutant> all() {
        return List.of(
                core(
                                "QuorumReads",
                                "READS_WHAT_IT_KNOWS",
                                "a quorum read waits for the node's own highest slot instead of the highest"
                                        + " slot in the responses",
                                "answered | seat, Math.max(upTo, seen), ticks",
                                "answered | seat, upTo, ticks")
                        .foundBy("core.QuorumReadsTest"
                                + ".a_read_waits_for_what_a_member_has_accepted_and_runs_behind_it"),
                core(
                                "QuorumReads",
                                "ASKS_FORMER_MEMBERS",
                                "a quorum read accepts responses from a configuration that is no longer in" + " effect",
                                "members.of(round.upTo() + 1).equals(round.asked())",
                                "round.isAnswered()")
                        .foundBy("core.QuorumReadsTest"
                                + ".members_that_do_not_decide_about_the_slot_behind_their_answer_are_not_enough"),
                core(
                                "QuorumReads",
                                "ANSWERS_WITH_LOST_VOTES",
                                "a member whose disk has lost votes still responds to a quorum read",
                                "if (knowsAll()) {\n            effects.send(from",
                                "if (question != null) {\n            effects.send(from")
                        .foundBy("core.QuorumReadsTest.a_member_that_has_lost_votes_does_not_answer"),
                core(
                                "QuorumReads",
                                "QUESTIONS_NUMBERED_ANEW",
                                "a response to a request from before a restart is accepted for a new" + " request",
                                "Math.max(begun + 1, reads.get(reads.size() - 1))",
                                "begun + 1")
                        .foundBy("core.QuorumReadsTest.an_answer_to_an_earlier_life_counts_for_nothing"),
                runtime(
                                "calls/Confirmed",
                                "AGE_SINCE_THE_ANSWER",
                                "the age of a state is measured from the receipt of its confirmation"
                                        + " instead of from the request",
                                "askedNanos = whenAskedNanos;",
                                "askedNanos = nanoTime.getAsLong();")
                        .foundBy("runtime.calls.ConfirmedTest.a_state_is_as_old_as_the_question_for_it"),
                runtime(
                                "calls/PendingReads",
                                "BOOKMARK_PASSED_OVER",
                                "a read with a bookmark runs before the node has executed the bookmark's" + " slot",
                                "apply.read(Math.max(slot, read.terms().afterSlot()), read, mayAnswer);",
                                "apply.read(slot, read, mayAnswer);")
                        .foundBy("testkit.FreshnessTest"
                                + ".a_bookmark_that_no_member_has_reached_is_named_with_how_far_this_one_is"));
    }
}
