package dev.multipaxos.transport.netty.client;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sender.ResponseWindow;
import dev.multipaxos.sender.SubmitFrames;
import dev.multipaxos.service.ConnectionPin;
import dev.multipaxos.transport.netty.client.connect.ConnectionActivity;
import dev.multipaxos.util.Backoff;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ReadTerms.Guarantee;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A client's pending queries. Queries have no side effects, so each attempt has its own id and needs no deduplication.
 * A query is resent until its deadline, unless a member still reports it as running, or names it as the cause of its
 * stop (decision 78).
 *
 * Owned by one event loop.
 */
public final class QueryCalls {

    /**
     * The extra time allowed for the response to a watch's query. A member holds such a query for up to 5 s while it
     * waits for the result to change.
     */
    private static final long WATCH_NANOS = 6_000_000_000L;

    private static final int RETRY_FACTOR_MAX = 256;

    private final Route link;
    private final SubmitFrames frames;
    private final Connector connector;
    private final ResponseWindow window;
    private final DetachedReads detached;
    private final ArrayDeque<ClientCall<?>> waiting =
            new ArrayDeque<>(1); // A client may have thousands of idle groups.
    /** The queries in flight, by the id of the frame that carried them. */
    private final LongObjectHashMap<ClientCall<?>> inFlight = new LongObjectHashMap<>(2);

    // The earliest frame whose query was served since the last check of the timeouts, and the time of the last result.
    private long servedFrame = Long.MAX_VALUE;
    private long servedNanos;

    QueryCalls(Route link, Connector connector, ResponseWindow window, DetachedReads detached) {
        this.detached = detached;
        this.window = window;
        this.link = link;
        this.frames = connector.frames();
        this.connector = connector;
    }

    public boolean isEmpty() {
        return waiting.isEmpty() && inFlight.isEmpty();
    }

    /** {@return whether any pending query must see the latest writes} */
    public boolean wantLatest() {
        return Stream.concat(waiting.stream(), inFlight.values().stream())
                .anyMatch(query -> query.terms(0).guarantee() != Guarantee.LOCAL);
    }

    /** {@return whether any pending query is not a watch, and should therefore get a prompt response} */
    public boolean hasPlainReads() {
        return waiting.stream().anyMatch(query -> !query.isWatch())
                || inFlight.values().stream().anyMatch(query -> !query.isWatch());
    }

    /** {@return whether all pending queries are watches that have been sent} */
    boolean isOnlyWatching() {
        return waiting.isEmpty() && !hasPlainReads();
    }

    /** {@return whether the client's flow control holds back the queries, and no query is waiting for a response} */
    public boolean isHeldBack() {
        return window.isHeldBack();
    }

    void add(ClientCall<?> query) {
        if (query.options.isPriority()) {
            waiting.addFirst(query);
        } else {
            waiting.add(query);
        }
    }

    /** Sends the waiting queries. */
    void send(long now) {
        ConnectionActivity connection = link.isConnected() ? link.activity() : null;
        while (connection != null && !waiting.isEmpty()) {
            ClientCall<?> query = waiting.element();
            if (query.watchedGroup() != 0 && query.watchedGroup() < link.hostedGroup()) {
                waiting.remove()
                        .fail(new PaxosException.NotHere(
                                "group \"" + query.group
                                        + "\" was removed, and another group now has its name: start a new watch",
                                List.of()));
                continue;
            }
            if (!query.isLongPoll() && !window.admit()) {
                return;
            }
            long frame = frames.id();
            if (!frames.send(link, query.terms(link.hostedGroup()), query.known, query.payload, query.isFeed())) {
                return;
            }
            waiting.remove();
            query.markSent(frame, now, window);
            inFlight.put(frame, query);
            query.connection = connection;
        }
    }

