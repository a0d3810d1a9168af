package dev.multipaxos.testkit.sim;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a whole cluster in one thread. The nodes use the library's real protocol, codecs and file storage, and its real
 * driver, which holds back messages until their journal records are durable. Their disks, network and clocks are
 * simulated. The seed determines all random choices, so the same seed repeats the same run, event by event.
 *
 * <p>A run first injects faults and checks the safety invariants after every event. Then the run <i>heals</i> the
 * cluster: it stops injecting faults and brings at least a quorum of nodes back into service. The healed cluster must
 * make progress. It must elect one stable leader, choose (commit) a new command, and converge to the same state on all
 * running nodes.
 *
 * <p>By default the cluster is one group of standalone nodes. With {@link SimulationConfig#withGroups}, it consists of
 * hosts that run many groups. Each group then has its own clients and history, and is checked separately.
 *
 * <p>Not thread-safe. An instance runs only once.
 */
public final class Simulation {

    private static final int STEPS_KEPT = 1_000;

    private final long seed;
    private final SimulationConfig config;
    private final SimulationRun run;
    private @Nullable FreezePlan freeze;

    /**
     * Creates a simulation with a random cluster and random faults. Some seeds above 1,000,000 also check the members'
     * health while the lasting faults are still in place.
     *
     * @param seed the source of all random choices
     * @param config the options from which the run makes its random choices
     */
    public Simulation(long seed, SimulationConfig config) {
        this(seed, config, builtInWorkloads(seed, config));
        freeze = freezes() ? FreezePlan.draw(seed, config) : null;
    }

    /**
     * Creates a simulation of the caller's workload, with a random cluster and random faults.
     *
     * @param seed the source of all random choices
     * @param config the options from which the run makes its random choices
     * @param workload the state machine to replicate and its commands
     */
    public Simulation(long seed, SimulationConfig config, Workload<?, ?> workload) {
        this(seed, config, List.of(workload));
    }

    /**
     * Creates a simulation of hosts that run several types of groups.
     *
     * @param seed the source of all random choices
     * @param config the options from which the run makes its random choices
     * @param workloads one workload for each group type. The groups are divided evenly among the workloads.
     * @throws IllegalArgumentException if there is no workload, or if there are several and the configuration has no
     *     {@link SimulationConfig#withGroups groups}
     */
    public Simulation(long seed, SimulationConfig config, List<? extends Workload<?, ?>> workloads) {
        this(seed, config, workloads, FaultHook.NONE);
    }

    Simulation(long seed, SimulationConfig config, FaultHook faultHook) {
        this(seed, config, List.of(new Registers()), faultHook);
    }

    private Simulation(
            long seed, SimulationConfig config, List<? extends Workload<?, ?>> workloads, FaultHook faultHook) {
        if (workloads.isEmpty() || (workloads.size() > 1 && !config.hasHosts())) {
            throw new IllegalArgumentException(workloads.size()
                    + " workloads: a simulation needs one workload, or several if the configuration has groups");
        }
        config.checkForced();
        this.seed = seed;
        this.config = config;
        boolean isUpgrade = workloads.stream().anyMatch(TwoReleases.class::isInstance);
        if (isUpgrade && workloads.size() > 1) {
            throw new IllegalArgumentException(
                    "a rolling upgrade must be the only workload: test each type separately");
        }
        SimulationConfig allowed = isUpgrade ? TwoReleases.restrict(config) : config;
        this.run = config.hasHosts()
                ? new HostSimulation(seed, allowed, List.copyOf(workloads))
                : new NodeSimulation(seed, allowed, workloads.get(0), faultHook);
    }

    private static List<Workload<?, ?>> builtInWorkloads(long seed, SimulationConfig config) {
        if (config.hasHosts()) {
            return Counters.mixedWithRegisters();
        }
        return List.of(Swarm.hasStore(seed) ? Counters.stored() : new Registers());
    }

    /** {@return whether the seed selects a frozen phase for the built-in workloads} */
    boolean freezes() {
        return run instanceof NodeSimulation nodes ? nodes.freezes() : Swarm.freezesHosts(seed);
    }

    /** Replaces the frozen phase, or removes it. Every workload must have queries. */
    Simulation freezing(@Nullable FreezePlan plan) {
        freeze = plan;
        return this;
    }

    /** Keeps the last steps for {@link Violation#trace}. Tracing slows the run down but does not change its events. */
    public Simulation traced() {
        return traced(step -> {});
    }

    /** Keeps the last steps and passes every step to a listener. */
    Simulation traced(Consumer<Step> listener) {
        cluster().observer().keep(STEPS_KEPT, listener);
        return this;
    }

    /** {@return a human-readable description of the cluster and the faults that were chosen for this run} */
    public String describe() {
        return run.describe();
    }

    /**
     * Runs the simulation.
     *
     * @param maxEvents the number of events during which faults are injected. The events of the healing phase do not
     *     count toward this number. For hosts, this argument is instead the duration of the faults in simulated
     *     milliseconds, because the number of events grows with the number of groups.
     * @return the outcome
     * @throws Violation if a safety invariant was violated, or the healed cluster made no progress
     */
    public Result run(long maxEvents) {
        try {
            return run.run(maxEvents, freeze);
        } catch (AssertionError | RuntimeException e) {
            Throwable thrown = run.reason(e);
            String what = thrown instanceof AssertionError ? String.valueOf(thrown.getMessage()) : thrown.toString();
            throw new Violation(
                    new Reproduction(seed, config, maxEvents), cluster().progress(), what, run.scene(), thrown);
        } finally {
            run.end();
        }
    }

    SimulatedCluster<?> cluster() {
        return run.cluster();
    }
}
