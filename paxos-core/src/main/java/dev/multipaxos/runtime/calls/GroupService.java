package dev.multipaxos.runtime.calls;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.runtime.loop.StopReason;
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

    /**
     * A decoded request of the application or of a client.
     *
     * @param action the permission that an authorizer is asked for. The default permissions cover every service
     * @param isRead whether the member must be up to date first, as for a linearizable read
     * @param countsAsCall whether a client's request uses the budget of commands, and not that of watches
     * @param usesReserve whether the application's request may exceed a full budget
     * @param server serves the request until the given deadline. Any thread may call it, and its future completes on
     *     any thread of the member. The future fails only if the member stops
     */
    record Request(
            Action action,
            boolean isRead,
            boolean countsAsCall,
            boolean usesReserve,
            LongFunction<CompletableFuture<Bytes>> server) {}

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

    /** Handles chosen values that a member has sent. */
    default void onCatchUpReply(int from, Message.CatchUpReply reply) {}

    /** Called before the protocol learns that the snapshot of this slot was installed. */
    default void onInstalling(long slot) {}

    /** Handles corruption of the journal. */
    default void onJournalDamaged() {}

    /** Ends the pending requests, because the member is stopping. */
    void stop(StopReason stopReason);
}
