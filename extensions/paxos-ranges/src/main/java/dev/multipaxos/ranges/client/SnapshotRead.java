package dev.multipaxos.ranges.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.RangesException;
import dev.multipaxos.ranges.proto.RangesProto.Advance;
import dev.multipaxos.ranges.proto.RangesProto.Read;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.wire.Span;
import dev.multipaxos.util.Completions;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A view that reads all ranges at one timestamp. The view's first read chooses the timestamp. After that read has
 * completed, further reads may run concurrently.
 */
public final class SnapshotRead implements Source {

    /**
     * The maximum age of a view's timestamp when the view starts. Old versions are retained for only one minute, so an
     * older view would have too little time left to read.
     */
    private static final long AGE_MICROS_MAX = 30_000_000;

    private final RangeClient client;
    private final long ageMicros; // 0 for a view that must be current

    // Until the timestamp is fixed, "at" is the preferred timestamp and "floor" is the lowest acceptable timestamp.
    private boolean isFixed;
    private long at;
    private long floor;

    private long newest;

    SnapshotRead(RangeClient client, long ageMicros) {
        this.client = client;
        this.ageMicros = Math.min(ageMicros, AGE_MICROS_MAX);
    }

    /** {@return a view at a timestamp that this client has already received from a range} */
    static SnapshotRead at(RangeClient client, long timestamp) {
        SnapshotRead view = new SnapshotRead(client, 0);
        view.isFixed = true;
        view.at = timestamp;
        view.floor = timestamp;
        return view;
    }

    /** {@return the view's timestamp; 0 before the first read} */
    public long timestamp() {
        return isFixed ? at : 0;
    }

    @Override
    public CompletableFuture<List<Optional<ByteString>>> getAll(List<ByteString> keys, @Nullable Cache cache) {
        if (isFixed || keys.size() <= 1) {
            return Futures.inWindows(keys, key -> read(Span.of(key), 1).thenApply(Page::value));
        }
        return read(Span.of(keys.get(0)), 1).thenCompose(first -> getAll(keys, cache));
    }

    @Override
    public CompletableFuture<Page> read(Span keys, int limit) {
        Groups.Reach reach = ageMicros == 0 ? Groups.Reach.LEADER : Groups.Reach.NEAREST;
        RetryBackoff retryBackoff = client.caller.retryBackoff();
        return isFixed
                ? read(keys, limit, reach, retryBackoff)
                : client.routes
                        .find(keys.start())
                        .thenCompose(found -> client.caller.time.refreshForView(client.caller.seen()))
                        .thenCompose(refreshed -> client.caller.time.now())
                        .thenCompose(now -> {
                            long seen = client.caller.seen();
                            at = Math.max(now.getLatest(), seen) - ageMicros;
                            floor = now.getBounded() ? at : seen - ageMicros;
                            return read(keys, limit, reach, retryBackoff);
                        });
    }

    private CompletableFuture<Page> read(Span keys, int limit, Groups.Reach reach, RetryBackoff retryBackoff) {
        return client.routes.find(keys.start()).thenCompose(place -> {
            Span requested = keys.below(place.keys().end());
            Read.Builder read = Read.newBuilder()
                    .setKeys(requested.toKeys())
                    .setLimit(limit)
                    .setAt(Math.max(at, 1))
                    .setOrLater(!isFixed);
            return client.caller
                    .read(place.range(), reach, Request.newBuilder().setRead(read))
                    .thenCompose(response -> response.getStatus() == Status.OK
                            ? completedFuture(take(Page.of(requested, response)))
                            : handleRejection(place.range(), response, retryBackoff)
                                    .thenCompose(past -> read(keys, limit, Groups.Reach.LINEARIZABLE, retryBackoff)));
        });
    }

    private synchronized Page take(Page page) {
        isFixed = true;
        at = page.timestamp();
        floor = at;
        newest = Math.max(newest, page.newest());
        return page;
    }

    private CompletableFuture<Void> handleRejection(int range, Response response, RetryBackoff retryBackoff) {
        return switch (response.getStatus()) {
            case BEHIND ->
                advanceClock(range, retryBackoff).thenCompose(heard -> onClockAdvanced(range, heard, retryBackoff));
            case FORGOTTEN ->
                failedFuture(new RangesException.TooOld("the view reads at " + Time.show(at) + ", but range " + range
                        + " is at " + Time.show(response.getClock())
                        + ". A range keeps overwritten versions for 60 s, and at most 32 MiB of them: read"
                        + " less in one view, and continue in a new view"));
            default -> client.prepareRetry(range, response, retryBackoff);
        };
    }

    /** Proposes a command that advances the range's clock. If that is refused, asks the range's server to do so. */
    private CompletableFuture<Response> advanceClock(int range, RetryBackoff retryBackoff) {
        return client.advanceClock(range)
                .exceptionallyCompose(failure -> Completions.unwrap(failure) instanceof PaxosException.NotExecuted
                        ? awaitAdvance(range, Long.MAX_VALUE, retryBackoff)
                        : failedFuture(failure));
    }

    /**
     * Polls until the server has advanced the range's clock, or the clock is high enough anyway. Only a command that
     * follows the first response counts, because an earlier one could make the view stale.
     *
     * @param above the clock in the first response; the maximum until then
     */
    private CompletableFuture<Response> awaitAdvance(int range, long above, RetryBackoff retryBackoff) {
        Advance.Builder advance = Advance.newBuilder().setAbove(above).setSource(client.caller.seenSource());
        return client.caller
                .read(range, Groups.Reach.LINEARIZABLE, Request.newBuilder().setAdvance(advance))
                .thenCompose(response -> response.getStatus() != Status.BEHIND || response.getClock() >= at
                        ? completedFuture(response)
                        : pauseForClock(range, retryBackoff)
                                .thenCompose(paused ->
                                        awaitAdvance(range, Math.min(above, response.getClock()), retryBackoff)));
    }

    private CompletableFuture<Void> pauseForClock(int range, RetryBackoff retryBackoff) {
        return retryBackoff.pause(() -> "the clock of range " + range + " has not reached " + Time.show(at));
    }

    /**
     * If the range's clock is behind the view's preferred timestamp, lowers that timestamp to the clock's value. The
     * timestamp never falls below {@code floor}.
     */
    private CompletableFuture<Void> onClockAdvanced(int range, Response heard, RetryBackoff retryBackoff) {
        if (heard.getStatus() == Status.AHEAD) {
            return retryBackoff.isExpired()
                    ? failedFuture(Caller.ahead(range, heard, retryBackoff))
                    : retryBackoff.pause();
        } else if (heard.getStatus() == Status.OK) {
            at = Math.max(floor, Math.min(at, heard.getClock()));
        }
        return at <= heard.getClock() && !retryBackoff.isExpired()
                ? Futures.done()
                : pauseForClock(range, retryBackoff);
    }

    /**
     * {@return a future that completes when the results may be returned to the application} They may be returned once
     * every later view is certain to see them.
     */
    public CompletableFuture<Void> end() {
        return ageMicros == 0 && newest > 0
                ? client.caller.time.awaitPast(newest, client.caller.retryBackoff())
                : Futures.done();
    }
}
