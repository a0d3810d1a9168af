package dev.multipaxos.testkit.junit;

import dev.multipaxos.testkit.sim.Fault;
import dev.multipaxos.testkit.sim.Result;
import dev.multipaxos.testkit.sim.Simulation;
import dev.multipaxos.testkit.sim.SimulationConfig;
import dev.multipaxos.testkit.sim.Violation;
import dev.multipaxos.testkit.sim.Workload;
import java.io.PrintStream;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The simulated cluster for one seed. A {@link ClusterTest} method receives it as a parameter. By default, the seed
 * selects one to five nodes and a few of the available faults. A {@code @BeforeEach} method runs once for each seed,
 * and can receive the same instance.
 *
 * <p>Not thread-safe.
 */
public final class ClusterSimulation {

    private final long seed;
    private final long events;
    private final @Nullable PrintStream replay; // the output for a replay; null if this is not a replay
    private SimulationConfig config = SimulationConfig.DEFAULT;
    private boolean hasRun;

    ClusterSimulation(long seed, long events, @Nullable PrintStream replay) {
        this.seed = seed;
        this.events = events;
        this.replay = replay;
    }

    /** {@return the seed that determines the run} */
    public long seed() {
        return seed;
    }

    /**
     * Sets the range of cluster sizes.
     *
     * @param fewest the minimum number of nodes, at least 1
     * @param most the maximum number of nodes, at most 9
     * @throws IllegalArgumentException if the range is invalid
     */
    public ClusterSimulation nodes(int fewest, int most) {
        return reset(fewest, most, config.faults());
    }

    /**
     * Simulates hosts that run many groups, instead of one group of standalone nodes. See {@link
     * SimulationConfig#withGroups}.
     *
     * <p>Each group has its own clients and its own history, and a failure message ends with the name of the group.
     * Besides crashes, power losses, partitions and disk faults, a seed may move, resize or remove groups, and add or
     * retire hosts. {@link #nodes} sets the number of initial hosts.
     *
     * <p>A simulated host does not run the application's code that creates, moves or calls groups, nor its {@code
     * HostListener}. Wiped or copied disks and {@link Fault#UPGRADES} are not simulated on hosts. Each replica of a
     * stored type gets its own directory, so the simulation passes even if the factory omits the store number from its
     * file names.
     *
     * @param fewest the minimum number of groups, at least 1
     * @param most the maximum number of groups, at most 10,000
     * @throws IllegalArgumentException if the range is invalid
     */
    public ClusterSimulation groups(int fewest, int most) {
        config = config.withGroups(fewest, most);
        return this;
    }

    private ClusterSimulation reset(int fewest, int most, Collection<Fault> faults) {
        config = new SimulationConfig(fewest, most, faults).withGroups(config.groupsMin(), config.groupsMax());
        return this;
    }

    /**
     * Sets the available faults. Each run uses a few of them, or none, depending on its seed.
     *
     * @param faults the only faults that a run may use. If none are given, faults occur only in the checks at the end
     *     of the run.
     */
    public ClusterSimulation faults(Fault... faults) {
        return reset(config.sizeMin(), config.sizeMax(), Set.of(faults));
    }

    /**
     * Excludes faults.
     *
     * @param faults the faults to remove from those available
     */
    public ClusterSimulation without(Fault... faults) {
        Set<Fault> left = EnumSet.noneOf(Fault.class);
        left.addAll(config.faults());
        List.of(faults).forEach(left::remove);
        return reset(config.sizeMin(), config.sizeMax(), left);
    }

    /**
     * Replaces the whole configuration, for instance with a configuration that was copied from a failure message
     * ({@link SimulationConfig#parse}).
     *
     * @param config the options from which each run's settings are drawn
     */
    public ClusterSimulation config(SimulationConfig config) {
        this.config = config;
        return this;
    }

    /**
     * Runs the simulation.
     *
     * @param workload the replicated state machine and the clients' requests. If the workload is stateful, create a new
     *     workload for each run.
     * @return the result of the run
     * @throws Violation if an invariant was violated. Let the exception propagate, so that the report shows how to
     *     replay the run
     */
    public Result run(Workload<?, ?> workload) {
        return run(List.of(workload));
    }

    /**
     * Runs the simulation with several types of {@link #groups} on the same hosts.
     *
     * @param workloads one workload for each group type
     * @return the result of the run
     * @throws Violation if an invariant was violated, as for {@link #run(Workload)}
     */
    public Result run(List<? extends Workload<?, ?>> workloads) {
        hasRun = true;
        Simulation simulation = new Simulation(seed, config, workloads);
        if (replay == null) {
            return simulation.run(events);
        }
        replay.println("seed=" + seed + " selected " + simulation.describe());
        try {
            return simulation.traced().run(events);
        } catch (Violation e) {
            e.trace().forEach(replay::println);
            throw e;
        }
    }

    boolean hasRun() {
        return hasRun;
    }
}
