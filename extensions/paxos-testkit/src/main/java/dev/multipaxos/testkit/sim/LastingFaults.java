package dev.multipaxos.testkit.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The faults of the frozen phase. Crashed members stay down, cut links stay cut, and full disks stay full. */
final class LastingFaults {
    private final FrozenCluster cluster;
    private final SimulatedCluster<?> simulation;
    private final SplittableRandom random;
    private final Set<Integer> hungDisks = new TreeSet<>();
    private final Set<Integer> hungMachines = new TreeSet<>();
    private final List<String> struck = new ArrayList<>();

    LastingFaults(FrozenCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.simulation = cluster.simulation();
        this.random = random;
    }

    void begin(FreezePlan plan) {
        simulation.freeze();
        if (plan.keepsQuorum()) {
            restoreQuorum(random.split());
        }
        for (FreezePlan.Strike strike : plan.strikes()) {
            List<Integer> running = cluster.running();
            if (!running.isEmpty()) {
                int wanted = strike.member();
                int member = running.contains(wanted) ? wanted : running.get(wanted % running.size());
                if (plan.keepsQuorum() && !hasQuorumWithout(member)) {
                    continue;
                }
                simulation.observer().world(() -> "lasting strike: " + strike.kind() + ", node " + member);
                struck.add(strike.kind() + " at " + member);
                inject(strike.kind(), member, random.split());
            }
        }
    }

    /** Repairs machines until a quorum can serve. Half of the others are repaired too, so that some member is spare. */
    private void restoreQuorum(SplittableRandom choice) {
        List<SimulatedProcess> left = new ArrayList<>(simulation.nodes());
        while (!left.isEmpty()) {
            int member = left.remove(choice.nextInt(left.size())).id();
            if (choice.nextBoolean() || ableToServe().isEmpty()) {
                simulation.observer().world(() -> "repaired: node " + member);
                repairMachine(member);
                cluster.start(member);
            }
        }
    }

    /** {@return the running members whose own machines have no fault} */
    private List<Integer> healthy() {
        return cluster.running().stream()
                .filter(member -> !hungDisks.contains(member) && !hungMachines.contains(member))
                .filter(member -> !hasDiskFault(simulation.node(member)) && cluster.isIntact(member))
                .toList();
    }

    private static boolean hasDiskFault(SimulatedProcess process) {
        return process.disk().staysFull() || process.disk().areStoresMissing();
    }

    /** {@return the healthy members that belong to a connected quorum of healthy members} */
    Set<Integer> ableToServe() {
        return ConnectedQuorums.among(healthy(), cluster);
    }

    private boolean hasQuorumWithout(int member) {
        List<Integer> others = healthy().stream().filter(each -> each != member).toList();
        return !ConnectedQuorums.among(others, cluster).isEmpty();
    }

    private void inject(FreezePlan.Kind kind, int member, SplittableRandom choice) {
        SimulatedProcess process = simulation.node(member);
        SimulatedNetwork network = simulation.network();
        int other = 1 + choice.nextInt(simulation.nodes().size());
        switch (kind) {
            case CRASH -> simulation.crash(process, choice.nextBoolean());
            case ONE_WAY_CUT -> network.cut(member, other);
            case CANNOT_SEND -> simulation.nodes().forEach(each -> network.cut(member, each.id()));
            case CANNOT_RECEIVE -> simulation.nodes().forEach(each -> network.cut(each.id(), member));
            case CUT -> {
                network.cut(member, other);
                network.cut(other, member);
            }
            case FULL_DISK -> process.disk().keepFull();
            case HUNG_DISK -> {
                if (cluster.hangDisk(member)) {
                    hungDisks.add(member);
                }
            }
            case HUNG_STATE_MACHINE -> {
                if (!cluster.isWitness(member) && hungMachines.add(member)) {
                    cluster.hangStateMachines(member);
                }
            }
            case DELETED_FILE -> {
                Stream.concat(Stream.of(member), cluster.running().stream())
                        .filter(cluster::mayLoseData)
                        .findFirst()
                        .ifPresent(victim -> simulation.node(victim).disk().loseFile(choice));
            }
            case DELETED_STORE -> {
                if (cluster.hasStore(member)) {
                    process.disk().setStoresMissing(true);
                }
            }
        }
    }

    /** {@return whether nothing is wrong that the members could not repair by themselves} */
    boolean areNone() {
        return cluster.isComplete()
                && simulation.network().cuts().isEmpty()
                && hungDisks.isEmpty()
                && hungMachines.isEmpty()
                && simulation.nodes().stream().noneMatch(LastingFaults::hasDiskFault);
    }

    boolean hasHungDisk(int member) {
        return hungDisks.contains(member);
    }

    boolean hasHungStateMachine() {
        return !hungMachines.isEmpty();
    }

    /** Stops a member in an orderly way, or kills it if it hangs. */
    void stop(int member) {
        boolean hasHungDisk = hungDisks.remove(member);
        if (hungMachines.remove(member) || hasHungDisk) {
            simulation.crash(simulation.node(member), false);
        } else {
            simulation.node(member).stop();
        }
    }

    /** Restores the links of a member, and frees its disk. Deleted files do not return. */
    void repairMachine(int member) {
        simulation.network().rejoin(member);
        simulation.node(member).disk().heal();
    }

    /** Ends the faults that the healing does not know. The operator puts the files of the stores back. */
    void end() {
        simulation.thaw();
        for (SimulatedProcess process : simulation.nodes()) {
            process.disk().heal();
            process.disk().setStoresMissing(false);
        }
        cluster.running().forEach(cluster::endHangs);
    }

    @Override
    public String toString() {
        return "lasting strikes " + struck + ", cut links "
                + simulation.network().cuts();
    }
}
