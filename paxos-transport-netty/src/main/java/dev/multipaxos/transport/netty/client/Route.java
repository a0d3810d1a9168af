package dev.multipaxos.transport.netty.client;

import dev.multipaxos.service.ConnectionPin;
import dev.multipaxos.transport.netty.client.connect.ConnectionActivity;
import dev.multipaxos.wire.client.ClientMessage;
import org.jspecify.annotations.Nullable;

/**
 * A client's path to the member that serves some of its calls. The calls use this interface to send messages and to
 * report problems with that member. Owned by one event loop.
 */
public interface Route {
    boolean isConnected();

    /** {@return whether the member supports leaderless reads and reads with bounded staleness} */
    default boolean knowsReads() {
        return true;
    }

    /** {@return the group's id if the group runs on hosts; 0 for a standalone cluster} */
    int hostedGroup();

    /** {@return the measurements of the connection on which responses are awaited; null without a connection} */
    @Nullable
    ConnectionActivity activity();

    /** {@return the anchor for pins on the current connection; null if the route does not support pins} */
    default ConnectionPin.@Nullable Anchor anchor() {
        return null;
    }

    /** Queues a copy of a message for the member. Returns false if there is no room or no connection. */
    boolean offer(ClientMessage message);

    /** Records a response, and thereby resets the count of consecutive failures. */
    void progress();

    /** Backs off briefly because the member is not ready. */
    void pause();

    /** Switches to another member. */
    void leave(String why);

    /** {@return a description of the last error} */
    String lastError();
}
