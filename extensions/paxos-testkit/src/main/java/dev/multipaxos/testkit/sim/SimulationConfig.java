package dev.multipaxos.testkit.sim;

import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The options from which a simulation run makes its random choices, and the choices that are suppressed. A failure
 * message includes the configuration as text, and {@link #parse} reads that text.
 *
 * <p>There are two ways to exclude a fault. A fault that is missing from {@code faults} is never chosen. However, a
 * change to {@code faults} also changes all other random choices of the run, even with the same seed. A fault that is
 * listed in {@code without} is still chosen, but is then suppressed. Likewise, {@code skipped} suppresses individual
 * strikes (a strike is one injection of a fault). Suppression leaves all other random choices unchanged, so the
 * simulator uses it to shrink a failing run.
 *
 * @param sizeMin the minimum number of nodes
 * @param sizeMax the maximum number of nodes
 * @param faults the faults that may be chosen
 * @param forced the faults that are enabled whether or not they were chosen
 * @param without the faults that are suppressed even if they were chosen
 * @param skipped the strikes that are suppressed, identified by number. The first strike of a run has number 1.
 * @param commandsMax the maximum number of commands and reads that clients submit before healing
 * @param unboundedEvery how often disk corruption is unbounded. Normally corruption is <i>bounded</i>: the nodes with
 *     intact disks can still form every kind of quorum, and the cluster must make progress. Among the runs that corrupt
 *     disks, one in {@code unboundedEvery} is <i>unbounded</i>: any disk may be corrupted, and only safety is checked.
 *     The value 0 disables unbounded runs.
 * @param newcomers the maximum number of nodes that may join when the membership changes
 * @param groupsMin the minimum number of groups on hosts, or 0 for one group of standalone nodes
 * @param groupsMax the maximum number of groups on hosts, or 0 for one group of standalone nodes
 */
public record SimulationConfig(
        int sizeMin,
        int sizeMax,
        List<Fault> faults,
        Set<Fault> forced,
        Set<Fault> without,
        SortedSet<Integer> skipped,
        long commandsMax,
        int unboundedEvery,
        int newcomers,
        int groupsMin,
        int groupsMax) {

    /** One to five nodes, with all faults allowed. */
    public static final SimulationConfig DEFAULT = new SimulationConfig(1, 5, EnumSet.allOf(Fault.class));

    private static final int UNBOUNDED_EVERY = 8;
    private static final int NEWCOMERS = 4;

    /** The maximum number of nodes that may join. */
    static final int NEWCOMERS_MAX = 1_000;

    /** The maximum number of groups on hosts. */
    static final int GROUPS_MAX = 10_000;

    /** The maximum initial cluster size. */
    static final int SIZE_MAX = 9;

    /**
     * Validates the configuration.
     *
     * @throws IllegalArgumentException if a number is out of range
     */
    public SimulationConfig {
        if (sizeMin < 1 || sizeMax < sizeMin || sizeMax > SIZE_MAX) {
            throw new IllegalArgumentException("from " + sizeMin + " to " + sizeMax
                    + " nodes: the range must not be empty, and must lie between 1 and " + SIZE_MAX);
        }
        if (commandsMax < 0 || unboundedEvery < 0) {
            throw new IllegalArgumentException(commandsMax + " commands, unbounded every " + unboundedEvery
                    + " seeds: neither number may be negative");
        }
        if (newcomers < 0 || newcomers > NEWCOMERS_MAX) {
            throw new IllegalArgumentException(newcomers + " newcomers: must be from 0 to " + NEWCOMERS_MAX);
        }
        if ((groupsMin != 0 || groupsMax != 0) && (groupsMin < 1 || groupsMax < groupsMin || groupsMax > GROUPS_MAX)) {
            throw new IllegalArgumentException("from " + groupsMin + " to " + groupsMax
                    + " groups: the range must not be empty, and must lie between 1 and " + GROUPS_MAX);
        }
        faults = faults.stream().distinct().sorted().toList();
        forced = Set.copyOf(forced);
        without = Set.copyOf(without);
        skipped = Collections.unmodifiableSortedSet(new TreeSet<>(skipped));
    }

    /**
     * Creates a configuration that suppresses no faults. Among the runs that corrupt disks, one in eight may corrupt
     * any number of disks.
     *
     * @param sizeMin the minimum number of nodes
     * @param sizeMax the maximum number of nodes
     * @param faults the faults that may be chosen
     */
    public SimulationConfig(int sizeMin, int sizeMax, Collection<Fault> faults) {
        this(
                sizeMin,
                sizeMax,
                List.copyOf(faults),
                Set.of(),
                Set.of(),
                new TreeSet<>(),
                Long.MAX_VALUE,
                UNBOUNDED_EVERY,
                NEWCOMERS,
                0,
                0);
    }

    /**
     * Parses the output of {@link #toString}, such as {@code nodes=3..5,faults=LOSS+KILL} or {@code faults=-SLOW_DISK}.
     *
     * @param text {@code default}, or comma-separated settings
     * @return the configuration. A setting that the text omits takes its value from {@link #DEFAULT}.
     * @throws IllegalArgumentException if the text is invalid; the message states the error and the valid choices
     */
    public static SimulationConfig parse(String text) {
        return ConfigText.parse(text);
    }

    /**
     * Simulates groups on hosts instead of one group of standalone nodes. {@code sizeMin} and {@code sizeMax} then
     * bound the number of initial hosts, which is at least three if these bounds allow it. One run in four may have any
     * number of groups from {@code fewest} to {@code most}. The other runs have at most {@code fewest + 5} groups.
     *
     * @param fewest the minimum number of groups, at least 1
     * @param most the maximum number of groups, at most 10,000
     * @return a copy with this range; the range from 0 to 0 selects standalone nodes again
     * @throws IllegalArgumentException if the range is invalid
     */
    public SimulationConfig withGroups(int fewest, int most) {
        return new SimulationConfig(
                sizeMin,
                sizeMax,
                faults,
                forced,
                without,
                skipped,
                commandsMax,
                unboundedEvery,
                newcomers,
                fewest,
                most);
    }

    boolean hasHosts() {
        return groupsMax > 0;
    }

    /**
     * Throws an {@link IllegalArgumentException} if a forced fault does not exist for the selected kind of cluster
     * (standalone nodes or hosts).
     */
    void checkForced() {
        for (Fault fault : Fault.values()) {
            if (forced.contains(fault) && (hasHosts() ? fault.needsNodes() : fault.needsHosts())) {
                throw new IllegalArgumentException("force=" + fault + ": this fault "
                        + (hasHosts()
                                ? "is not simulated on hosts; remove the setting groups"
                                : "needs hosts; add a setting such as groups=1..6"));
            }
        }
    }

    SimulationConfig withSize(int min, int max) {
        return new SimulationConfig(
                min,
                max,
                faults,
                forced,
                without,
                skipped,
                commandsMax,
                unboundedEvery,
                newcomers,
                groupsMin,
                groupsMax);
    }

    SimulationConfig withFaults(Collection<Fault> drawable) {
        return new SimulationConfig(
                sizeMin,
                sizeMax,
                List.copyOf(drawable),
                forced,
                without,
                skipped,
                commandsMax,
                unboundedEvery,
                newcomers,
                groupsMin,
                groupsMax);
    }

    SimulationConfig withForced(Set<Fault> certain) {
        return new SimulationConfig(
                sizeMin,
                sizeMax,
                faults,
                certain,
                without,
                skipped,
                commandsMax,
                unboundedEvery,
                newcomers,
                groupsMin,
                groupsMax);
    }

    SimulationConfig withWithout(Set<Fault> left) {
        return new SimulationConfig(
                sizeMin,
                sizeMax,
                faults,
                forced,
                left,
                skipped,
                commandsMax,
                unboundedEvery,
                newcomers,
                groupsMin,
                groupsMax);
    }

    SimulationConfig withSkipped(SortedSet<Integer> strikes) {
        return new SimulationConfig(
                sizeMin,
                sizeMax,
                faults,
                forced,
                without,
                strikes,
                commandsMax,
                unboundedEvery,
                newcomers,
                groupsMin,
                groupsMax);
    }

    SimulationConfig withCommandsMax(long most) {
        return new SimulationConfig(
                sizeMin,
                sizeMax,
                faults,
                forced,
                without,
                skipped,
                most,
                unboundedEvery,
                newcomers,
                groupsMin,
                groupsMax);
    }

    SimulationConfig withUnboundedEvery(int seeds) {
        return new SimulationConfig(
                sizeMin,
                sizeMax,
                faults,
                forced,
                without,
                skipped,
                commandsMax,
                seeds,
                newcomers,
                groupsMin,
                groupsMax);
    }

    SimulationConfig withNewcomers(int nodes) {
        return new SimulationConfig(
                sizeMin,
                sizeMax,
                faults,
                forced,
                without,
                skipped,
                commandsMax,
                unboundedEvery,
                nodes,
                groupsMin,
                groupsMax);
    }

    /** {@return the readable form, which {@link #parse} reads} */
    @Override
    public String toString() {
        return ConfigText.write(this);
    }
}
