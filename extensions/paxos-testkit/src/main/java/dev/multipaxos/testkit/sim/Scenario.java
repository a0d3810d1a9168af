package dev.multipaxos.testkit.sim;

import java.util.Set;
import java.util.SplittableRandom;

/** The random choices that control fault injection in a simulation run. Times are in microseconds. */
interface Scenario {

    /** {@return the enabled faults} */
    Set<Fault> faults();

    /**
     * {@return the faults that were chosen but are suppressed} They still consume random numbers, so that the run's
     * other random choices stay the same.
     */
    Set<Fault> without();

    /**
     * {@return the mean time between two fault injections} This applies only to faults that occur at a point in time,
     * such as a crash.
     */
    int chaosMicros();

    int segmentBytes();

    default boolean has(Fault fault) {
        return faults().contains(fault);
    }

    /** {@return whether a fault was chosen for this run, even if the configuration suppresses it} */
    default boolean drew(Fault fault) {
        return has(fault) || without().contains(fault);
    }

    /** {@return a random clock rate that stays within the clock drift that leader leases tolerate} */
    default double clockRate(SplittableRandom random) {
        return has(Fault.DRIFT) ? 0.7 + 0.6 * random.nextDouble() : 0.99 + 0.02 * random.nextDouble();
    }
}
