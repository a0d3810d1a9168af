package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.core;
import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/**
 * Bugs in leases. Each either lets another node lead during a lease, or relies on a lease without sufficient grounds.
 */
final class LeaseMutants {

    private LeaseMutants() {}

    static List<Mutant> all() {
        return List.of(
                core(
                        "Lease",
                        "LEASE_COUNTED_FROM_RECEIPT",
                        "a leader measures a lease from the receipt of the grant instead of from its" + " request",
                        "askedAt.raise(members.seatOf(from), askedNanos);",
                        "askedAt.raise(members.seatOf(from), now);"),
                core(
                                "Lease",
                                "LEASE_WITHOUT_DRIFT",
                                "a leader uses a lease for its full duration, without a margin for clock" + " drift",
                                "oldest + parameters.leaseUseNanos();",
                                "oldest + parameters.leaseNanos();")
                        .foundBy("core.LeaseTest.a_leader_counts_a_lease_from_when_it_asked_for_it"),
                core(
                                "Lease",
                                "LEASE_OF_THE_LATEST",
                                "a leader measures a lease from the latest grant instead of from the oldest"
                                        + " grant that it needs",
                                "oldest = askedAt.of(latest);",
                                "")
                        .foundBy("core.LeaseTest.of_five_the_older_of_the_two_latest_grants_counts"),
                core(
                        "Lease",
                        "LEASE_NOT_AWAITED",
                        "a member sends a promise to another candidate before a lease that it granted has" + " expired",
                        "return now < awaitedUntil || isGrantedToAnother(candidate);",
                        "return now < awaitedUntil;"),
                core(
                                "Lease",
                                "LEASE_GRANTED_TWICE",
                                "a member grants a lease to a second leader before the first lease has" + " expired",
                                "if (nanos > grantMax || isGrantedToAnother(leader.node())) {",
                                "if (nanos > grantMax) {")
                        .foundBy(
                                "core.LeaseTest.nothing_is_granted_for_longer_than_is_on_the_disk_nor_to_a_second_leader"),
                core(
                                "Campaign",
                                "LEASE_GRANTER_CAMPAIGNS",
                                "a member campaigns before a lease that it granted has expired",
                                "if (lease.bars(self)) {",
                                "if (false) {")
                        .foundBy("core.LeaseTest.who_granted_a_lease_does_not_campaign_until_it_ends"),
                core(
                        "Lease",
                        "LEASE_FORGOTTEN",
                        "a restarted member does not wait for the leases that it may have granted before"
                                + " the restart",
                        "return now < awaitedUntil || isGrantedToAnother(candidate);",
                        "return isGrantedToAnother(candidate);"),
                runtime(
                                "journal/Standing",
                                "LEASE_LIMIT_TRIMMED_AWAY",
                                "journal truncation loses the record that leases were granted",
                                "notes.add(new LeaseLimit(leaseNanosMax));",
                                "")
                        .foundBy(
                                "runtime.journal.JournalWriterTest.what_touches_no_slot_is_said_again_above_the_durable_end_before_the_journal_goes"),
                runtime(
                                "loop/LeaseClock",
                                "LEASE_LIMIT_LOWERED_EARLY",
                                "the journal records a shorter lease duration before the longer leases have"
                                        + " expired",
                                "if (noted || (awaited == 0 && grantNanos == 0) || now < awaited) {",
                                "if (noted || (awaited == 0 && grantNanos == 0)) {")
                        .foundBy(
                                "runtime.loop.LeaseClockTest.shorter_leases_are_recorded_when_the_longer_ones_are_over_and_none_are_too"),
                runtime(
                                "loop/LeaseClock",
                                "LEASE_LIMIT_IGNORED",
                                "a restarted member waits for the configured lease duration instead of the"
                                        + " one in its journal",
                                "awaited = Math.max(grantNanos, recordedNanos);",
                                "awaited = grantNanos;")
                        .foundBy(
                                "runtime.loop.LeaseClockTest.shorter_leases_are_recorded_when_the_longer_ones_are_over_and_none_are_too"),
                core(
                                "Lease",
                                "RELEASE_OF_ANOTHER_BALLOT",
                                "a leadership transfer also releases a lease that was granted to a later"
                                        + " ballot of the same node",
                                "if (given.equals(grantedTo)) {",
                                "if (given.node() == grantedTo.node()) {")
                        .foundBy("core.HandingOverTest.what_was_granted_to_a_later_ballot_of_the_same_node_stays"),
                core(
                                "Lease",
                                "LATE_QUESTION_AGES_A_GRANT",
                                "a late heartbeat moves a grant back to an earlier ballot, whose lease may"
                                        + " then be released",
                                "leader.node() == grantedTo.node() ? grantedTo.max(leader) : leader;",
                                "leader;")
                        .foundBy("core.HandingOverTest.a_late_question_for_a_lease_does_not_make_a_grant_an_older_one"),
                core(
                                "Campaign",
                                "PROPOSES_AFTER_TAKE_OVER",
                                "a leader keeps its ballot and serves lease reads after it has transferred"
                                        + " leadership",
                                "Ballot givenUp = proposer.ballot();\n            stepDown(effects);",
                                "Ballot givenUp = proposer.ballot();\n            handingOver.abandon();")
                        .foundBy("core.HandingOverTest.another_member_leads_at_once_though_leases_last"),
                core(
                        "Replica",
                        "LEASE_WITHOUT_RECOVERY",
                        "a new leader serves lease reads before it has recovered the writes that earlier"
                                + " leaders acknowledged",
                        "return isLeader() && proposer.isRecovered() && !isHandingOver()",
                        "return isLeader() && !isHandingOver()"));
    }
}
