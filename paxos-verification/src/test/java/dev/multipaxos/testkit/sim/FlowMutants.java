package dev.multipaxos.testkit.sim;

import java.util.List;

/** Bugs in the handling of slow links, slow members and overload. */
final class FlowMutants {

    private static final String LINKS = "testkit.sim.LinkEfficiencyTest.";
    private static final String FAULTS = "testkit.sim.FaultEfficiencyTest.";

    private FlowMutants() {}

    static List<Mutant> links() {
        return List.of(
                Mutant.core(
                                "Members",
                                "CORE_MEASURES_TIME",
                                "the core derives a timeout from the machine's clock instead of from its inputs",
                                "responseTicks = Math.max(0, ticks);",
                                "responseTicks = ticks + new java.util.Random(System.nanoTime()).nextInt(8);")
                        .foundBy(LINKS + "a_seed_determines_a_run_although_timeouts_follow_measurements"),
                Mutant.runtime(
                                "peer/LinkState",
                                "SILENT_LOSS_IS_PERMANENT",
                                "a value is sent again only if its connection was replaced",
                                "return (!isLong || longFrames.isAnsweredSince(dueNanos)) && shortOnesSettled;",
                                "return false;")
                        .foundBy(FAULTS + "commands_succeed_although_frames_are_lost_silently"),
                Mutant.runtime(
                                "peer/LinkState",
                                "DELAY_COUNTS_AS_LOSS",
                                "a value is sent again while its first copy is still in transit",
                                "return (!isLong || longFrames.isAnsweredSince(dueNanos)) && shortOnesSettled;",
                                "return nowNanos - dueNanos >= 0;")
                        .foundBy(LINKS + "a_follower_receives_each_command_about_once"),
                Mutant.core(
                                "Lease",
                                "ESTIMATE_LENGTHENS_LEASE",
                                "a leader relies on its lease for longer when its members respond slowly",
                                "oldest + parameters.leaseUseNanos()",
                                "oldest + parameters.leaseUseNanos() + members.responseTicks() * 10_000_000L")
                        .foundBy(LINKS + "a_long_round_trip_does_not_lengthen_a_lease"),
                Mutant.core(
                                "Parameters",
                                "ESTIMATE_SHORTENS_TIMEOUT",
                                "a short round trip lowers the election timeout below the configured one",
                                "Math.min(electionTicks + extension,",
                                "Math.min(5 * heartbeatTicks + extension,")
                        .foundBy(LINKS + "a_short_round_trip_does_not_shorten_the_configured_election_timeout"));
    }
}
