package dev.multipaxos;

/**
 * A state machine whose commands are executed in the order in which each node or client proposed them, even if the
 * caller does not wait for results and the leader changes. A command that fails does not stop the later commands.
 *
 * <p>The guarantee begins when the group moves to feature level 10. A feature level is a number that identifies the
 * features of a library version. The group moves to that level as soon as the leader is connected to all members and
 * they all support the level. The move cannot be undone. The state machine may be wrapped in
 * {@link StateMachineWrapper}s. See {@code docs/guide/calling.md} for the limits.
 *
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public interface OrderedStateMachine<C, R> extends StateMachine<C, R> {}
