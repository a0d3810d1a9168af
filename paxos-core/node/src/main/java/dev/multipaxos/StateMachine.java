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
public interface StateMachine<C, R extends @Nullable Object> {

    /**
     * The position of a command in the log. A context is only valid during the call that receives it, so copy any
     * values that are needed later.
     */
    interface Context {
        /** {@return the slot being applied} Slots jump ahead after a restore from a backup. */
        long slot();

        /**
         * {@return the log time, which is the same on every member and never decreases} After a computer was suspended
         * or its clock was adjusted, log time may advance faster than real time for several minutes.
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
         * {@return the session of the client or member that sent the command, or 0 outside {@link StateMachine#apply}}
         * The value comes from the log, so it is the same on every member, in every replay, and in every release of
         * the application.
         */
        default long sessionId() {
            return session();
        }

        /**
         * {@return {@link #sessionId}, or 0 if the state machine has callbacks that the log has not enabled yet} The
         * callbacks are timers and {@link StateMachine#sessionEnded}.
         *
         * @deprecated A release that adds the first callback sees 0 when it replays earlier commands, and may compute
         *     another state. Call {@link #sessionId} instead. If an earlier release added its callbacks to a running
         *     cluster, switch with a new {@link #version}, as {@code docs/guide/timers.md} describes.
         */
        @Deprecated(since = "0.1")
        default long session() {
            return 0;
        }
    }

    /**
     * Applies a command. This method must not throw. An exception stops the group on this node. Because the state
     * machine is deterministic, every other node throws the same exception and also stops, until the code is fixed. If
     * a command cannot be carried out, return a result that reports the error.
     *
     * @param at the command's position in the log
     * @return the result for the caller that proposed the command; may be null if the result codec can encode null. If
     *     the result cannot be encoded, the command is still applied, but the caller does not receive the result
     */
    R apply(Context at, C command);

    /**
     * Executes a query from a client that is not a member. This method must not modify the state. Code that runs on a
     * member reads the state through {@link PaxosNode#reader} instead.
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
     * @param at the last slot that this node has applied, and the log time as of that slot
     * @param query the query, as for {@link #query(Object)}
     * @return the result, which is encoded with the result codec
     */
    default R query(Context at, C query) {
        return query(query);
    }

    /**
     * Returns a topic, which identifies the part of the state that a command changes or a query reads. The node uses
     * topics to re-evaluate a {@link Watch} only when the watch's result may have changed. A command affects a query if
     * the two have the same topic, or if either has no topic.
     *
     * @param commandOrQuery a command or a query
     * @return the topic, such as a key; or null (the default) if any part of the state may be involved
     */
    default @Nullable String topic(C commandOrQuery) {
        return null;
    }

    /**
     * Returns the time at which {@link #onTimer} should next be called. The node calls this method for every slot, so
     * the method must be fast, have no side effects, and depend only on the state. Store timer deadlines as part of the
     * state, and include them in snapshots.
     *
     * @return the earliest deadline in log time, or null (the default) if there is none
     */
    default @Nullable Instant nextTimer() {
        return null;
    }

    /**
     * Called when the log time has reached {@link #nextTimer}, even if no commands are being proposed. This method is
     * called at most once per slot, before the slot's commands, and in the same slot on every member. Handle all work
     * that is due at or before {@link Context#logTime}. If due work remains, the method is called again with the next
     * command, or after one second if no command arrives. Like {@link #apply}, this method must not throw.
     *
     * <p>Timers are enabled once two conditions hold: every member runs a library version that supports timers, and
     * every member runs the same application version as the leader.
     *
     * <p>A new cluster accepts no command until then. A running cluster to which a release adds timers keeps serving
     * without them, unless its log has enabled them before, for example for an {@link OrderedStateMachine}. A callback
     * that a release adds must therefore not change the state until {@link Context#version} has reached that release.
     *
     * @param at the position in the log
     */
    default void onTimer(Context at) {}

    /**
     * Called when a client session has ended. A session ends when it is closed by its client, times out, or is evicted.
     * No command of the session will be applied afterwards. This method is called at the same log position on every
     * member. Like {@link #apply}, it must not throw. Calls to this method are enabled at the same time as timers; see
     * {@link #onTimer}. A session that has ended before then is never reported.
     *
     * @param at the position in the log
     * @param session the session, as returned by {@link Context#sessionId}; it is possible that the state machine has
     *     seen no command from this session
     */
    default void sessionEnded(Context at, long session) {}

    /**
     * Returns the part of a response that must be the same on every member and in every replay. Override this method
     * only if responses contain something local that you cannot avoid, such as the time in the error text of another
     * library. Callers still get the whole response. A release that changes this method must raise {@link
     * PaxosNode.Builder#responseFormat}.
     *
     * @param response the result of {@link #apply}, which this method must not modify
     * @return the response itself (the default), or a value without the local parts that the result codec can encode.
     *     If this method throws, the responses of that slot are not compared
     */
    default R comparable(R response) {
        return response;
    }

    /**
     * Computes a digest of the state, which the members compare to detect divergence. This method is called
     * periodically, at the same log position on every member.
     *
     * <p>Equal states must have equal digests on all machines, and also after {@link #restore}. Therefore, do not use
     * an identity-based {@code hashCode}, such as that of an enum, an array, or a class that does not override the
     * method. Compute the digest from the data in memory, because an incrementally maintained checksum does not detect
     * memory corruption. Commands wait while this method runs. If the state is large, include only a part of it in each
     * digest, and select a different part on each call. {@code docs/guide/differing-copies.md} has an example.
     *
     * @param at the last applied slot and the log time as of that slot. Both are the same on every member, so they can
     *     be used to select the part to digest
     * @return the digest, or empty (the default). Without a digest, the members compare only the results of commands
     */
    default OptionalLong digest(Context at) {
        return OptionalLong.empty();
    }

    /**
     * Captures the state so that it can be written to disk later. This method must be fast. The returned snapshot may
     * contain a copy of the state, or may share immutable data with the state machine.
     *
     * @return the captured state
     */
    Snapshot snapshot();

    /**
     * Replaces the state with a snapshot, which may come from another member. This method should read to the end of the
     * stream. If it throws, the state machine is partially initialized, so the next start needs a new instance.
     *
     * @param in the output of {@link Snapshot#writeTo}
     * @throws IOException if {@code in} fails or is malformed. The node then stops. If the snapshot was unverified (it
     *     had never been restored successfully), the next startup does not use it
     */
    void restore(InputStream in) throws IOException;
}
