package dev.multipaxos.testkit.sim;

import dev.multipaxos.Codec;
import dev.multipaxos.StateMachine;
import dev.multipaxos.testkit.history.Specification;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Defines the state machine that a simulated cluster replicates, and the requests that the cluster's clients make. All
 * randomness must come from the supplied generator, so that the same seed produces the same commands.
 *
 * <p>The simulation checks the state machine's contract and reports a breach as a {@link Violation}:
 *
 * <ul>
 *   <li>every node returns the same result for a command, even when the node executes the command again after a
 *       restart;
 *   <li>a machine restored from a snapshot behaves like the machine from which the snapshot was captured, even if the
 *       snapshot was written some time after the capture;
 *   <li>{@link StateMachine#query} does not change the state;
 *   <li>no method throws;
 *   <li>the codecs decode their own output.
 * </ul>
 *
 * <p>Each comparison of results, also that with the specification, covers only their {@linkplain
 * StateMachine#comparable comparable part}.
 *
 * <p>If the state machine is a {@link dev.multipaxos.AdmittingStateMachine}, the simulated leaders call {@code admit}
 * for each attempt of a command, on nodes and on hosts. Any exception refuses the command, as in production, and the
 * specification never receives a refused command. A rewritten command must fit into {@link #commandBytesMax}.
 *
 * <p>All methods are called on the simulation's thread.
 *
 * @param <C> the type of commands and queries
 * @param <R> the result type
 */
public interface Workload<C, R extends @Nullable Object> {

    /**
     * Combines two releases of an application. All nodes start with the earlier release, and are restarted one at a
     * time with the later one while the faults and calls continue. Both releases generate commands, and each node
     * checks them with {@link Codec#decodeAtVersion} of its release. The simulation fails if a release cannot read a
     * command that may reach it, or if the releases return different results. Until the cluster version rises, each
     * release must also restore the snapshots of the other, even if no node sends one. Standalone nodes keep
     * their members. With {@linkplain SimulationConfig#withGroups groups}, the hosts are upgraded in the same way,
     * their disks are not corrupted, and this must be the only workload.
     *
     * <p>The rollout begins after the first command and takes 2,500 events on average, or on hosts as many
     * milliseconds. The cluster version then rises. The later release's queries begin after the last node is upgraded.
     * The simulation fails in these cases:
     *
     * <ul>
     *   <li>The earlier release cannot decode a command that the later release accepts at the earlier version. If the
     *       later release implements {@code admit}, the command must reach a member of the earlier release to cause a
     *       failure.
     *   <li>The later release cannot decode a command or a result of the earlier one.
     *   <li>One release cannot restore the other's snapshot before the cluster version has risen.
     *   <li>The releases return different results, although they have the same {@link #responseFormat}. The message
     *       includes the error with which a member would refuse to start in production.
     *   <li>The releases have different timers.
     *   <li>Both releases have canonical snapshots, and their states differ. The bytes may differ if the earlier
     *       release restores the same state from them. As in production, the digests of different releases are not
     *       compared.
     * </ul>
     *
     * <p>These checks do not wait for a fault. While a node of the earlier release executes the log, the simulation
     * also executes the log on a <i>standalone copy</i> of each release. After the first slot with a command, and then
     * at doubling intervals, it restores each copy from a snapshot of the other release. A durable state machine
     * receives the snapshot in {@code install}.
     *
     * <p>With any other workload, members start at version 0. The version rises only for the few seeds that pick {@code
     * Fault.UPGRADES}, after the first command, and commands are not checked against it.
     *
     * @param from the earlier release
     * @param fromVersion its {@linkplain dev.multipaxos.PaxosNode.Builder#version version}
     * @param to the later release, whose specification checks the calls of both
     * @param toVersion its version, at least {@code fromVersion}
     * @param <C> the type of commands and queries in the later release
     * @param <R> the result type in the later release
     * @return the workload to simulate
     */
    static <C, R extends @Nullable Object> Workload<C, R> rollingUpgrade(
            Workload<?, ?> from, int fromVersion, Workload<C, R> to, int toVersion) {
        return new TwoReleases<>(from, fromVersion, to, toVersion);
    }

    /**
     * {@return a fresh state machine; the simulation requests one each time a node starts, and also when it needs a
     * machine into which to restore a snapshot}
     */
    StateMachine<C, R> stateMachine();

    /**
     * Creates a state machine that may have its own store. If the result is a {@link
     * dev.multipaxos.DurableStateMachine}, the node treats it as durable. Simulated crashes and power losses can then
     * happen even in the middle of a slot or an {@code install}. If the machine's {@code open} method returns {@code
     * LOST} for a new store, the simulation also occasionally deletes the whole store. An {@link AutoCloseable} machine
     * is closed when its node stops or crashes.
     *
     * @param place the owning node, and the directory for state that must survive a restart
     * @return the state machine; by default the result of {@link #stateMachine()}. If you override this method, the
     *     simulation never calls {@link #stateMachine()}.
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
     * Returns the sequential specification: the results that a single, unreplicated state machine would give if it
     * served one call at a time. The clients' complete history is checked against the specification. A query must leave
     * the specification's state unchanged.
     *
     * @return the specification, or null (the default) to skip this check
     */
    default @Nullable Specification<?, C, R> specification() {
        return null;
    }

    /**
     * Returns a specification whose results may depend on log time or on the command's session. Use it instead of
     * {@link #specification} for an object such as a lock that expires. The specification need not model timers,
     * because each command arrives with its log time. The history is checked in log order.
     *
     * @return the specification, or null (the default) if there is none
     */
    default @Nullable Specification<?, Timed<C>, R> timedSpecification() {
        return null;
    }

    /**
     * Returns whether equal states produce byte-identical snapshots. If so, the simulation compares the whole state in
     * addition to the results. It compares the states of different nodes, and it compares the states before and after a
     * query. It also compares a machine that was restored from a snapshot with the original machine. For example, a
     * snapshot that writes a map in key order is canonical, but a snapshot that writes the map in hash order is not.
     *
     * <p>If snapshots are canonical, the simulation takes them very often. Small snapshots are taken after every slot.
     * Keep the simulated state to a few kilobytes for that reason.
     *
     * @return whether snapshots are canonical; false by default, in which case only results are compared
     */
    default boolean snapshotsAreCanonical() {
        return false;
    }

    /**
     * Returns the {@linkplain dev.multipaxos.PaxosNode.Builder#responseFormat format of the responses} that this
     * release sets on its builder. If the releases of a {@link #rollingUpgrade} have different formats, their results
     * are not compared with each other, and the specification checks only the results of the later one. Their states
     * and timers must still agree.
     *
     * @return the format, not negative; 0 by default
     */
    default int responseFormat() {
        return 0;
    }

    /** {@return the maximum size of an encoded command in bytes; 1,024 by default} */
    default int commandBytesMax() {
        return 1_024;
    }
}
