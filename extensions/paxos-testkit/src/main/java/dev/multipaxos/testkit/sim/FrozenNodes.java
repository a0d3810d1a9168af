package dev.multipaxos.testkit.sim;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.StopSafety;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.runtime.status.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Presents standalone nodes as a {@link FrozenCluster}. An {@link Impostor} is no member. */
record FrozenNodes(NodeSimulation simulation, Swarm swarm, InvariantChecker checker, NodeChaos chaos)
        implements FrozenCluster {
    @Override
    public List<Integer> running() {
        return simulation.nodes().stream()
                .filter(node -> node.isUp() && node.impostor() == null)
                .map(SimulatedNode::id)
                .toList();
    }

    @Override
    public boolean isComplete() {
        return checker.members().isSettled()
                && running().containsAll(checker.members().members().nodes());
    }

    @Override
    public boolean isMember(int process) {
        return checker.members().members().contains(process);
    }

    @Override
    public boolean isSettled() {
        return checker.members().isSettled();
    }

    @Override
    public boolean formQuorums(Set<Integer> members) {
        // The bootstrap may need all initial members.
        return checker.formQuorums(members)
                && !members.stream().allMatch(this::isWitness)
                && simulation.nodes().stream()
                        .filter(node -> swarm.isInitialMember(node.id()))
                        .allMatch(SimulatedNode::isConfirmed);
    }

    @Override
    public boolean isIntact(int member) {
        return !simulation.node(member).disk().isDamaged();
    }

    /** A real witness shows its role by its version. A simulated one has a version, because it executes commands. */
    NodeStatus status(int member) {
        NodeStatus status = simulation.node(member).group().status();
        return isWitness(member)
                ? status.toBuilder().ownVersion(Integer.MAX_VALUE).build()
                : status;
    }

    private List<NodeStatus> statuses() {
        return running().stream().map(this::status).toList();
    }

    @Override
    public NodeHealth health(int member) {
        return status(member).health();
    }

    @Override
    public StopSafety stopSafety() {
        return StopSafety.of(statuses());
    }

    @Override
    public Verdict verdict() {
        return Verdict.ofNodes(statuses());
    }

    @Override
    public boolean isMeantToTolerateOne() {
        Configuration members = checker.members().members();
        return checker.members().isSettled()
                && members.size() > 2
                && members.quorums().equals(Quorums.majority(members.quorums().voters()));
    }

    @Override
    public List<String> groupsOf(int member) {
        return List.of("");
    }

    @Override
    public boolean isRemoved(String group) {
        return false;
    }

    @Override
    public boolean isWitness(int member) {
        return swarm.isWitness(member);
    }

    @Override
    public CompletableFuture<?> propose(int member, String group, Duration deadline) {
        return simulation.clients().command(simulation.node(member), deadline);
    }

    @Override
    public CompletableFuture<?> read(int member, String group, Duration deadline) {
        return simulation.clients().linearizableRead(simulation.node(member), deadline);
    }

    @Override
    public void start(int member) {
        if (simulation.node(member).impostor() == null) {
            simulation.node(member).start();
        }
    }

    @Override
    public boolean hangDisk(int member) {
        // A step cannot block, so an event loop that writes the journal itself cannot hang.
        if (!swarm.forcesOnLoop()) {
            simulation.node(member).jobs().hangDisk();
        }
        return !swarm.forcesOnLoop();
    }

    @Override
    public void hangStateMachines(int member) {
        simulation.node(member).jobs().hangApply();
    }

    @Override
    public void endHangs(int member) {
        simulation.node(member).jobs().endHangs();
    }

    @Override
    public boolean hasStore(int member) {
        return simulation.node(member).hasStore();
    }

    @Override
    public boolean hasUnflushedStore(int member) {
        CheckedStore store = simulation.node(member).machine().store();
        return store != null && store.isUnflushed();
    }

    @Override
    public long snapshotSlot(int member) {
        return simulation.node(member).snapshotSlot();
    }

    @Override
    public boolean mayLoseData(int member) {
        return !swarm.drew(Fault.NEW_MEMBERS)
                && simulation.nodes().stream().allMatch(SimulatedNode::isConfirmed)
                && chaos.mayBeDamaged(simulation.node(member));
    }

    @Override
    public String toString() {
        return statuses().stream().map(NodeStatus::toString).collect(Collectors.joining("\n"));
    }
}
