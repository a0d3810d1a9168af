package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;

import dev.multipaxos.core.Register;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Starts an {@link Impostor} in place of a node or alongside the node, and checks that no peer mistakes the impostor
 * for the node. A node that an impostor replaces is lost permanently, so the simulation counts that node as corrupted.
 * The number of corrupted nodes is limited, so that the other nodes still form a quorum.
 *
 * <p>A peer that restarts remembers only part of what it had observed about another node's disk. The simulation
 * therefore uses a copy of a disk only when the copy is old enough for the peers to detect it from their durable
 * records. Even so, a copy may be admitted in two cases. In the first, the copy has restarted so often that its boot
 * count no longer looks old. In the second, it meets a peer whose disk has lost those records. In both cases, the
 * simulated operator stops the copy before the copy sends any message.
 */
final class ImpostorFaults {

    // A disk copy is used only once the peers have recorded a boot count that exceeds the copy's by this much. Even
    // after starting once more, the copy then has a lower count than they expect.
    private static final int BOOTS_BEHIND = 2;
    private static final int STARTS_MAX = 400;
    private static final int ATTEMPTS_MAX = 50;

    /** A copy of a node's disk that was taken at boot count {@code bootCount}. */
    private record Copy(SimulatedDisk disk, long bootCount) {}

    /**
     * A disk copy whose boot count was raised by restarting it repeatedly without contact with any peer. The copy was
     * taken at boot count {@code bootCount}. It first meets its peers at boot count {@code firstContact}, and it then
     * presents {@code token}, the random number that distinguishes its restart from restarts of the original disk.
     */
    private record Inflated(long bootCount, long firstContact, long token) {}

    private final NodeSimulation simulation;
    private final Swarm swarm;
    private final InvariantChecker invariantChecker;
    private final Map<Integer, Copy> copies = new HashMap<>(); // by node
    private final Map<Integer, Inflated> inflated = new HashMap<>(); // by node
    private final List<SimulatedNode> twins = new ArrayList<>();

    ImpostorFaults(NodeSimulation simulation, Swarm swarm, InvariantChecker invariantChecker) {
        this.simulation = simulation;
        this.swarm = swarm;
        this.invariantChecker = invariantChecker;
    }

    // ---- starting impostors ----

    void wipe(SimulatedNode node) {
        if (mayStrike(node) && !node.losesStore()) {
            replace(node, Impostor.WIPED, new SimulatedDisk("empty"));
        }
    }

    void restoreOldCopy(SimulatedNode node, SplittableRandom random) {
        withOldCopy(node, random, copy -> replace(node, Impostor.OLD_COPY, copy));
    }

    void startTwin(SimulatedNode node, SplittableRandom random) {
        if (random.nextBoolean()) {
            withOldCopy(node, random, copy -> beside(node, Impostor.COPIED_TWIN, copy, random));
        } else {
            startEmptyTwin(node, random);
        }
    }

    void startEmptyTwin(SimulatedNode node, SplittableRandom random) {
        if (mayStrike(node) && othersKnow(node, 1)) {
            beside(node, Impostor.EMPTY_TWIN, new SimulatedDisk("empty"), random);
        }
    }

    /**
     * Returns whether an impostor of this node may start. The intact nodes must still form a quorum without this node.
     * Bootstrap must also be complete, because bootstrap needs more nodes than normal operation does.
     */
    private boolean mayStrike(SimulatedNode node) {
        long others = simulation.nodes().stream()
                .filter(other -> other != node && other.countsAsFaulty())
                .count();
        return !simulation.faultsStopped()
                && !swarm.unbounded()
                && node.isUp()
                && isNamed(node, invariantChecker.members())
                && !node.countsAsFaulty()
                && others < swarm.quorums().voters() - swarm.needed()
                && simulation.nodes().stream().allMatch(SimulatedNode::isConfirmed);
    }

    /**
     * Returns whether the node has a fixed identity. A node that is not an initial member has no fixed identity until
     * the log records its storage id. Until then, another process may take that node's place.
     */
    private boolean isNamed(SimulatedNode node, Register register) {
        return swarm.isInitialMember(node.id()) || register.members().storage(node.id()) != 0;
    }

    /** {@return whether all other nodes have durably recorded at least this boot count for the node} */
    private boolean othersKnow(SimulatedNode node, long bootCount) {
        return simulation.nodes().stream()
                .allMatch(other -> other == node || other.facts().knownBootCount(node.id()) >= bootCount);
    }

    /**
     * Passes an old copy of the node's disk to {@code use}. Skips nodes whose state machine has its own store, because
     * the simulation has no old copy of the store, and a copy of the disk is useless without a matching store.
     */
    private void withOldCopy(SimulatedNode node, SplittableRandom random, Consumer<SimulatedDisk> use) {
        if (mayStrike(node) && !node.hasStore()) {
            copies.computeIfAbsent(node.id(), id -> new Copy(node.disk().copy(), node.bootCount()));
            age(node, random, ATTEMPTS_MAX, use);
        }
    }

