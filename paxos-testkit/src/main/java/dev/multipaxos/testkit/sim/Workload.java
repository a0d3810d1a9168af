package dev.multipaxos.testkit.sim;

import dev.multipaxos.Codec;
import dev.multipaxos.StateMachine;
import dev.multipaxos.testkit.history.Specification;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Defines the state machine that a simulated cluster replicates and the requests of its clients. All randomness must
 * come from the supplied generator, so that the same seed produces the same commands.
 *
 * <p>The simulation checks the state machine's contract and reports a breach as a {@link Violation}:
 *
 * <ul>
 *   <li>every node returns the same result for a command, in every incarnation;
 *   <li>a machine restored from a snapshot behaves like the captured one, even if the snapshot was written later;
 *   <li>{@link StateMachine#query} does not change the state;
 *   <li>no method throws;
 *   <li>the codecs decode their own output.
 * </ul>
 *
 * <p>All methods are called on the simulation's thread.
 *
 * @param <C> the type of commands and queries
 * @param <R> the result type
 */
public interface Workload<C, R extends @Nullable Object> {

    /** {@return a fresh state machine, used for each incarnation of each node and for restoring snapshots} */
    StateMachine<C, R> stateMachine();

    /**
     * Creates a state machine that may have its own store. If it is a {@link dev.multipaxos.DurableStateMachine}, the
     * node runs it as one. The simulation then kills the process and cuts the power, even in the middle of a slot or an
     * {@code install}. It occasionally deletes the whole store if {@code open} returns {@code LOST} for a new store. An
     * {@link AutoCloseable} machine is closed when its incarnation ends.
     *
     * @param place the owning node, and the directory for state that must survive a restart
     * @return the state machine; by default the result of {@link #stateMachine()}. If this method is overridden, the
     *     other is never called
     */
    default StateMachine<C, R> stateMachine(Place place) {
        return stateMachine();
    }

    /** {@return the codec for commands and queries} */
    Codec<C> commands();

    /** {@return the codec for results} */
    Codec<R> answers();

    /**
     * Generates a client's next command.
     *
     * @param random the source of all random choices
     * @return the command
     */
    C command(SplittableRandom random);

    /**
     * Generates a client's next query.
     *
     * @param random the source of all random choices
     * @return the query for {@link StateMachine#query}, or null (the default) if there is none
     */
    default @Nullable C query(SplittableRandom random) {
        return null;
    }

    /**
     * Returns the sequential specification: the results that a single copy would give to one client at a time. The
     * clients' complete history is checked against it. A query must leave its state unchanged.
     *
     * @return the specification, or null (the default) to skip this check
     */
    default @Nullable Specification<?, C, R> specification() {
        return null;
    }

    /**
     * Returns a specification like {@link #specification} for results that depend on log time or on the command's
     * session, such as a lock that expires. Timers need not be specified, because each step knows the time. The history
     * is checked in log order.
     *
     * @return the specification, or null (the default) if there is none
     */
    default @Nullable Specification<?, Timed<C>, R> timedSpecification() {
        return null;
    }

    /**
     * Returns whether equal states produce byte-identical snapshots. If so, the simulation compares the whole state in
     * addition to the results: between nodes, before and after a query, and between a state machine and one restored
     * from its snapshot. A map written in key order is canonical, while one written in hash order is not.
     *
     * <p>Snapshots are then taken very often, after every slot if they are small, so keep the simulated state to a few
     * kilobytes.
     *
     * @return whether snapshots are canonical; false by default, in which case only results are compared
     */
    default boolean snapshotsAreCanonical() {
        return false;
    }

    /** {@return the maximum size of an encoded command in bytes; 1,024 by default} */
    default int commandBytesMax() {
        return 1_024;
    }
}
