package dev.multipaxos.testkit.sim;

import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * Restarts the nodes or hosts one at a time with the later of {@link TwoReleases}, and decides which release each
 * node and each call uses. The schedule does not depend on the length of the run, so a shortened run repeats it.
 */
final class Rollout {
    // The average length of a rollout is half of a default run. On hosts, the unit is the millisecond.
    private static final int EVENTS = 2_500;

    private final TwoReleases<?, ?> releases;
    private final SimulatedCluster<?> simulation;
    private final BooleanSupplier mayBegin;
    private final SplittableRandom random;
    private final int nodes;
    private final List<Integer> waiting = new ArrayList<>(); // the nodes on which the later release is not installed
    private final Set<Integer> upgraded = new HashSet<>(); // the nodes that have started with the later release
    private long nextEvent;

    Rollout(
            TwoReleases<?, ?> releases,
            SimulatedCluster<?> simulation,
            int nodes,
            BooleanSupplier mayBegin,
            SplittableRandom random) {
        this.mayBegin = mayBegin;
        this.releases = releases;
        this.simulation = simulation;
        this.random = random;
        this.nodes = nodes;
        for (int id = 1; id <= nodes; id++) {
            waiting.add(id);
        }
        planNext();
    }

    private void planNext() {
        nextEvent = simulation.progress() + 1 + random.nextInt(2 * EVENTS / nodes);
    }

    void afterEvent() {
        if (simulation.progress() < nextEvent || waiting.isEmpty() || !mayBegin.getAsBoolean()) {
            return;
        }
        planNext();
        restart(simulation, waiting.remove(/* index */ random.nextInt(waiting.size())));
    }

    private static <P extends SimulatedProcess> void restart(SimulatedCluster<P> simulation, int id) {
        P node = simulation.node(id);
        simulation.after(0, () -> {
            if (node.isUp() && !simulation.faultsStopped()) {
                node.stop();
                simulation.restartLater(node);
            }
        });
    }

    boolean hasBegun() {
        return waiting.size() < nodes || !upgraded.isEmpty();
    }

    /** Installs the later release for all further starts. */
    void finish() {
        waiting.clear();
    }

    private boolean isComplete() {
        return IntStream.rangeClosed(1, nodes).allMatch(this::isUpgraded);
    }

    /** Selects the release of a starting node, and returns its version. */
    int starts(SimulatedProcess node, boolean isImpostor) {
        if (!isImpostor && !waiting.contains(node.id()) && upgraded.add(node.id())) {
            node.note(Step.Kind.NOTE, () -> "is upgraded to version " + releases.toVersion());
        }
        return isUpgraded(node.id()) ? releases.toVersion() : releases.fromVersion();
    }

    TwoReleases<?, ?> releases() {
        return releases;
    }

    /** {@return the release with which a node has started} */
    Workload<?, ?> release(int node) {
        return isUpgraded(node) ? releases.to() : releases.from();
    }

    boolean isUpgraded(int node) {
        return upgraded.contains(node);
    }

    /**
     * {@return whether a caller's next command comes from the earlier release} A healed cluster gets only such
     * commands, because it must execute them even if a lost node keeps the version from rising.
     */
    boolean isCommandOld(int caller) {
        return simulation.faultsStopped() || (caller <= nodes && !isUpgraded(caller)) || random.nextBoolean();
    }

    /** {@return whether the next query comes from the earlier release, so that every node can answer it} */
    boolean isQueryOld() {
        return !isComplete() || random.nextBoolean();
    }

    /** {@return the codec with which a node checks commands in the layout of {@link Load}, as its release would} */
    Codec<Bytes> commands(int node) {
        Codec<?> release = release(node).commands();
        return new Codec<>() {
            @Override
            public Bytes encode(Bytes command) {
                return command;
            }

            @Override
            public Bytes decode(Bytes command) {
                return command; // CheckedMachine decodes a chosen command, and reports a failure as a violation.
            }

            @Override
            public Bytes decodeAtVersion(Bytes command, int version) {
                release.decodeAtVersion(Load.workloadPart(command), version);
                return command;
            }
        };
    }
}
