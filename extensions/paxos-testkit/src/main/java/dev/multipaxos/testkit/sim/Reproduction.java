package dev.multipaxos.testkit.sim;

/**
 * The three inputs that fully determine a run.
 *
 * @param seed the source of all random choices
 * @param config the options from which the run makes its random choices
 * @param events the number of events during which faults are injected
 */
public record Reproduction(long seed, SimulationConfig config, long events) {

    /** {@return the command line that reproduces the run} */
    public String command() {
        return "bin/simulate --seed " + seed + " --events " + events
                + (config.equals(SimulationConfig.DEFAULT) ? "" : " --config " + config);
    }

    @Override
    public String toString() {
        return "seed=" + seed + " config=" + config + " events=" + events;
    }
}
