package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.api;
import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/** Bugs in what the library says about itself. Each one is caught by one check of {@link Assurances} alone. */
final class AssuranceMutants {
    private static final String TESTS = "testkit.sim.AssurancesTest.";

    static final Mutant READY = runtime(
                    "peer/LinkState",
                    "MUTE_MEMBER_IS_READY",
                    "a member that hears the leader is ready, although none of its own messages arrive",
                    "return isConnected && !isSilent;",
                    "return isConnected;")
            .foundBy(TESTS + "a_member_that_cannot_send_is_not_ready");

    static final Mutant SAFE_TO_STOP = runtime(
                    "store/StoreFileCheck",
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

    static final Mutant TOLERANCE = api(
                    "Diagnosis",
                    "TWO_ZONES_ARE_HEALTHY",
                    "a cluster has no warning, although its zones make every member essential",
                    "diagnosis.checkZones();",
                    "")
            .foundBy(TESTS + "three_members_in_two_zones_are_not_called_healthy");

    static final Mutant HEALED_HEALTH = runtime(
                    "leadership/SlowdownDetector",
                    "SLOWDOWN_NEVER_ENDS",
                    "health keeps reporting a silent link after the link has recovered",
                    "now - finding.untilNanos() > 0",
                    "false")
            .foundBy(TESTS + "a_member_that_cannot_send_is_not_ready");

    private AssuranceMutants() {}

    static List<Mutant> all() {
        return List.of(READY, SAFE_TO_STOP, PASSING_PROBLEMS, TOLERANCE, HEALED_HEALTH);
    }
}