    /** Restarts a node repeatedly until the saved copy of its disk is old enough for the peers to detect. */
    private void age(SimulatedNode node, SplittableRandom random, int attempts, Consumer<SimulatedDisk> use) {
        Copy copy = copies.get(node.id());
        if (copy == null || simulation.faultsStopped() || node.countsAsFaulty() || attempts == 0) {
            return;
        }
        if (mayStrike(node) && othersKnow(node, copy.bootCount + BOOTS_BEHIND)) {
            use.accept(random.nextBoolean() ? copy.disk.copy() : startedOften(node, copy, random));
            return;
        }
        if (node.isUp() && othersKnow(node, node.bootCount())) {
            simulation.crash(node, false);
            simulation.restartLater(node);
        }
        simulation.after(
                1 + random.nextInt(10 * swarm.parameters().electionTicks() * Swarm.TICK_MICROS),
                () -> age(node, random, attempts - 1, use));
    }

    /** {@return the copy, restarted in isolation until its boot count and journal position exceed the original's} */
    private SimulatedDisk startedOften(SimulatedNode node, Copy copy, SplittableRandom random) {
        SimulatedDisk disk = copy.disk.copy();
        IsolatedNode isolated = new IsolatedNode(swarm, node.clock(), random);
        try {
            long token = 0;
            long bootCount = copy.bootCount;
            long position = 0;
            long original = ((Hello.Member)
                            HelloCodec.decode(node.transport().receiver().hello(0)))
                    .position();
            while (bootCount <= node.bootCount() || (position <= original && bootCount < copy.bootCount + STARTS_MAX)) {
                Hello.Member hello = (Hello.Member) HelloCodec.decode(isolated.start(
                        node.id(), node.bootstrapRecord(), node.upgrades(), disk, new IsolatedNode.AnyState()));
                bootCount = hello.bootCount();
                position = hello.position();
                token = Objects.requireNonNull(hello.restartPoint()).token();
            }
            inflated.put(node.id(), new Inflated(copy.bootCount, bootCount + 1, token));
            simulation.observer().hit(Situation.OLD_COPY_STARTED_OFTEN);
            return disk;
        } catch (IOException e) {
            throw new AssertionError("recovery: a copy of the disk of node " + node.id() + " does not start", e);
        }
    }

    private void replace(SimulatedNode node, Impostor impostor, SimulatedDisk disk) {
        simulation.observer().world(() -> "node " + node.id() + " returns: " + impostor);
        simulation.crash(node, true);
        node.becomes(impostor, disk);
        simulation.restartLater(node);
    }

    private void beside(SimulatedNode node, Impostor impostor, SimulatedDisk disk, SplittableRandom random) {
        simulation.observer().world(() -> "a second node " + node.id() + " starts: " + impostor);
        SimulatedNode twin = node.twin(random.split());
        twin.becomes(impostor, disk);
        twins.add(twin);
        simulation.restartLater(twin);
    }

    // ---- contact with peers ----

    /**
     * Checks two nodes that have admitted each other.
     *
     * @return whether one of them is an impostor that had to be stopped
     */
    boolean haveMet(SimulatedNode one, SimulatedNode other) {
        boolean oneLeft = checkAdmitted(one, other);
        boolean otherLeft = checkAdmitted(other, one);
        return oneLeft || otherLeft;
    }

    private boolean checkAdmitted(SimulatedNode node, SimulatedNode by) {
        Impostor impostor = node.impostor();
        if (impostor == null) {
            return false;
        }
        check(
                by.impostor() != null || !mustDetect(by, node),
                () -> "identity: node " + by.id() + " admits node " + node.id() + ", " + impostor + " with boot count "
                        + node.bootCount() + ", although it has recorded "
                        + by.facts().peerStorageRecord(node.id()));
        if (impostor == Impostor.WIPED) {
            return false; // a peer that never met the node may admit the impostor, but the impostor never votes
        }
        node.leave();
        if (impostor.isTwin()) {
            // Stop the original too, because the peers might now mistake it for the impostor.
            simulation.node(node.id()).leave();
        }
        return true;
    }

    private boolean mustDetect(SimulatedNode other, SimulatedNode node) {
        PeerStorageRecord known = other.facts().peerStorageRecord(node.id());
        Impostor impostor = node.impostor();
        if (known == null || impostor == null || !isNamed(node, other.replica().register())) {
            return false;
        }
        Inflated copy = inflated.get(node.id());
        if (copy != null && !impostor.isEmpty()) {
            return node.bootCount() == copy.firstContact
                    && copy.bootCount + 1 < known.bootCount()
                    && known.bootCount() < copy.firstContact
                    && known.restartToken() != copy.token;
        }
        // Compare the storage ids, because a peer that never met the original node may have recorded the wiped disk's
        // id. Such a peer cannot detect the impostor.
        return impostor.isEmpty() ? known.storageId() != node.storageId() : node.bootCount() < known.bootCount();
    }

    // ---- healing ----

    /**
     * Starts each impostor that has not been refused yet. If none of the given nodes knows enough to detect an
     * impostor, that impostor is stopped again.
     */
    void restartImpostors(List<SimulatedNode> back) {
        for (SimulatedNode node : all()) {
            if (node.impostor() != null) {
                node.awake();
                boolean known = node.isUp()
                        && back.stream().anyMatch(other -> other.id() != node.id() && mustDetect(other, node));
                if (!known) {
                    node.leave();
                }
            }
        }
    }

    boolean areGone() {
        return all().stream().allMatch(node -> node.impostor() == null || node.isGone());
    }

    private List<SimulatedNode> all() {
        List<SimulatedNode> all = new ArrayList<>(simulation.nodes());
        all.addAll(twins);
        return all;
    }
}
