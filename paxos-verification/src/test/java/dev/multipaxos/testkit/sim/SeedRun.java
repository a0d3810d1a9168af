package dev.multipaxos.testkit.sim;

import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Runs seeds with the simulation of its own class loader. Its signature uses only JDK types, so that it can be called
 * from another class loader.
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

    /** {@return the description of the violation, without the seed and the event, or null if there is none} */
    static @Nullable String found(Simulation simulation, long events) {
        try {
            simulation.run(events);
            return null;
        } catch (Violation e) {
            return e.what();
        }
    }
}
