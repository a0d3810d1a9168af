package dev.multipaxos.testkit.sim;

import dev.multipaxos.spi.StorageException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/** Runs a node's disk operations and handles their failures. */
final class DiskWork {

    /** An operation that uses the disk. */
    interface Work {
        void run() throws StorageException;
    }

    private final NodeSimulation simulation;
    private final SimulatedNode node;
    private final SimulatedDisk disk;
    private @Nullable Runnable atNextVote; // a scheduled corruption of the disk

    DiskWork(NodeSimulation simulation, SimulatedNode node, SimulatedDisk disk) {
        this.simulation = simulation;
        this.node = node;
        this.disk = disk;
    }

    /**
     * Runs an operation and returns whether it succeeded. If the operation failed, the node is down when this method
     * returns.
     */
    boolean onDisk(Work work) {
        try {
            work.run();
            return true;
        } catch (StorageException | SimulatedDisk.PowerLost e) {
            fails(
                    e,
                    Situation.STOPPED_BY_DISK,
                    "unexpected storage failure: node " + node.id() + " fails without an injected fault");
            return false;
        } catch (SimulatedPowerLoss e) {
            fails(e, Situation.STOPPED_BY_DISK, "unexpected power loss at node " + node.id());
            return false;
        } catch (UncheckedIOException e) { // The disk failed while the state machine was being restored.
            fails(
                    e,
                    Situation.STOPPED_BY_DISK,
                    "unexpected storage failure: node " + node.id() + " fails without an injected fault");
            return false;
        }
    }

    /**
     * Runs an operation whose failure the node can survive. If a disk error occurs and the node keeps running, the
     * error is cleared.
     *
     * @return whether the node is still running
     */
    boolean runNonEssential(Work work) {
        return runTolerating(work, () -> node.observer().hit(Situation.SNAPSHOT_FAILED));
    }

    private boolean runTolerating(Work work, Runnable failed) {
        boolean failedBefore = disk.hasFailed();
        boolean up = onDisk(work);
        if (up && disk.hasFailed() && !failedBefore) {
            disk.clearFailure();
            failed.run();
        }
        return up;
    }

    /**
     * Runs one step of a scrub, the background check for corrupt data. Data that cannot be read is left for the next
     * round of the scrub.
     */
    boolean scrub(Work step) {
        return runTolerating(step, () -> node.note(Step.Kind.NOTE, () -> "fails to read during a scrub"));
    }

    /**
     * Handles a disk failure. After an I/O failure, the node restarts. After corruption, the node must be replaced. Any
     * other failure is a violation.
     */
    void fails(Throwable e, Situation situation, String otherwise) {
        boolean lost = disk.isFound(e);
        node.isLost(lost);
        if (!lost && !disk.hasFailed()) {
            throw new AssertionError(otherwise + ": " + e.getMessage(), e);
        }
        node.observer().hit(lost ? Situation.DAMAGE_FOUND : situation);
        String how = lost ? "is lost: " : "stops: ";
        node.note(Step.Kind.NOTE, () -> how + e);
        simulation.crash(node, lost || disk.losesCacheNow());
        if (!lost) {
            simulation.restartLater(node);
        }
    }

    /** Schedules a corruption of the disk. The corruption happens the next time that the node writes a vote. */
    void atNextVote(Runnable damage) {
        atNextVote = damage;
    }

    /** {@return whether a corruption is scheduled} */
    boolean awaitsDamage() {
        return atNextVote != null;
    }

    /** Called when the node has a vote to write. */
    void votes() {
        Runnable event = atNextVote;
        atNextVote = null;
        if (event != null && !simulation.faultsStopped()) {
            event.run();
        }
    }
}
