package dev.multipaxos;

/**
 * Implemented by a {@link StateMachine} that delegates to another state machine, for example to add measurements or
 * checks. This interface lets {@link PaxosNode#reader} find the wrapped state machine. A wrapper must forward every
 * {@link StateMachine} method that the delegate may implement, including {@code query(Context, C)}, {@code topic},
 * {@code nextTimer}, {@code onTimer}, {@code sessionEnded}, {@code comparable} and {@code digest}.
 * It must pass on the {@code Context} that it has received.
 *
 * <p>Timers and {@code sessionEnded} are enabled only if the innermost state machine implements one of them. A node
 * calls only the outermost one. A wrapper must therefore also implement and forward the delegate's other interfaces,
 * such as {@link DurableStateMachine} and {@link AdmittingStateMachine}, or the node or group does not start. Only
 * {@link OrderedStateMachine} takes effect on any layer.
 */
public interface StateMachineWrapper {

    /**
     * {@return the wrapped state machine, which may itself be a wrapper} This method is called on the apply thread for
     * every read. It is also called at startup. In addition, {@link PaxosNode#reader} calls it once on the caller's
     * thread, only to check the class of the result. The method is allowed to return a different instance of the same
     * class each time.
     */
    StateMachine<?, ?> wrapped();
}
