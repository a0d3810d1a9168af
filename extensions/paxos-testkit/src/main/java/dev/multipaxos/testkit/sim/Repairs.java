package dev.multipaxos.testkit.sim;

import java.util.ArrayList;
import java.util.List;

/**
 * Handles corrupted disks when a cluster is healed. The nodes with corrupted disks are restarted first, so that the
 * corruption is detected before the cluster is required to make progress. A node that reports the corruption and stops
 * has to be replaced. A node that continues must recover the lost data from its peers and repair its disk.
 */
final class Repairs {
    private final List<SimulatedNode> sound = new ArrayList<>();
    private final List<SimulatedNode> lost = new ArrayList<>();
    private final List<SimulatedNode> repairing = new ArrayList<>();
    private long pauseMicros;
    private long nextCheckMicros;

    /**
     * Restarts the nodes with corrupted disks.
     *
     * @param simulation the simulation, which no longer injects faults
     * @param pauseMicros the initial pause between two restarts. A node is restarted until it finds its disk intact.
     *     Each restart interrupts any snapshot transfer, so the pause doubles each time, until a transfer can finish.
     */
    Repairs(NodeSimulation simulation, long pauseMicros) {
        this.pauseMicros = pauseMicros;
        for (SimulatedNode node : simulation.nodes()) {
            if (node.impostor() != null || node.isGone() || !node.hasJoined()) {
                lost.add(node);
                continue;
            }
            if (!node.disk().isDamaged()) {
                sound.add(node);
                continue;
            }
            if (!node.isLost()) {
                restart(simulation, node);
            }
            (node.isLost() ? lost : repairing).add(node);
        }
    }

    private static void restart(NodeSimulation simulation, SimulatedNode node) {
        node.disk().heal();
        if (node.isUp()) {
            simulation.crash(node, true); // the page cache may hide the corruption
        }
        node.pauseUntil(0);
        node.start();
    }

    /**
     * {@return the nodes with intact disks} If a subset of these nodes forms both a phase-1 and a phase-2 quorum, that
     * subset holds all chosen values.
     */
    List<SimulatedNode> sound() {
        return List.copyOf(sound);
    }

    /** {@return the nodes that have stopped permanently, or whose id an {@link Impostor} has taken over} */
    List<SimulatedNode> lost() {
        return List.copyOf(lost);
    }

    /** Restarts the nodes to check their disks, periodically and at the deadline. Returns whether all are repaired. */
    boolean areDone(long nowMicros, long deadlineMicros) {
        repairing.removeIf(Repairs::isIntact);
        boolean isLast = nowMicros > deadlineMicros;
        if (isLast || nowMicros >= nextCheckMicros) {
            nextCheckMicros = nowMicros + pauseMicros;
            pauseMicros *= 2;
            repairing.stream().filter(SimulatedNode::isUp).forEach(node -> {
                node.stop();
                node.start();
                if (!node.startedWithLoss()) {
                    node.observer().hit(Situation.DISK_REPAIRED);
                }
            });
        }
        return isLast ? repairing.stream().allMatch(Repairs::isIntact) : repairing.isEmpty();
    }

    private static boolean isIntact(SimulatedNode node) {
        return node.isUp() && !node.startedWithLoss();
    }
}
