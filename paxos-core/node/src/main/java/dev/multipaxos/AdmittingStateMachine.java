package dev.multipaxos;

import org.jspecify.annotations.Nullable;

/**
 * A state machine that lets the leader refuse or rewrite each command before the command enters the log. If the state
 * machine is wrapped, the outermost {@link StateMachineWrapper} must implement this interface.
 *
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public interface AdmittingStateMachine<C, R extends @Nullable Object> extends StateMachine<C, R> {
    /**
     * The origin of a command.
     *
     * @param member the id of the node or host on which the command was proposed; 0 if a remote client sent it
     * @param client the name of the remote client, as passed to {@link dev.multipaxos.spi.Authorizer}; empty for a
     *     member and for a client that the transport has not identified
     */
    record Sender(int member, String client) {}

    /**
     * Decides what the leader writes to the log. This method need not be deterministic. It runs concurrently with
     * {@link #apply}, so it may read only thread-safe state, and that state may lag behind the log. Later commands wait
     * while it runs. It is called again if a command is resent, but at most one of its results is executed.
     *
     * <p>To refuse the command, throw {@link PaxosException.NotExecuted} with the reason. Any other exception also
     * refuses the command, and does not stop the member. The caller receives {@code NotExecuted}, or {@link
     * PaxosException.OutcomeUnknown} if an earlier copy of the command may be in the log.
     *
     * <p>The command is also refused if the returned command is too large or cannot be decoded. If the leader's term
     * ends before the returned command is in a slot, that command is discarded, even if the same member leads again.
     *
     * @param sender the origin of the command
     * @param command the proposed command
     * @return the command to log, which is {@code command} or a replacement
     */
    C admit(Sender sender, C command);
}
