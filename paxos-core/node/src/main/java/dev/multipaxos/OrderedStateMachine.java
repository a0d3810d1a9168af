package dev.multipaxos;

import org.jspecify.annotations.Nullable;

/**
 * A state machine whose commands are executed in the order in which each node or client proposed them. The order holds
 * even if the caller does not wait for results, and even across a change of leader. A command that fails does not stop
 * the later commands.
 *
 * <p>If the leader never got the failed command, or had no room for it, the library resends the later commands, which
 * costs a round trip. A command that timed out is executed either before the later commands of the same session, or not
 * at all. This guarantee does not extend across sessions, and a {@link PaxosGroup} or a {@code HostClient} replaces an
 * idle session with a new one.
 *
 * <p>Ordering also enables {@link #onTimer} and {@link #sessionEnded}. If a later release of the application adds those
 * callbacks, each upgraded member starts calling them immediately. They must therefore not change the state until
 * {@link StateMachine.Context#version} shows that every member runs that release.
 *
 * <p>Each library version supports a feature level, which is a number that identifies its features. The group moves to
 * level 10 as soon as all members support it, and the move cannot be undone. Until then, a caller can have only one
 * pending command: a member queues its further commands, and those of a client are refused. The guarantee also holds if
 * the state machine is inside a {@link StateMachineWrapper}. See {@code docs/guide/calling.md} for the limits.
 *
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public interface OrderedStateMachine<C, R extends @Nullable Object> extends StateMachine<C, R> {}
