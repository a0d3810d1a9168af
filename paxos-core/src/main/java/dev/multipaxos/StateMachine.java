package dev.multipaxos;

import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The deterministic state machine that every member runs. The same commands in the same order must produce the same
 * state and the same results on every member. An implementation must therefore use no clock other than {@link
 * Context#logTime}, no randomness, and no input other than the commands.
 *
 * <p>All methods run on the node's apply thread, one call at a time.
 *
 * @param <C> the type of commands and client queries
 * @param <R> the type of their results
 */
public interface StateMachine<C, R> {

    /**
     * The position of a command in the log. A context is only valid during the call that receives it, so copy any
     * values that are needed later.
     */
    interface Context {
        /** {@return the slot being applied} */
        long slot();

        /**
         * {@return the log time, which is the same on every member and never decreases} It may run fast for minutes
         * after a machine was suspended or a clock was set.
         */
        Instant logTime();

        /**
         * {@return the application version that all members run, as set with {@code PaxosNode.Builder.version}} It is
         * the same on every member for a given slot, and never decreases.
         */
        default int version() {
            return 0;
        }

        /**
         * {@return the session of the client or member that sent the command, or 0 for queries and timers} A state
         * machine that uses {@link StateMachine#sessionEnded} or timers gets 0 until those features are enabled, so it
         * is notified of the end of every session that it has seen.
         */
        default long session() {
            return 0;
        }
    }

    /**
     * Applies a command. This method must not throw. An exception stops the group on this node and, because it is
     * deterministic, on every other node until the code is fixed. If a command cannot be carried out, return a result
     * that reports the error.
     *
     * @param at the command's position in the log
     * @param command the command
     * @return the result for the caller that proposed the command; may be null if the result codec can encode null. If
     *     the result cannot be encoded, the command is still applied and the only consequence is that the caller does
     *     not receive the result
     */
    R apply(Context at, C command);

    /**
     * Executes a query from a client that is not a member. This method must not modify the state. Members use {@link
     * PaxosNode#reader} instead.
     *
     * @param query the query, which is encoded with the command codec
     * @return the result, which is encoded with the result codec
     * @throws UnsupportedOperationException if queries are not supported, which is the default
     */
    default R query(C query) {
        throw new UnsupportedOperationException(
                getClass().getName() + " does not support client queries: it does not implement query");
    }

    /**
     * Executes a query with access to the log position. The node calls this overload, which by default delegates to
     * {@link #query(Object)}.
     *
     * @param at the last slot applied on this node, and the log time after it
     * @param query the query, as for {@link #query(Object)}
     * @return the result, which is encoded with the result codec
     */
    default R query(Context at, C query) {
        return query(query);
    }

    /**
     * Returns the part of the state that a command changes or a query reads, so that a {@link Watch} is only
     * re-evaluated when its result may have changed. A command affects the queries that have an equal topic or no
     * topic.
     *
     * @param commandOrQuery a command or a query
     * @return the topic, such as a key; or null (the default) if any part of the state may be involved
     */
    default @Nullable String topic(C commandOrQuery) {
        return null;
    }

    /**
     * Returns the time at which {@link #onTimer} should next be called. The node calls this method around every slot,
     * so it must be fast, have no side effects, and depend only on the state. Keep deadlines in the state and in
     * snapshots.
     *
     * @return the earliest deadline in log time, or null (the default) if there is none
     */
    default @Nullable Instant nextTimer() {
        return null;
    }

    /**
     * Called when the log time has reached {@link #nextTimer}, even if no commands are being proposed. It is called at
     * most once per slot, before the slot's commands, and in the same slot on every member. Handle everything that is
     * due by {@link Context#logTime}; any remaining work waits for the next command or for one second. Like {@link
     * #apply}, this method must not throw.
     *
     * <p>Timers are enabled once every member runs a library version that supports them and the same application
     * version as the leader.
     *
     * @param at the position in the log
     */
    default void onTimer(Context at) {}

    /**
     * Called when a session has ended because its client closed it, it timed out, or it was evicted. No command of the
     * session will be applied afterwards. This method is called at the same log position on every member. Like {@link
     * #apply}, it must not throw. It is enabled together with timers.
     *
     * @param at the position in the log
     * @param session the session, as returned by {@link Context#session}; it may never have sent a command
     */
    default void sessionEnded(Context at, long session) {}

    /**
     * Computes a digest of the state, which the members compare to detect divergence. It is called periodically, at the
     * same log position on every member.
     *
     * <p>Equal states must have equal digests on all machines and after {@link #restore}, so do not use the {@code
     * hashCode} of an enum, an array or an object that does not override it. Compute the digest from the data in
     * memory, because an incrementally maintained checksum does not detect memory corruption. Commands wait while this
     * method runs, so digest a different part of a large state on each call. {@code docs/guide/differing-copies.md} has
     * an example.
     *
     * @param at the last applied slot and the log time after it. Both are the same on every member, so they can be used
     *     to select the part to digest
     * @return the digest, or empty (the default), in which case only results are compared
     */
    default OptionalLong digest(Context at) {
        return OptionalLong.empty();
    }

    /**
     * Captures the state, which is written later. This method must be fast; it may copy the state or share immutable
     * parts of it.
     *
     * @return the captured state
     */
    Snapshot snapshot();

    /**
     * Replaces the state with a snapshot, which may come from another member.
     *
     * @param in the output of {@link Snapshot#writeTo}
     * @throws IOException if {@code in} fails or is malformed; the node then stops, and its next startup does not use
     *     an unverified snapshot
     */
    void restore(InputStream in) throws IOException;
}
