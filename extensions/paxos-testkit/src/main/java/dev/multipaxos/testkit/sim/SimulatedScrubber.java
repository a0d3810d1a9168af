package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;

import dev.multipaxos.storage.FileStorage;

/**
 * Runs the storage's scrubber, which checks the disk for corruption, in simulated time. An instance serves one
 * incarnation of a node. The scrubber must not report corruption that does not exist, and it must stop reporting a
 * corruption once the data has been repaired.
 */
final class SimulatedScrubber {

    private final SimulatedNode node;
    private final FileStorage files;
    private boolean found; // whether corruption was found in this round
    private boolean foundBefore; // whether an earlier round found corruption that is not yet repaired

    SimulatedScrubber(SimulatedNode node, FileStorage files) {
        this.node = node;
        this.files = files;
    }

    /** Checks the next piece of the disk. Returns false at the end of a round, which is one complete check. */
    boolean step() {
        boolean more = files.scrubStep();
        if (!more) {
            if (foundBefore && !found) {
                node.note(Step.Kind.NOTE, () -> "finds no more corruption");
                node.observer().hit(Situation.DAMAGE_REPAIRED);
            }
            foundBefore = found;
            found = false;
        }
        return more;
    }

    /** Handles a report of corrupt or unreadable data. The scrubber repeats the report until the data is replaced. */
    void finds(String where) {
        SimulatedDisk disk = node.disk();
        check(
                disk.isDamaged() || disk.hasFailedToRead(),
                () -> "recovery: the scrubber of node " + node.id() + " reports corruption, but none was injected: "
                        + where);
        node.note(Step.Kind.NOTE, () -> "finds corruption: " + where);
        found = true;
        if (disk.isDamaged()) {
            disk.markDetected();
            node.observer().hit(Situation.SCRUB_FOUND_DAMAGE);
        }
    }
}
