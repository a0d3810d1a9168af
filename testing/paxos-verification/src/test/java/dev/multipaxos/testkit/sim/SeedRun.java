package dev.multipaxos.testkit.sim;

import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Runs seeds with the copy of the simulation that was loaded by the same class loader as this class. The public methods
 * use only JDK types, so that code from another class loader can call them.
 */
public final class SeedRun implements LongFunction<@Nullable String> {

    private final long events;

    /**
     * Creates a runner that injects no bug itself.
     *
     * @param events the number of events in each run before the faults are healed
     */
    public SeedRun(long events) {
        this.events = events;
    }

    @Override
    public @Nullable String apply(long seed) {
        return found(new Simulation(seed, SimulationConfig.DEFAULT), events);
    }

    /**
     * {@return the description of the violation, or null if the run has no violation; the description omits the seed
     * and the event number}
     */
    static @Nullable String found(Simulation simulation, long events) {
        try {
            simulation.run(events);
            return null;
        } catch (Violation e) {
            return e.what();
        }
    }
}
