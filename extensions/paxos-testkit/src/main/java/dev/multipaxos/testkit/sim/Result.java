package dev.multipaxos.testkit.sim;

/**
 * The outcome of a run that found no violation.
 *
 * @param seed the seed of the run
 * @param events the number of events, including the events after the faults were healed
 * @param traceHash a hash of all events in order; equal seeds give equal hashes
 * @param choices the number of slots that at least one node executed
 * @param elections the number of times a node became leader
 * @param crashes the number of times a node went down, for any reason
 * @param simulatedMillis the duration on the simulated clock
 * @param coverage the faults that were injected and the situations that were reached
 */
public record Result(
        long seed,
        long events,
        long traceHash,
        long choices,
        long elections,
        long crashes,
        long simulatedMillis,
        Coverage coverage) {}
