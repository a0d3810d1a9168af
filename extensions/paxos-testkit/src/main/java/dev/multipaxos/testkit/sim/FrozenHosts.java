package dev.multipaxos.testkit.sim;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.HostStatus;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.StopSafety;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.runtime.status.Verdict;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.HostEntry;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Presents hosts as a {@link FrozenCluster}. */
record FrozenHosts(SimulatedHosts<?> simulation, HostSwarm swarm) implements FrozenCluster {
    @Override
    public List<Integer> running() {
        return simulation.up().stream().map(host -> host.id).toList();
    }

    @Override
    public boolean isComplete() {
        return !running().isEmpty()
                && statuses().stream().allMatch(host -> running().containsAll(host.hosts()) && host.stopped() == 0);
    }

    @Override
    public boolean isMember(int process) {
        return simulation.catalog().host(process) != null;
    }

    @Override
    public boolean isSettled() {
        Catalog catalog = simulation.catalog();
        return catalog.moves() == 0
                && catalog.hosts().stream().noneMatch(HostEntry::retired)
                && statuses().stream()
                        .anyMatch(host -> host.catalog().membership().isSettled()
                                && host.catalog().membership().members().equals(hostsOf(catalog)));
    }

    private static List<Integer> hostsOf(Catalog catalog) {
        return catalog.hosts().stream().map(HostEntry::id).sorted().toList();
    }

    @Override
    public boolean formQuorums(Set<Integer> members) {
        Catalog catalog = simulation.catalog();
        return areMajority(members, hostsOf(catalog))
                && catalog.groups().stream()
                        .filter(group -> !group.ending())
                        .allMatch(group -> areMajority(members, group.hosts())
                                && (!group.isMoving()
                                        || areMajority(members, group.change().formerHosts())));
    }

    private boolean areMajority(Set<Integer> members, List<Integer> voters) {
        List<Integer> present = voters.stream().filter(members::contains).toList();
        return 2 * present.size() > voters.size() && !present.stream().allMatch(this::isWitness);
    }

    @Override
    public boolean isIntact(int member) {
        SimulatedHost host = simulation.host(member);
        return !host.disk.isDamaged() && host.runtime().status().stopped() == 0;
    }

    private List<HostStatus> statuses() {
        return simulation.up().stream().map(host -> host.runtime().status()).toList();
    }

    @Override
    public NodeHealth health(int member) {
        return simulation.host(member).runtime().status().health();
    }

    @Override
    public StopSafety stopSafety() {
        return StopSafety.ofHosts(statuses());
    }

    @Override
    public Verdict verdict() {
        return Verdict.ofHosts(statuses());
    }

    @Override
    public boolean isMeantToTolerateOne() {
        return simulation.activeHosts() >= HostSwarm.REPLICAS
                && simulation.catalog().groups().stream()
                        .allMatch(group -> group.wanted() >= HostSwarm.REPLICAS && !group.isMoving());
    }

    @Override
    public List<String> groupsOf(int member) {
        return simulation.host(member).runtime().groups().stream()
                .map(HostedGroup::status)
                // A replica that has moved away stops without a failure.
                .filter(group -> group.state() != GroupStatus.State.STOPPED || group.failure() != null)
                .map(GroupStatus::name)
                .sorted()
                .toList();
    }

    @Override
    public boolean isRemoved(String group) {
        GroupEntry entry = simulation.catalog().group(group);
        return entry == null || entry.ending();
    }

    @Override
    public boolean isWitness(int member) {
        return simulation.witnesses.contains(member);
    }

    @Override
    public CompletableFuture<?> propose(int member, String group, Duration deadline) {
        CompletableFuture<?> call = simulation.propose(member, group, deadline);
        simulation.host(member).wakeLoop();
        return call;
    }

    @Override
    public CompletableFuture<?> read(int member, String group, Duration deadline) {
        CompletableFuture<?> call = simulation.read(member, group, deadline);
        simulation.host(member).wakeLoop();
        return call;
    }

    @Override
    public void start(int member) {
        simulation.host(member).start();
    }

    @Override
    public boolean hangDisk(int member) {
        simulation.host(member).workers().hangDisk();
        return true;
    }

    @Override
    public void hangStateMachines(int member) {
        simulation.host(member).workers().hangApply();
    }

    @Override
    public void endHangs(int member) {
        simulation.host(member).workers().endHangs();
    }

    @Override
    public boolean hasStore(int member) {
        return hasStore(member, store -> true);
    }

    @Override
    public boolean hasUnflushedStore(int member) {
        return hasStore(member, SimulatedStore::isUnflushed);
    }

    private boolean hasStore(int member, Predicate<SimulatedStore> condition) {
        return simulation.host(member).runtime().groups().stream()
                .map(HostedGroup::running)
                .anyMatch(open ->
                        open != null && open.machine() instanceof SimulatedStore store && condition.test(store));
    }

    @Override
    public long snapshotSlot(int member) {
        return simulation
                .host(member)
                .runtime()
                .catalogNode()
                .assembly()
                .snapshots()
                .view()
                .slot();
    }

    @Override
    public boolean mayLoseData(int member) {
        return swarm.losesData() && member == swarm.lossyHost();
    }

    @Override
    public String toString() {
        return simulation.toString();
    }
}
