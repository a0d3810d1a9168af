package dev.multipaxos.testkit.sim;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Counts how often each {@link Fault} was injected and how often each {@link Situation} was reached. Each fault and
 * each situation is a <i>coverage point</i>. Not thread-safe.
 */
// Ordinals are safe here: they only index arrays of counters, and are never stored.
@SuppressWarnings("EnumOrdinal")
public final class Coverage {

    private final long[] faults = new long[Fault.values().length];
    private final long[] situations = new long[Situation.values().length];
    private final long[] healthChecks = new long[HealthCheck.values().length];

    private boolean isOfHosts;

    /** Creates an instance in which all counts are zero. */
    public Coverage() {}

    /** Selects the coverage points of hosts instead of those of standalone nodes. */
    void countForHosts() {
        isOfHosts = true;
    }

    void hit(Fault fault) {
        faults[fault.ordinal()]++;
    }

    void hit(Situation situation) {
        situations[situation.ordinal()]++;
    }

    void hit(HealthCheck check) {
        healthChecks[check.ordinal()]++;
    }

    /** {@return the number of runs that have reached a check} */
    long count(HealthCheck check) {
        return healthChecks[check.ordinal()];
    }

    String describeHealthChecks() {
        return Arrays.stream(HealthCheck.values())
                .map(check -> check + " " + count(check))
                .collect(Collectors.joining(", "));
    }

    /**
     * Adds the counts of another run.
     *
     * @param other the coverage of the other run
     */
    public void add(Coverage other) {
        isOfHosts |= other.isOfHosts;
        for (int i = 0; i < faults.length; i++) {
            faults[i] += other.faults[i];
        }
        for (int i = 0; i < situations.length; i++) {
            situations[i] += other.situations[i];
        }
        for (int i = 0; i < healthChecks.length; i++) {
            healthChecks[i] += other.healthChecks[i];
        }
    }

    /**
     * Returns the count of a fault.
     *
     * @return the number of times it was injected
     */
    public long count(Fault fault) {
        return faults[fault.ordinal()];
    }

    /**
     * Returns the count of a situation.
     *
     * @return the number of times it was reached
     */
    public long count(Situation situation) {
        return situations[situation.ordinal()];
    }

    /** {@return the number of coverage points that the default configuration can reach} */
    public static int points() {
        return new Coverage().missing().size();
    }

    /**
     * {@return the names of the coverage points that were never reached, with faults listed before situations}
     * Standalone nodes and hosts have different coverage points.
     */
    public List<String> missing() {
        List<String> missing = new ArrayList<>();
        for (Fault fault : SimulationConfig.DEFAULT.faults()) {
            if (count(fault) == 0 && !(isOfHosts ? fault.needsNodes() : fault.needsHosts())) {
                missing.add(fault.name());
            }
        }
        for (Situation situation : Situation.values()) {
            if (count(situation) == 0 && situation.needsHosts() == isOfHosts) {
                missing.add(situation.name());
            }
        }
        return missing;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Coverage that
                && Arrays.equals(faults, that.faults)
                && Arrays.equals(situations, that.situations)
                && Arrays.equals(healthChecks, that.healthChecks);
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(faults) + Arrays.hashCode(situations);
    }

    @Override
    public String toString() {
        Coverage none = new Coverage();
        none.isOfHosts = isOfHosts;
        int points = none.missing().size();
        return points - missing().size() + " of " + points + " points hit";
    }
}
