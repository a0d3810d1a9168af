package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.core;
import static dev.multipaxos.testkit.sim.Mutant.runtime;
import static dev.multipaxos.testkit.sim.Mutant.storage;

import java.util.List;

/** Bugs that the simulation cannot detect yet. Each entry gives the reason. */
final class PendingMutants {
    private static final String TURNS =
            "votes are merged only within one event-loop iteration, and the simulator uses a new one for each message";
    private static final String REDUNDANT = "the remaining inputs of the checksum still detect the corruption";

    private PendingMutants() {}

    static List<Mutant> all() {
        return List.of(
                runtime(
                                "cluster/startup/JournalAtStart",
                                "RESTART_SKIPS_INSTALLED",
                                "a restart skips the record of an installed snapshot that its state lacks",
                                "|| snapshot.slot() <= beginSlot;",
                                "|| true;")
                        .pendingAs(
                                "a node rarely restarts with a state that covers whole segments, but not its installed snapshot"),
                core(
                                "SlotRanges",
                                "GAP_IN_VOTES_SWALLOWED",
                                "an acceptor merges its votes for two slot ranges, and so also claims a vote for the"
                                        + " slot between them",
                                "bounds[i] <= to + 1)",
                                "bounds[i] <= to + 2)")
                        .pendingAs(TURNS),
                storage(
                                "format/ChainedCrc",
                                "CRC_WITHOUT_THE_LENGTH",
                                "the checksum of a record does not cover its length",
                                ".position(from);",
                                ".position(from + 4);")
                        .pendingAs(REDUNDANT),
                storage(
                                "format/ChainedCrc",
                                "CRC_NOT_CHAINED",
                                "the checksum of a record does not depend on the previous record",
                                ".putInt(32, previous);",
                                ".putInt(32, 0);")
                        .pendingAs(REDUNDANT),
                storage(
                                "format/ChainedCrc",
                                "CRC_FITS_ANYWHERE",
                                "the checksum of a record does not depend on its offset",
                                ".putLong(24, offset)",
                                ".putLong(24, 0)")
                        .pendingAs(REDUNDANT));
    }
}
