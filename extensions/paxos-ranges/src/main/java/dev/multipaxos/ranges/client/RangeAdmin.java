package dev.multipaxos.ranges.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.proto.RangesProto.Border;
import dev.multipaxos.ranges.proto.RangesProto.Measure;
import dev.multipaxos.ranges.proto.RangesProto.Nothing;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Route;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Summary;
import dev.multipaxos.ranges.proto.RangesProto.Transfer;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Span;
import dev.multipaxos.util.Completions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Implements the administrative operations that list, split and merge ranges. Thread-safe. */
public final class RangeAdmin {

    /** A range and the summary that it reported. The summary is null if the range did not respond. */
    public record Described(Route route, @Nullable Summary summary) {}

    private static final long POLL_NANOS = 50_000_000;

    private final Caller caller;

    public RangeAdmin(Caller caller) {
        this.caller = caller;
    }

    /** {@return all ranges in the order of their keys} */
    public CompletableFuture<List<Described>> describe() {
        return describe(ByteString.EMPTY, new ArrayList<>());
    }

    private CompletableFuture<List<Described>> describe(ByteString from, List<Described> found) {
        return caller.read(
                        GroupNames.DIRECTORY,
                        Groups.Reach.LEADER,
                        Request.newBuilder().setLookup(from))
                .thenCompose(page -> Futures.all(
                        page.getRoutesList().stream().map(this::describe).toList()))
                .thenCompose(page -> {
                    found.addAll(page);
                    ByteString end =
                            Span.of(page.get(page.size() - 1).route().getKeys()).end();
                    return end.equals(Span.ALL.end()) ? completedFuture(found) : describe(end, found);
                });
    }

    private CompletableFuture<Described> describe(Route route) {
        return caller.describe(route.getRange(), Groups.Reach.LEADER, Measure.NOTHING)
                .handle((response, failure) ->
                        new Described(route, failure == null && response.hasSummary() ? response.getSummary() : null));
    }

    /**
     * {@return a future that completes when a range starts at the key and that boundary is pinned} A pinned boundary
     * remains until a merge is requested for it.
     */
    public CompletableFuture<Void> split(ByteString key, Duration deadline) {
        return change(
                () -> propose(Request.newBuilder().setSplit(border(key))),
                key,
                new RetryBackoff(caller.groups, deadline),
                false);
    }

    /** {@return a future that completes when no range starts at the key} */
    public CompletableFuture<Void> merge(ByteString key, Duration deadline) {
        return change(
                () -> propose(Request.newBuilder().setMerge(border(key))),
                key,
                new RetryBackoff(caller.groups, deadline),
                false);
    }

    /** Splits like {@link #split}, but does not pin the boundary, so that an automatic merge may undo the split. */
    public CompletableFuture<Void> splitMergeable(ByteString key, Duration deadline) {
        Supplier<CompletableFuture<Response>> command =
                () -> query(Request.newBuilder().setLookup(key))
                        .thenApply(page -> border(key).toBuilder()
                                .setRange(page.getRoutes(0).getRange()))
                        .thenCompose(border -> propose(Request.newBuilder().setSplit(border)));
        return change(command, key, new RetryBackoff(caller.groups, deadline), false);
    }

    /** {@return the transfers in progress; only as many as fit into one response} */
    CompletableFuture<List<Transfer>> transfers() {
        return query(Request.newBuilder().setTransfers(Nothing.getDefaultInstance()))
                .thenApply(Response::getTransfersList);
    }

    /** {@return the routes (ranges with their spans of keys), which cover each key exactly once, in key order} */
    CompletableFuture<List<Route>> routes() {
        return routes(ByteString.EMPTY, new ArrayList<>());
    }

    private CompletableFuture<List<Route>> routes(ByteString from, List<Route> found) {
        return query(Request.newBuilder().setLookup(from)).thenCompose(page -> {
            if (!page.getRoutes(0).getKeys().getStart().equals(from)) {
                return routes(); // A merge has removed the boundary between two pages.
            }
            found.addAll(page.getRoutesList());
            ByteString end = Span.of(found.get(found.size() - 1).getKeys()).end();
            return end.equals(Span.ALL.end()) ? completedFuture(found) : routes(end, found);
        });
    }

    private CompletableFuture<Response> query(Request.Builder query) {
        return caller.read(GroupNames.DIRECTORY, Groups.Reach.LINEARIZABLE, query);
    }

    private CompletableFuture<Response> propose(Request.Builder command) {
        return caller.propose(GroupNames.DIRECTORY, command);
    }

    private static Border border(ByteString key) {
        return Border.newBuilder().setKey(key).build();
    }

    /**
     * Sends the command repeatedly to the directory. Each time, the directory records a new transfer of keys, reports
     * that a transfer is in progress, or reports that the split or merge is done.
     */
    private CompletableFuture<Void> change(
            Supplier<CompletableFuture<Response>> command,
            ByteString key,
            RetryBackoff retryBackoff,
            boolean isRecorded) {
        return command.get()
                .exceptionallyCompose(failure -> failedFuture(
                        isRecorded
                                ? outcomeUnknown(
                                        key, Completions.unwrap(failure).getMessage())
                                : failure))
                .thenCompose(response -> {
                    if (response.getStatus() == Status.DONE) {
                        return Futures.done();
                    } else if (isRecorded && response.getStatus() == Status.OK) {
                        return failedFuture(outcomeUnknown(
                                key,
                                "the first attempt was aborted, for example because the hosts have"
                                        + " reached groupsMax"));
                    } else if (retryBackoff.isExpired()) {
                        return failedFuture(outcomeUnknown(
                                key,
                                "it has not finished after "
                                        + retryBackoff.passed().toSeconds()
                                        + " s, and needs a majority of the replicas of each of the two ranges"));
                    }
                    return awaitEnd(response.getTransfersList(), retryBackoff)
                            .handle((ended, failure) -> isRecorded || response.getStatus() == Status.OK)
                            .thenCompose(noted -> change(command, key, retryBackoff, noted));
                });
    }

    /** Pauses at least once, and until a new transfer has ended. It polls with a query, which needs no fsync. */
    private CompletableFuture<Void> awaitEnd(List<Transfer> started, RetryBackoff retryBackoff) {
        CompletableFuture<Void> slept = caller.groups.sleep(POLL_NANOS);
        if (started.isEmpty()) {
            return slept;
        }
        long id = started.get(0).getId();
        return slept.thenCompose(nothing -> transfers())
                .thenCompose(running -> running.stream().anyMatch(one -> one.getId() == id) && !retryBackoff.isExpired()
                        ? awaitEnd(started, retryBackoff)
                        : Futures.done());
    }

    private static PaxosException outcomeUnknown(ByteString key, @Nullable String why) {
        return new PaxosException.OutcomeUnknown("the split or merge at " + Span.show(key)
                + " may still happen (see the hosts' logs for details): " + why);
    }
}
