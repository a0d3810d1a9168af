package dev.multipaxos.testkit.sim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A {@link Simulation} of many groups on hosts. */
final class HostSimulation implements SimulationRun {

    private static final int CLIENTS_MAX = 32;

    /**
     * The number of election timeouts within which a group must serve a remote client after the faults have ended. The
     * client tries random hosts.
     */
    private static final int CLIENT_ELECTIONS = 40;

    private final long seed;
    private final SimulationConfig config;
    private final List<? extends Workload<?, ?>> workloads;
    private final HostSwarm swarm;
    private final WorkloadHosts world;
    private final List<RemoteClient> clients = new ArrayList<>();
    private @Nullable HostLoad load; // null until the hosts are bootstrapped
    private @Nullable HostChaos<?> chaos; // null until the groups are created

    HostSimulation(long seed, SimulationConfig config, List<? extends Workload<?, ?>> workloads) {
        this.seed = seed;
        this.config = config;
        this.workloads = workloads;
        this.swarm = HostSwarm.draw(new SplittableRandom(~seed), config);
        this.world = new WorkloadHosts(seed, swarm.hostsMax() + 1); // One more host may replace a lost one.
        world.follow(swarm);
        if (workloads.getFirst() instanceof TwoReleases<?, ?> releases) {
            world.rollOut(releases, swarm.hosts());
        }
        world.network.reportsExits = Swarm.reportsExits(seed);
        world.segmentBytes = swarm.segmentBytes();
        world.retention = world.retention
                .withSnapshotEveryBytes(swarm.snapshotEveryBytes())
                .withKeepBytes(swarm.keepBytes());
    }

    @Override
    public SimulatedCluster<?> cluster() {
        return world;
    }

    @Override
    public String describe() {
        return swarm.toString();
    }

    @Override
    public Result run(long millis, @Nullable FreezePlan freeze) {
        List<String> names = world.define(workloads, swarm.groups());
        world.placed.select(Swarm.placesGroups(seed) ? names : List.of());
        world.bootstrap(swarm.hosts());
        HostLoad calls = new HostLoad(world, swarm, names, config.commandsMax());
        load = calls;
        calls.createAll();
        calls.plan();
        world.forEachGroup(group -> addClient(group, calls));
        chaos = new HostChaos<>(world, swarm, config, calls);
        chaos.deletesFiles = Swarm.deletesFiles(seed);
        chaos.plan();
        world.pass(Duration.ofMillis(millis));
        Assurances assurances = new Assurances(new FrozenHosts(world, swarm), seed);
        if (freeze != null) {
            cancelThrows();
            assurances.checkFrozen(freeze);
        }
        recover(freeze != null ? assurances : null);
        world.checkHistories(seed % NodeSimulation.BLIND_SEARCHES == 0 && swarm.groups() < HostSwarm.MANY_GROUPS);
        return world.result(seed, world.witness.choices());
    }

    /** Gives some groups a remote client. Such a group never becomes idle while faults are injected. */
    private void addClient(WorkloadGroup group, HostLoad calls) {
        if (!world.faultsStopped() && clients.size() < CLIENTS_MAX && world.random.nextInt(4) == 0) {
            RemoteClient client = new HostedGroupClient(world, group, calls);
            clients.add(client);
            client.plan();
        }
    }

    /** A state machine that threw at its next command would be a new fault. */
    private void cancelThrows() {
        world.up().stream()
                .flatMap(host -> host.runtime().groups().stream())
                .flatMap(group -> Stream.ofNullable(GroupMachine.of(group.running())))
                .forEach(machine -> machine.throwsNext = false);
    }

    private void recover(@Nullable Assurances frozen) {
        Rollout rollout = world.rollout();
        if (rollout != null && rollout.hasBegun()) {
            // A new group that uses events refuses commands until a deployment has ended (decision 91). The upgraded
            // hosts restart too, so that every host learns the release of each other one.
            rollout.finish();
            world.up().forEach(SimulatedHost::kill);
        }
        HostRecovery recovery = new HostRecovery(world);
        recovery.heal();
        if (rollout != null) {
            recovery.checkAllChoose(true); // The deployment ends only when the hosts have met again.
        }
        if (world.random.nextInt(3) == 0 && swarm.hosts() >= HostSwarm.REPLICAS) {
            recovery.checkMajoritiesChoose(world.host(swarm.lossyHost()));
            recovery.heal();
        }
        recovery.checkAllChoose(world.random.nextBoolean());
        world.await(
                "every remote client is served",
                world.elections(CLIENT_ELECTIONS),
                () -> clients.stream().allMatch(client -> client.isServed() || client.isObsolete()));
        clients.forEach(RemoteClient::disconnect);
        recovery.settle();
        recovery.checkAllQuiescent();
        recovery.checkAllServePromptly();
        if (frozen != null) {
            frozen.checkHealed();
        }
        recovery.checkJournalsAreShort();
        recovery.checkAllResume();
    }

    @Override
    public void end() {
        world.end();
    }

    @Override
    public Throwable reason(Throwable caught) {
        return world.firstViolation(caught);
    }

    @Override
    public Violation.Scene scene() {
        return new Violation.Scene(
                describe(),
                swarm.hosts(),
                swarm.groups(),
                swarm.faults(),
                chaos == null ? 0 : chaos.strikes(),
                load == null ? 0 : load.attemptedCalls(),
                world.observer().trace());
    }
}
