package dev.multipaxos.testkit.sim;

import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts new nodes and requests random membership changes. Each change is requested at a randomly chosen running node,
 * and changes may overlap.
 */
final class MemberChanges {

    /**
     * After the requester of a change has given up, the leader drops the pending change within this time, even if the
     * leader's clock is slow.
     */
    static final long FORGOTTEN_MICROS = 3_500_000;

    /** The maximum number of new nodes that wait to be added as members. */
    private static final int WAITING_MAX = 4;

    private final NodeSimulation simulation;
    private final Swarm swarm;
    private final InvariantChecker invariantChecker;
    private final List<MembershipChange> open = new ArrayList<>();
    private Bytes bootstrapRecord = Bytes.EMPTY; // the bootstrap configuration; no node joins until this field is set
    private long lastId;
    private long cancelledMicros;

    MemberChanges(NodeSimulation simulation, Swarm swarm, InvariantChecker invariantChecker) {
        this.simulation = simulation;
        this.swarm = swarm;
        this.invariantChecker = invariantChecker;
    }

    /**
     * {@return the node's join settings} The result is null if the membership is fixed. It is also null when an initial
     * member starts for the first time.
     */
    @Nullable
    JoinConfig joinConfig(int id, DurableStorage storage) throws StorageException {
        Bytes stored = swarm.drew(Fault.NEW_MEMBERS) ? storage.foundingRecord() : null;
        boolean founds = stored != null && stored.length() == 0 && swarm.isInitialMember(id);
        if (stored == null || founds) {
            return null;
        }
        List<String> seeds = new ArrayList<>();
        for (int node = 1; node <= swarm.nodes(); node++) {
            seeds.add(address(node));
        }
        return new JoinConfig(
                address(id), stored.length() == 0 ? bootstrapRecord : stored, List.of(), seeds, swarm.zone(id));
    }

    private static String address(int node) {
        return "node-" + node + ":1";
    }

    /** Requests a membership change or starts a new node. */
    void strike(SimulatedNode node, SplittableRandom random) {
        if (!node.isUp() || !node.isConfirmed()) {
            return;
        }
        Register register = invariantChecker.members();
        if (random.nextInt(3) == 0) {
            long waiting = simulation.nodes().stream()
                    .filter(other -> isNew(other, register))
                    .count();
            simulation.nodes().stream()
                    .filter(next -> waiting < WAITING_MAX && !next.hasJoined())
                    .findFirst()
                    .ifPresent(next -> join(next, node));
            return;
        }
        TreeSet<Integer> removed = new TreeSet<>();
        for (int member : register.members().nodes()) {
            if (random.nextInt(4) == 0) {
                removed.add(member);
            }
        }
        TreeSet<Integer> added = new TreeSet<>();
        for (SimulatedNode other : simulation.nodes()) {
            if (isNew(other, register) && random.nextBoolean()) {
                added.add(other.id());
            }
        }
        if (!removed.isEmpty() || !added.isEmpty()) {
            boolean switches = swarm.drew(Fault.ZONES) && random.nextInt(4) == 0;
            Boolean zones = switches ? random.nextBoolean() : null;
            int voters = voters(register, removed, added, zones);
            int phase2 = 1 + random.nextInt(Math.max(1, voters));
            Duration deadline = Duration.ofMillis(
                    1 + random.nextInt(400 * swarm.parameters().electionTicks()));
            open.add(node.changeMembers(
                    new Members.Request(++lastId, removed, added, voters + 1 - phase2, phase2, deadline, zones)));
        }
    }

    /** Starts a new node with the bootstrap configuration of a member. */
    void join(SimulatedNode next, SimulatedNode member) {
        bootstrapRecord = member.bootstrapRecord();
        next.join();
    }

    /** {@return whether the node has been started and was never a member} */
    private static boolean isNew(SimulatedNode node, Register register) {
        return node.hasJoined() && !register.isMember(node.id()) && !register.isRemoved(node.id());
    }

    /** {@return the number of members after the change, or the number of zones if quorums count zones} */
    private int voters(Register register, Set<Integer> removed, Set<Integer> added, @Nullable Boolean zones) {
        if (!(zones == null ? register.members().hasZones() : zones)) {
            return register.members().size() - removed.size() + added.size();
        }
        Stream<Integer> left = register.members().nodes().stream().filter(node -> !removed.contains(node));
        return (int)
                Stream.concat(left, added.stream()).map(swarm::zone).distinct().count();
    }

    /** Cancels all pending changes. Changes that are already in the log continue. */
    void cancel() {
        open.forEach(MembershipChange::cancel);
        cancelledMicros = simulation.now();
    }

    /** {@return whether the last change is complete and every removed node that can be notified has stopped} */
    boolean areSettled(List<SimulatedNode> back) {
        return (open.isEmpty() || simulation.now() - cancelledMicros >= FORGOTTEN_MICROS)
                && invariantChecker.members().isSettled()
                && back.stream()
                        .noneMatch(node -> invariantChecker.members().isRemoved(node.id()) && !isForgotten(node));
    }

    /**
     * {@return whether the node was removed but does not try to connect to any current member; an operator has to stop
     * such a node}
     */
    boolean isForgotten(SimulatedNode node) {
        Register register = invariantChecker.members();
        return node.isUp()
                && register.isRemoved(node.id())
                && register.members().voters().stream()
                        .noneMatch(member -> node.transport().wants(member.node()));
    }
}
