package dev.multipaxos.ranges.client;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.RangesException;
import dev.multipaxos.ranges.proto.RangesProto.Interval;
import dev.multipaxos.ranges.proto.RangesProto.Measure;
import dev.multipaxos.ranges.proto.RangesProto.Nothing;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Messages;
import dev.multipaxos.util.Completions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to the ranges and to the directory. Each range has a clock from which it assigns timestamps. Each
 * command carries the highest clock value that this caller has seen, so clock values propagate between ranges.
 * Thread-safe.
 */
public final class Caller {

    private static final Response NO_GROUP = Messages.response(Status.MOVED).build();

    private static final long REPORT_EVERY_MICROS = 20_000_000;

    final Groups groups;
    final Time time;
    private final Duration deadline;

    /** A clock value, and the group that reported it. */
    private record Seen(long clock, int group) {}

    /** The highest clock value in any response. */
    private final AtomicReference<Seen> seen = new AtomicReference<>(new Seen(0, GroupNames.DIRECTORY));

    /** The format of requests: 2 once a response has shown that all hosts can read format 2, and 0 until then. */
    private volatile int format;

    /**
     * Creates a caller.
     *
     * @param clock a bounded clock, or null to use the hosts' clock
     * @param deadline how long an operation keeps retrying
     */
    public Caller(Groups groups, @Nullable Supplier<Interval> clock, Duration deadline) {
        this.groups = groups;
        this.deadline = deadline;
        this.time = new Time(
                groups,
                clock,
                () -> read(
                                GroupNames.DIRECTORY,
                                Groups.Reach.LEADER,
                                Request.newBuilder().setNow(Nothing.getDefaultInstance()))
                        .thenApply(Response::getNow));
    }

    public Groups groups() {
        return groups;
    }

    public RetryBackoff retryBackoff() {
        return new RetryBackoff(groups, deadline);
    }

    long seen() {
        return requireNonNull(seen.get()).clock();
    }

    /** {@return the group that last reported the value of {@link #seen}} */
    int seenSource() {
        return requireNonNull(seen.get()).group();
    }

    /** Sends a cheap query to a group, so that {@link #seen} reaches the group's clock. */
    CompletableFuture<Response> readClock(int group) {
        return read(
                group,
                Groups.Reach.LEADER,
                group == GroupNames.DIRECTORY
                        ? Request.newBuilder().setKnows(GroupNames.FIRST)
                        : Request.newBuilder().setTurn(0));
    }

    /** {@return whether requests may use format 2} The first response from the directory determines this. */
    public boolean hasFormat2() {
        return format >= Messages.FORMAT_2;
    }

    /**
     * Reports to the directory the highest clock value that this caller has seen. New clients start their views at the
     * reported value. Otherwise they might pick a timestamp that is too old for some range to read. Normally the report
     * is sent only occasionally. While the value is ahead of real time, the report is sent often.
     */
    public CompletableFuture<?> reportClock() {
        return readClock(GroupNames.DIRECTORY).thenCompose(response -> reportClock(response.getClock()));
    }

    private CompletableFuture<?> reportClock(long reported) {
        if (!hasFormat2() || seen() <= reported) {
            return Futures.done();
        }
        return time.now()
                .thenCompose(now -> seen()
                                <= Math.min(now.getLatest() + Time.AHEAD_MICROS, reported + REPORT_EVERY_MICROS)
                        ? Futures.done()
                        : propose(GroupNames.DIRECTORY, Request.newBuilder().setHear(Nothing.getDefaultInstance()))
                                .thenAccept(heard -> {}));
    }

    /** {@return the timestamp for a command that needs the time; 0 without a bounded clock} */
    CompletableFuture<Long> stamp() {
        return time.now().thenApply(now -> now.getBounded() ? now.getLatest() : 0);
    }

    /** Proposes a command that advances the range's clock to the current time. */
    public CompletableFuture<Response> proposeTimed(int range, Request.Builder command) {
        return stamp().thenCompose(stamp -> propose(range, command.setTime(stamp)));
    }

