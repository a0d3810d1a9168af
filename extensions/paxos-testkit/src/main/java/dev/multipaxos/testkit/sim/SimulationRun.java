package dev.multipaxos.testkit.sim;

import org.jspecify.annotations.Nullable;

/** The part of a {@link Simulation} that differs between standalone nodes and hosts. */
interface SimulationRun {

    SimulatedCluster<?> cluster();

    /** {@return the random choices of the run} */
    String describe();

    /**
     * Injects faults for {@code maxEvents} events (milliseconds on hosts), then ends the faults and checks that the
     * cluster recovers.
     *
     * @param freeze the frozen phase, which checks the {@link Assurances}; null if the run has none
     */
    Result run(long maxEvents, @Nullable FreezePlan freeze);

    /** Releases the resources of the state machines. */
    void end();

    /** {@return the first violation, which may be the cause of the exception that ended the run} */
    Throwable reason(Throwable caught);

    Violation.Scene scene();
}
