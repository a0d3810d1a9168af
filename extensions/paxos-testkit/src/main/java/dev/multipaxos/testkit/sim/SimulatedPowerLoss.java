package dev.multipaxos.testkit.sim;

/**
 * Simulates a power loss while a state machine with its own store is running. It is an {@link Error} so that neither
 * the application nor the library treats it as recoverable.
 */
final class SimulatedPowerLoss extends Error {
    private static final long serialVersionUID = 1;

    SimulatedPowerLoss() {
        super("the power fails");
    }
}
