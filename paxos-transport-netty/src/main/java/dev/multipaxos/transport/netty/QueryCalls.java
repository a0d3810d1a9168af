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
 * A client's open queries. They change nothing, so that each try has an id of its own, and any answer will do.
 *
 * <p>Owned by one event loop.
 *
 * @param <R> answers
 */
final class QueryCalls<R> {

    /** A member answers a query for what changes after so long at the latest, and 5 s of it are its own. */
    private static final long WATCH_NANOS = 6_000_000_000L;

    private static final int RETRY_FACTOR_MAX = 256;

    private final Route link;
    private final SubmitFrames frames;
    private final ArrayDeque<ClientCall<R>> waiting = new ArrayDeque<>();
    /** By the frame that carried them. */
    private final LongObjectHashMap<ClientCall<R>> away = new LongObjectHashMap<>();

    QueryCalls(Route link, SubmitFrames frames) {
        this.link = link;
        this.frames = frames;
    }

    boolean isEmpty() {
        return waiting.isEmpty() && away.isEmpty();
    }

    /** {@return whether one is open that must see what was written last} */
    boolean wantLatest() {
        return Stream.concat(waiting.stream(), away.values().stream())
                .anyMatch(query -> query.terms != null && query.terms.guarantee() != Guarantee.LOCAL);
    }

    void add(ClientCall<R> query) {
        waiting.add(query);
    }

    /** Sends all that wait. */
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

    /** What an earlier version passes over it must not be asked: a linearizable read sees all that the others do. */
    private ReadTerms known(ReadTerms terms) {
        return link.knowsReads() || !terms.isOfLevelReads() ? terms : new ReadTerms(Guarantee.LINEARIZABLE);
    }

    /**
     * {@return whether one has had no answer for too long} Each time it is given twice as long: one that nobody can
     * answer must not trouble the others again and again.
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

    /** {@return whether one has spent half of the time that it had on its first try} */
    boolean isHalfOver(long now) {
        return away.values().stream()
                .anyMatch(query -> query.tries() == 1 && now - query.sentNanos() > query.deadlineNanos - now);
    }

    /** {@return whether the answer to a frame is waited for} */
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
                        "the member takes no more calls (Limits.pendingCalls, Limits.memoryBytes); try again later"));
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

    /** A frame was refused. */
    void onRefused(long frame) {
        ClientCall<R> query = away.remove(frame);
        if (query != null) {
            again(query);
        }
    }

    /** All that are away are sent again. */
    void onLost() {
        away.values().forEach(this::again);
        away.clear();
    }

    private void again(ClientCall<R> query) {
        query.refused();
        waiting.add(query);
    }

    /** Forgets the calls that a test ends. */
    void removeIf(Predicate<ClientCall<R>> ends) {
        waiting.removeIf(ends);
        away.values().removeIf(ends);
    }
}
