package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.core;
import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/**
 * Bugs in the kinds of read that any member can serve. Each bug lets a read see state that is older than the caller
 * allowed.
 */
final class ReadMutants {

    private ReadMutants() {}

    static List<Mutant> all() {
        return List.of(
                core(
                                "QuorumReads",
                                "READS_WHAT_IT_KNOWS",
                                "a quorum read ignores the slots that other members report, and waits only for those"
                                        + " that its node has seen",
                                "responded | bit, Math.max(upTo, seen), ticks",
                                "responded | bit, upTo, ticks")
                        .foundBy("core.QuorumReadsTest"
                                + ".a_read_waits_until_the_slots_that_a_member_has_accepted_are_executed"),
                core(
                                "QuorumReads",
                                "ASKS_FORMER_MEMBERS",
                                "a quorum read accepts responses from a configuration that is no longer in effect",
                                "members.of(round.upTo() + 1).equals(round.voters())",
                                "round.hasQuorum()")
                        .foundBy("core.QuorumReadsTest"
                                + ".a_read_needs_a_quorum_of_the_configuration_that_applies_after_the_reported_slot"),
                core(
                                "QuorumReads",
                                "ANSWERS_WITH_LOST_VOTES",
                                "a member whose disk has lost votes still responds to a quorum read",
                                "if (knowsAll()) {\n            effects.send(from",
                                "if (request != null) {\n" + "            effects.send(from")
                        .foundBy("core.QuorumReadsTest.a_member_that_has_lost_votes_does_not_respond"),
                core(
                                "QuorumReads",
                                "QUESTIONS_NUMBERED_ANEW",
                                "a restarted node reuses the request numbers of its quorum reads, so an old response"
                                        + " can match a new request",
                                "Math.max(lastRound + 1, reads.get(reads.size() - 1))",
                                "lastRound + 1")
                        .foundBy("core.QuorumReadsTest.a_response_to_a_request_from_before_a_restart_is_ignored"),
                runtime(
                                "calls/LastReadIndex",
                                "AGE_SINCE_THE_ANSWER",
                                "the age of a read index is measured from the response instead of from the request",
                                "requestedNanos = requestNanos;",
                                "requestedNanos = nanoTime.getAsLong();")
                        .foundBy(
                                "runtime.calls.LastReadIndexTest.the_age_of_a_read_index_counts_from_the_time_of_its_request"),
                runtime(
                                "calls/PendingReads",
                                "BOOKMARK_PASSED_OVER",
                                "a read runs before the node has executed the slot that the read's bookmark names",
                                "long needed = Math.max(slot, read.terms().afterSlot());",
                                "long needed = slot;")
                        .foundBy(
                                "testkit.FreshnessTest"
                                        + ".a_read_with_an_unreached_bookmark_fails_and_reports_the_executed_and_the_required_slot"));
    }
}
