package dev.multipaxos.operator;

/** Observes {@link Operator#follow}. Any thread may call the methods, and the copy waits for them. */
public interface FollowListener {

    /**
     * Reports an event: a finished backup, a switch to another member, a gap, the start or the end of a stall.
     *
     * @param message the event, for people
     */
    void event(String message);

    /**
     * Reports the state of the copy: about once a second, and less often while a request waits for its timeout.
     *
     * @param status the state
     */
    default void status(FollowStatus status) {}
}
