package dev.multipaxos.transport.netty.client;

import dev.multipaxos.sender.CommandLink;
import dev.multipaxos.service.ConnectionPin;
import dev.multipaxos.transport.netty.client.connect.ConnectionActivity;
import org.jspecify.annotations.Nullable;

/**
 * A client's path to the member that serves some of its calls. The calls use this interface to send messages and to
 * report problems with that member. Owned by one event loop.
 */
public interface Route extends CommandLink {
    /** {@return the measurements of the connection on which responses are awaited; null without a connection} */
    @Nullable
    ConnectionActivity activity();

    /** {@return the anchor for pins on the current connection; null if the route does not support pins} */
    default ConnectionPin.@Nullable Anchor anchor() {
        return null;
    }

    @Override
    default long distanceNanos() {
        return ConnectionActivity.distanceNanos(activity());
    }

    @Override
    default long waitedNanos(long sinceNanos, long nowNanos) {
        return ConnectionActivity.waitedNanos(activity(), sinceNanos, nowNanos);
    }
}
