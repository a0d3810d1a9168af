package dev.multipaxos.transport.netty;

import dev.multipaxos.PaxosException;
import dev.multipaxos.retry.Backoff;
import dev.multipaxos.wire.ClientMessage;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.ReadTerms;
import dev.multipaxos.wire.ReadTerms.Guarantee;
import io.netty.util.collection.LongObjectHashMap;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A client's pending queries. Queries have no side effects, so each attempt has its own id and needs no deduplication.
 *
 * Owned by one event loop.
 * @param <R> the result type
 */
final class QueryCalls<R> {

    /** The extra time allowed for the response to a watch query, which a member may hold for up to 5 s. */
    private static final long WATCH_NANOS = 6_000_000_000L;

    private static final int RETRY_FACTOR_MAX = 256;

    private final Route link;
    private final SubmitFrames frames;
    private final ArrayDeque<ClientCall<R>> waiting = new ArrayDeque<>();
    /** The queries in flight, by the id of the frame that carried them. */
    private final LongObjectHashMap<ClientCall<R>> away = new LongObjectHashMap<>();

    QueryCalls(Route link, SubmitFrames frames) {
        this.link = link;
        this.frames = frames;
    }

    boolean isEmpty() {
        return waiting.isEmpty() && away.isEmpty();
    }

    /** {@return whether any pending query must see the latest writes} */
    boolean wantLatest() {
        return Stream.concat(waiting.stream(), away.values().stream())
                .anyMatch(query -> query.terms != null && query.terms.guarantee() != Guarantee.LOCAL);
    }

    void add(ClientCall<R> query) {
        waiting.add(query);
    }

    /** Sends the waiting queries. */
    void send(long now) {
        while (!waiting.isEmpty()) {
            ClientCall<R> query = waiting.element();
            long frame = frames.id();
            if (!frames.send(known(Objects.requireNonNull(query.terms)), query.known, query.payload)) {
                return;
            }
            waiting.remove();
            query.left(frame, now);
            away.put(frame, query);
        }
    }

    /**
     * Falls back to a linearizable read if the member's version would ignore the terms. A linearizable read satisfies
     * every weaker guarantee.
     */
    private ReadTerms known(ReadTerms terms) {
        return link.knowsReads() || !terms.isOfLevelReads() ? terms : new ReadTerms(Guarantee.LINEARIZABLE);
    }

    /**
     * {@return whether any query has timed out} A query's timeout doubles with each attempt, so that a query that no
     * member can serve does not keep disrupting the others.
     */
    boolean isLeftAlone(long now, long retryNanos) {
        for (ClientCall<R> query : away.values()) {
            long patience = Backoff.delay(retryNanos, RETRY_FACTOR_MAX * retryNanos, query.tries() - 1);
            if (now - query.sentNanos() - (query.known == 0 ? 0 : WATCH_NANOS) > patience) {
                return true;
            }
        }
        return false;
    }

    /** {@return whether any query has spent half of its time on its first attempt} */
    boolean isHalfOver(long now) {
        return away.values().stream()
                .anyMatch(query -> query.tries() == 1 && now - query.sentNanos() > query.deadlineNanos - now);
    }

    /** {@return whether the query in a frame is in flight} */
    boolean isAway(long frame) {
        return away.containsKey(frame);
    }

    void onResult(ClientMessage.QueryResult result) {
        ClientCall<R> query = away.remove(result.id());
        if (query == null) {
            return;
        }
        switch (result.status()) {
            case OK -> {
                link.progress();
                query.succeed(result.payload(), result.slot());
            }
            case QUERY_FAILED ->
                query.fail(new PaxosException.QueryFailed(
                        PeerText.oneLine(result.payload().toUtf8())));
            case OVERLOADED ->
                query.fail(new PaxosException.Overloaded(
                        "the member is overloaded (Limits.pendingCalls, Limits.memoryBytes); try again" + " later"));
            case STOPPED -> {
                again(query);
                link.leave("it has stopped");
            }
            case UNKNOWN -> {
                again(query);
                if (query.known == 0) {
                    link.pause();
                } else { // The watched result has not changed for some seconds.
                    query.resetTries();
                    link.progress();
                }
            }
            case OUTSIDE_WINDOW, SESSION_EXPIRED, ALREADY_ACKNOWLEDGED, REFUSED -> {
                again(query);
                link.pause();
            }
        }
    }

    /** Requeues the query of a refused frame. */
    void onRefused(long frame) {
        ClientCall<R> query = away.remove(frame);
        if (query != null) {
            again(query);
        }
    }

    /** Requeues all queries in flight. */
    void onLost() {
        away.values().forEach(this::again);
        away.clear();
    }

    private void again(ClientCall<R> query) {
        query.refused();
        waiting.add(query);
    }

    /** Removes the calls for which the predicate returns true. The predicate must end those calls. */
    void removeIf(Predicate<ClientCall<R>> ends) {
        waiting.removeIf(ends);
        away.values().removeIf(ends);
    }
}
