package dev.multipaxos.transport.netty.client;

import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the members to which a {@link GroupClient} sends its calls, and passes the members' responses back to that
 * client. Owned by one event loop.
 */
public interface Locator {

    Route leader();

    Route nearest();

    /** Returns whether calls can be sent to the {@link #leader} now. If not, the locator continues its search. */
    boolean findLeader(long now);

    /**
     * Returns whether reads can be sent to the {@link #nearest} replica now. If not, the locator continues its search.
     */
    boolean findNearest(long now);

    /** {@return whether the locator has asked where the leader is, and is waiting for the response} */
    default boolean isLocating() {
        return false;
    }

    /** {@return whether no call can be sent to the leader until an event, at which the locator wakes the group} */
    default boolean isWithoutLeader(long now) {
        return false;
    }

    /** {@return whether the locator needs {@link #onTime} even if no call is pending} */
    default boolean isBusy() {
        return false;
    }

    /** Takes a query that must use a {@link ParkedConnection}, and returns whether the query is of that kind. */
    default boolean divert(ClientCall<?> query) {
        return false;
    }

    /** Removes the diverted queries for which the predicate returns true. The predicate must end or move them. */
    default void removeDivertedIf(Predicate<ClientCall<?>> ends) {}

    /** Enforces the locator's own timeouts. */
    void onTime(long now);

    /**
     * Asks the presumed leader whether it leads, and returns whether the request was sent. The response goes to
     * {@link GroupClient#onProbed}.
     */
    boolean probeLeader();

    /** Gives up on a presumed leader that has not responded in time. */
    void onLeaderTimeout(long silentNanos);

    /** {@return the number of calls to {@link #onLeaderTimeout} since the last successful response} */
    int timeouts();

    /** {@return whether an idle session must be renewed} Otherwise the client abandons the session. */
    default boolean keepsSession() {
        return true;
    }

    /** Called after the client has abandoned its session. */
    default void onSessionAbandoned() {}

    /** {@return the pending membership calls; null if clients cannot manage the group's members} */
    default @Nullable MembersCalls membershipCalls() {
        return null;
    }
}
