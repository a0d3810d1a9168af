package dev.multipaxos.sender;

import dev.multipaxos.wire.client.ClientMessage;

/** A remote client's connection to the member that serves some of its calls. Owned by the client's thread. */
public interface CommandLink {
    boolean isConnected();

    /** {@return the group's id if the group runs on hosts; 0 for a standalone cluster} */
    int hostedGroup();

    /** Queues a copy of a message for the member. Returns false if there is no room or no connection. */
    boolean offer(ClientMessage message);

    /** {@return the time that the distance adds to a call} */
    long distanceNanos();

    /** {@return for how long a wait that began at the given time counts against the member} */
    long waitedNanos(long sinceNanos, long nowNanos);

    /** Records a response, and thereby resets the count of consecutive failures. */
    void progress();

    /** Backs off briefly because the member is not ready. The link's owner sends again after the pause. */
    void pause();

    /** Switches to another member. */
    void leave(String why);

    /** {@return a description of the last error} */
    String lastError();
}
