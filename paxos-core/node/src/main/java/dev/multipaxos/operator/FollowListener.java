package dev.multipaxos.operator;

/** Observes {@link Operator#follow}. The methods may be called on any thread, and copying pauses until they return. */
public interface FollowListener {

    /**
     * Reports an event, such as a finished backup, a switch to another member, a gap in the copied log, or the start or
     * end of a stall.
     *
     * @param message a human-readable description of the event
     */
    void event(String message);

    /**
     * Reports the state of the copy. This is called about once a second, but less often while the copy is waiting for a
     * request that gets no response.
     *
     * @param status the current state
     */
    default void status(FollowStatus status) {}
}