    /** Proposes a command. If the range was removed, the result has the status MOVED. */
    public CompletableFuture<Response> propose(int group, Request.Builder command) {
        return call(
                group,
                command.setSeen(Math.max(command.getSeen(), seen()))
                        .setFormat(format)
                        .build(),
                request -> groups.propose(group, request));
    }

    /** Runs a query. If the range was removed, the result has the status MOVED. */
    public CompletableFuture<Response> read(int group, Groups.Reach reach, Request.Builder query) {
        return call(group, query.setFormat(format).build(), request -> groups.read(group, reach, request));
    }

    /**
     * Requests a range's summary. The summary includes a key at which to split the range, so that the given measure
     * (size or load) is divided between the two parts. The result for a removed range has no summary.
     */
    public CompletableFuture<Response> describe(int range, Groups.Reach reach, Measure measure) {
        return read(range, reach, Request.newBuilder().setDescribe(measure));
    }

    private CompletableFuture<Response> call(
            int group, Request request, Function<Request, CompletableFuture<Response>> call) {
        return group == GroupNames.DIRECTORY
                ? callDirectory(request, call, retryBackoff())
                : callRetryingOverload(request, call, retryBackoff()).handle((response, failure) -> {
                    if (failure == null) {
                        return accept(group, response);
                    } else if (Completions.unwrap(failure) instanceof PaxosException.NotHere) {
                        return NO_GROUP;
                    }
                    throw new CompletionException(Completions.unwrap(failure));
                });
    }

    /**
     * Retries a request that was rejected because a queue was full. The retry is safe because the request was not sent.
     */
    private static CompletableFuture<Response> callRetryingOverload(
            Request request, Function<Request, CompletableFuture<Response>> call, RetryBackoff retryBackoff) {
        return call.apply(request)
                .exceptionallyCompose(failure -> Completions.unwrap(failure) instanceof PaxosException.Overloaded
                                && !retryBackoff.isExpired()
                        ? retryBackoff.pause().thenCompose(paused -> callRetryingOverload(request, call, retryBackoff))
                        : failedFuture(failure));
    }

    /**
     * Retries while the directory group does not exist, because the hosts need a moment to create that group on their
     * first start.
     */
    private CompletableFuture<Response> callDirectory(
            Request request, Function<Request, CompletableFuture<Response>> call, RetryBackoff retryBackoff) {
        return callRetryingOverload(request, call, retryBackoff)
                .thenApply(response -> accept(GroupNames.DIRECTORY, response))
                .exceptionallyCompose(failure -> {
                    if (!(Completions.unwrap(failure) instanceof PaxosException.NotHere)) {
                        return failedFuture(failure);
                    }
                    return retryBackoff
                            .pause(() -> "these hosts have no range directory. Start them with"
                                    + " RangeServer.on(…). All initial members must be running for"
                                    + " the first start, and with TLS each needs" + " RangeServer.Builder.tls")
                            .thenCompose(paused -> callDirectory(request, call, retryBackoff));
                });
    }

    private Response accept(int group, Response response) {
        seen.updateAndGet(known -> response.getClock() < known.clock() ? known : new Seen(response.getClock(), group));
        if (format == 0 && response.getFormat() >= Messages.FORMAT_2) {
            format = Messages.FORMAT_2;
        }
        if (response.getStatus() == Status.INVALID) {
            throw new PaxosException.NotExecuted(Messages.textWithoutKeys(response));
        } else if (response.getStatus() == Status.TIMELESS) {
            throw new RangesException.WrongClock("the host that leads the group \""
                    + GroupNames.of(GroupNames.DIRECTORY) + "\" cannot read its clock: " + response.getText());
        }
        return response;
    }

    /** {@return the exception to throw when a range keeps rejecting an operation's timestamp as too far ahead} */
    static RangesException.WrongClock ahead(int range, Response response, RetryBackoff retryBackoff) {
        return new RangesException.WrongClock(
                retryBackoff.giveUp("the log time of range " + range + " is at " + Time.show(response.getTimestamp())
                        + ", but the IntervalClock may be more than 5 s ahead of that. Compare the clocks and error"
                        + " bounds of all hosts and of this client"));
    }
}
