package dev.multipaxos;

/**
 * Implemented by a {@link StateMachine} that delegates to another, for example to measure or check it, so that {@link
 * PaxosNode#reader} can find the wrapped one. A wrapper must forward every {@link StateMachine} method that the
 * delegate may implement, including {@code query(Context, C)}, {@code topic}, {@code nextTimer}, {@code onTimer},
 * {@code sessionEnded} and {@code digest}.
 */
public interface StateMachineWrapper {

    /**
     * {@return the wrapped state machine, which may itself be a wrapper} This method is called on the apply thread for
     * every read. It is also called once at startup and, only to check the class, once on the thread that calls {@link
     * PaxosNode#reader}. It may return a different instance of the same class each time.
     */
    StateMachine<?, ?> wrapped();
}
