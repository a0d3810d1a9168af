package dev.multipaxos.runtime.base.loop;

/**
 * The work that one of a node's threads repeats by calling {@link #step}. Jobs also expose their steps as non-blocking
 * methods, for {@code SteppedNode}.
 */
public interface Job {

    /**
     * Waits for work and performs it.
     *
     * @return false if no more work will arrive
     * @throws Exception if the work fails, which stops the node
     */
    boolean step() throws Exception;

    /** Cleans up after the last step, regardless of why the job ended. */
    default void ended() {}

    /** {@return whether the job calls the application's code} */
    default boolean runsApplicationCode() {
        return false;
    }

    /**
     * {@return whether the code that the thread is running may still access the node's storage, or a state machine's
     * own store} Such access is dangerous once a restarted node has opened the store: if the old thread then committed
     * to the store, the same slots would be applied twice.
     *
     * @param thread the thread that runs this job
     */
    default boolean mayTouchStorage(Thread thread) {
        return true;
    }
}