    /**
     * {@return whether any query has timed out} A query's timeout doubles with each attempt. A timeout disrupts the
     * other queries, because the client then resends them all, possibly to another member. With the doubling, a query
     * that no member can serve causes this disruption less and less often.
     */
    public boolean hasTimedOut(long now, long retryNanos) {
        restartQueuedTimeouts();
        for (ClientCall<?> query : inFlight.values()) {
            long waitedNanos = ConnectionActivity.waitedNanos(link.activity(), query.sentNanos(), now);
            if (waitedNanos - (query.known == 0 ? 0 : WATCH_NANOS) > timeoutNanos(query, retryNanos)) {
                return true;
            }
        }
        return false;
    }

    /** A member serves a caller's reads in order, so each result restarts the timeouts of the reads behind it. */
    private void restartQueuedTimeouts() {
        if (servedFrame != Long.MAX_VALUE) {
            for (LongObjectMap.PrimitiveEntry<ClientCall<?>> sent : inFlight.entries()) {
                if (sent.key() > servedFrame && sent.value().sentNanos() - servedNanos < 0) {
                    sent.value().restartTimeout(servedNanos);
                }
            }
            servedFrame = Long.MAX_VALUE;
        }
    }

    static long timeoutNanos(ClientCall<?> query, long retryNanos) {
        return Backoff.delay(retryNanos, RETRY_FACTOR_MAX * retryNanos, query.tries() - 1);
    }

    /** {@return whether any query in flight has been sent before} */
    boolean hasRetries() {
        return inFlight.values().stream().anyMatch(query -> query.tries() > 1);
    }

    /** {@return whether any query is halfway to its deadline and still on its first attempt} */
    public boolean isHalfOver(long now) {
        return inFlight.values().stream()
                .anyMatch(query -> query.tries() == 1 && now - query.sentNanos() > query.deadlineNanos - now);
    }

    /** {@return the query that is in flight in the given frame; null if there is none} */
    public @Nullable ClientCall<?> inFlight(long frame) {
        return inFlight.get(frame);
    }

    public void onResult(ClientMessage.QueryResult result) {
        ClientCall<?> query = inFlight.remove(result.id());
        if (query == null) {
            ClientCall<?> running = inFlight.get(result.query());
            if (running != null) {
                running.markRunning(connector.nanoTime(), link.anchor());
            }
            return;
        }
        if (!query.isLongPoll() && result.status() == ClientMessage.Status.OK) {
            servedFrame = Math.min(servedFrame, result.id());
            servedNanos = connector.nanoTime();
        }
        if (!query.endWith(result, link.hostedGroup())) {
            requeue(query);
        }
        switch (result.status()) {
            case OK -> {
                link.progress();
                ConnectionPin pin = query.options.pin();
                if (pin != null) {
                    pin.attach(link.anchor());
                }
            }
            case QUERY_FAILED, OVERLOADED -> {}
            case STOPPED -> link.leave("it has stopped");
            case UNKNOWN -> {
                if (query.known == 0) {
                    link.pause();
                } else { // The watched result has not changed for some seconds.
                    query.resetTries();
                    link.progress();
                }
            }
            case OUTSIDE_WINDOW, SESSION_EXPIRED, ALREADY_ACKNOWLEDGED, REFUSED -> link.pause();
        }
    }

    /** Requeues the query of a refused frame. */
    public void onRefused(long frame) {
        ClientCall<?> query = inFlight.remove(frame);
        if (query != null) {
            requeue(query);
        }
    }

    /** Requeues the queries in flight, except those that stay with their member. */
    public void onLost() {
        for (ClientCall<?> query : inFlight.values()) {
            if (!detached.offer(query)) {
                requeue(query);
            }
        }
        inFlight.clear();
    }

    private void requeue(ClientCall<?> query) {
        query.refused();
        waiting.add(query);
    }

    /** Removes the calls for which the predicate returns true. The predicate must end those calls. */
    public void removeIf(Predicate<ClientCall<?>> ends) {
        waiting.removeIf(ends);
        inFlight.values().removeIf(ends);
    }
}
