package dev.multipaxos.runtime.calls;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.spi.Authorizer.Action;
import dev.multipaxos.wire.ServiceId;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/**
 * Serves requests of a group outside the path of commands ({@code docs/decisions/0106}). The assembly registers each
 * service with {@link GroupServices}. A service sends its own requests to the leader through {@link LeaderCalls}. The
 * methods run on the event loop, except for {@link #decode}.
 */
public interface GroupService {

    /** What a request counts against while it is pending. */
    enum Budget {
        /** The budget of commands and reads. */
        CALLS,
        /** The same, but even the application's request may use the reserve. */
        RESERVE,
        /** A client's request has a budget that neither calls nor long waits can fill. */
        SEPARATE,
        /** A client's request counts as a watch. The application's is limited by its {@code LongWaits}. */
        LONG_WAITS
    }

    /**
     * A decoded request of the application or of a client.
     *
     * @param action the permission that an authorizer is asked for. The default permissions cover every service
     * @param isRead whether the member must be up to date first, as for a linearizable read
     * @param budget what the request counts against
     * @param server serves the request until the given deadline. Any thread may call it, and its future completes on
     *     any thread of the member. The future fails only if the member stops
     */
    record Request(Action action, boolean isRead, Budget budget, LongFunction<CompletableFuture<Bytes>> server) {}

    ServiceId id();

    /** Decodes a request. Any thread may call this. */
    default Request decode(Bytes request) throws WireException {
        throw new WireException("the " + id().name() + " takes no such request", null);
    }

    /** Handles another member's request. */
    default void onRequest(int from, ControlMessage.ServiceRequest request) {}

    /** Handles another member's response. */
    default void onResponse(int from, ControlMessage.ServiceResponse response) {}

    /** Handles a new leader or term; {@code leader} is 0 if none is known. */
    default void onLeaderChanged(int leader) {}

    /** Handles the start or the end of the connection to a member. */
    default void onConnection(int member, boolean isConnected) {}

    /** Called before the protocol learns that the snapshot of this slot was installed. */
    default void onInstalling(long slot) {}

    /** Handles corruption of the journal. */
    default void onJournalDamaged() {}

    /** Ends the pending requests, because the member is stopping. */
    void stop(StopReason stopReason);
}
