package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.core;
import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/**
 * Bugs in leases. Each bug either lets another node lead during a lease, or makes a leader rely on a lease without
 * sufficient grounds.
 */
final class LeaseMutants {

    private LeaseMutants() {}

    static List<Mutant> all() {
        return List.of(
                core(
                        "Lease",
                        "LEASE_COUNTED_FROM_RECEIPT",
                        "a leader measures its lease from the arrival of the grant instead of from the time of its"
                                + " request",
                        "requestedAt.raise(members.memberIndexOf(from), requestedNanos);",
                        "requestedAt.raise(members.memberIndexOf(from), now);"),
                core(
                                "Lease",
                                "LEASE_WITHOUT_DRIFT",
                                "a leader uses a lease for its full duration, without a margin for clock drift",
                                "oldest + parameters.leaseUseNanos();",
                                "oldest + parameters.leaseNanos();")
                        .foundBy("core.LeaseTest.a_leader_measures_its_lease_from_the_time_of_the_request"),
                core(
                                "Lease",
                                "LEASE_OF_THE_LATEST",
                                "a leader needs lease grants from several members, but uses the lease until the newest"
                                        + " grant expires, not the oldest",
                                "oldest = requestedAt.of(latest);",
                                "")
                        .foundBy(
                                "core.LeaseTest.with_five_members_the_second_most_recent_grant_determines_the_end_of_the_lease"),
                core(
                        "Lease",
                        "LEASE_NOT_AWAITED",
                        "a member sends a promise to another candidate before a lease that it granted has expired",
                        "return now < awaitedUntil || isGrantedToAnother(candidate);",
                        "return now < awaitedUntil;"),
                core(
                                "Lease",
                                "LEASE_GRANTED_TWICE",
                                "a member grants a lease to a second leader before the first lease has expired",
                                "if (nanos > grantMax || isGrantedToAnother(leader.node())) {",
                                "if (nanos > grantMax) {")
                        .foundBy(
                                "core.LeaseTest.a_node_grants_no_lease_longer_than_its_recorded_limit_and_no_lease_to_a_second_leader"),
                core(
                                "Campaign",
                                "LEASE_GRANTER_CAMPAIGNS",
                                "a member campaigns before a lease that it granted has expired",
                                "if (lease.bars(self)) {",
                                "if (false) {")
                        .foundBy("core.LeaseTest.a_grantor_does_not_campaign_until_the_lease_expires"),
                core(
                        "Lease",
                        "LEASE_FORGOTTEN",
                        "a restarted member does not wait for the leases that it may have granted before"
                                + " the restart",
                        "return now < awaitedUntil || isGrantedToAnother(candidate);",
                        "return isGrantedToAnother(candidate);"),
                runtime(
                                "replication/journal/JournalMetadata",
                                "LEASE_LIMIT_TRIMMED_AWAY",
                                "journal truncation loses the record that leases were granted",
                                "notes.add(new LeaseLimit(leaseNanosMax));",
                                "")
                        .foundBy("runtime.replication.journal.JournalWriterTest"
                                + ".journal_metadata_is_appended_again_so_that_it_survives_a_trim"),
                runtime(
                                "state/clock/LeaseClock",
                                "LEASE_LIMIT_LOWERED_EARLY",
                                "a node records a shorter lease duration in its journal while longer leases that it"
                                        + " granted are still valid",
                                "if (noted || (awaited == 0 && grantNanos == 0) || now < awaited) {",
                                "if (noted || (awaited == 0 && grantNanos == 0)) {")
                        .foundBy(
                                "runtime.state.clock.LeaseClockTest.a_shorter_or_zero_lease_limit_is_recorded_only_after_the_longer_leases_have_expired"),
                runtime(
                                "state/clock/LeaseClock",
                                "LEASE_LIMIT_IGNORED",
                                "a restarted member must wait until the leases that it granted expire. It uses the"
                                        + " configured duration, although its journal records a longer one",
                                "awaited = Math.max(grantNanos, recordedNanos);",
                                "awaited = grantNanos;")
                        .foundBy(
                                "runtime.state.clock.LeaseClockTest.a_shorter_or_zero_lease_limit_is_recorded_only_after_the_longer_leases_have_expired"),
                core(
                                "Lease",
                                "RELEASE_OF_ANOTHER_BALLOT",
                                "a leadership transfer also releases a lease that was granted to a later"
                                        + " ballot of the same node",
                                "if (given.equals(grantedTo)) {",
                                "if (given.node() == grantedTo.node()) {")
                        .foundBy(
                                "core.LeadershipTransferTest.a_stale_transfer_does_not_release_a_lease_granted_to_a_later_ballot_of_the_same_node"),
                core(
                                "Lease",
                                "LATE_QUESTION_AGES_A_GRANT",
                                "a delayed heartbeat lowers the ballot that a member has recorded for a lease",
                                "leader.node() == grantedTo.node() ? grantedTo.max(leader) : leader;",
                                "leader;")
                        .foundBy(
                                "core.LeadershipTransferTest.a_delayed_lease_request_does_not_lower_the_ballot_of_a_grant"),
                core(
                                "Campaign",
                                "PROPOSES_AFTER_TAKE_OVER",
                                "a leader keeps its ballot and serves lease reads after it has transferred"
                                        + " leadership",
                                "Ballot givenUp = proposer.ballot();\n            stepDown(effects);",
                                "Ballot givenUp = proposer.ballot();\n" + "            leadershipTransfer.abandon();")
                        .foundBy(
                                "core.LeadershipTransferTest.the_target_becomes_leader_immediately_despite_unexpired_leases"),
                core(
                        "Replica",
                        "LEASE_WITHOUT_RECOVERY",
                        "a new leader serves lease reads before it has recovered the writes that earlier"
                                + " leaders acknowledged",
                        "return isLeader() && proposer.isRecovered() && !isHandingOver()",
                        "return isLeader() && !isHandingOver()"));
    }
}
