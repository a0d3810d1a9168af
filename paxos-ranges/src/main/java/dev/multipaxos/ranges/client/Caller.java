package dev.multipaxos.ranges.client;

import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.RangesException;
import dev.multipaxos.ranges.proto.RangesProto.Answer;
import dev.multipaxos.ranges.proto.RangesProto.Interval;
import dev.multipaxos.ranges.proto.RangesProto.Measure;
import dev.multipaxos.ranges.proto.RangesProto.Nothing;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Messages;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Calls ranges and the directory, and carries the time from one range to the next. Thread-safe. */
public final class Caller {

    private static final Answer NO_GROUP = Messages.answer(Status.MOVED).build();

    final Groups groups;
    final Time time;
    private final Duration deadline;

    /** The highest clock that a range has answered with. */
    private final AtomicLong seen = new AtomicLong();

    /**
     * Makes a caller.
     *
     * @param clock a clock with a bound; null to borrow the hosts'
     * @param deadline for how long an operation goes on trying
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
                        .thenApply(Answer::getNow));
    }

    public Groups groups() {
        return groups;
    }

    public Patience patience() {
        return new Patience(groups, deadline);
    }

    long seen() {
        return seen.get();
    }

    /** {@return what a command that needs the time is to bring} */
    CompletableFuture<Long> stamp() {
        return time.now().thenApply(now -> now.getBounded() ? now.getLatest() : 0);
    }

    /** Proposes a command that raises the range's clock to the time. */
    public CompletableFuture<Answer> proposeTimed(int range, Request.Builder command) {
        return stamp().thenCompose(stamp -> propose(range, command.setTime(stamp)));
    }

    /** Proposes a command. A range that was removed answers that its keys have moved. */
    public CompletableFuture<Answer> propose(int group, Request.Builder command) {
        return call(group, command.setSeen(seen.get()).build(), request -> groups.propose(group, request));
    }

    /** Asks a query. A range that was removed answers that its keys have moved. */
    public CompletableFuture<Answer> read(int group, Groups.Reach reach, Request.Builder query) {
        return call(group, query.build(), request -> groups.read(group, reach, request));
    }

    /** Asks a range how it is, and for its middle by a measure. One that was removed answers without a summary. */
    public CompletableFuture<Answer> describe(int range, Groups.Reach reach, Measure measure) {
        return read(range, reach, Request.newBuilder().setDescribe(measure));
    }

    private CompletableFuture<Answer> call(
            int group, Request request, Function<Request, CompletableFuture<Answer>> call) {
        return group == GroupNames.DIRECTORY
                ? callDirectory(request, call, patience())
                : callWhenThereIsRoom(request, call, patience()).handle((answer, failure) -> {
                    if (failure == null) {
                        seen.accumulateAndGet(answer.getClock(), Math::max);
                        return valid(answer);
                    } else if (Futures.cause(failure) instanceof PaxosException.NotHere) {
                        return NO_GROUP;
                    }
                    throw new CompletionException(Futures.cause(failure));
                });
    }

    /** A call that found a queue full was not sent. */
    private static CompletableFuture<Answer> callWhenThereIsRoom(
            Request request, Function<Request, CompletableFuture<Answer>> call, Patience patience) {
        return call.apply(request)
                .exceptionallyCompose(
                        failure -> Futures.cause(failure) instanceof PaxosException.Overloaded && !patience.isOver()
                                ? patience.pause().thenCompose(paused -> callWhenThereIsRoom(request, call, patience))
                                : failedFuture(failure));
    }

    /** Hosts that start for the first time take a moment to create the directory. */
    private CompletableFuture<Answer> callDirectory(
            Request request, Function<Request, CompletableFuture<Answer>> call, Patience patience) {
        return callWhenThereIsRoom(request, call, patience)
                .thenApply(Caller::valid)
                .exceptionallyCompose(failure -> {
                    if (!(Futures.cause(failure) instanceof PaxosException.NotHere)) {
                        return failedFuture(failure);
                    }
                    return patience.pause(
                                    () -> "these hosts have no directory of ranges. Start them with RangeServer.on(…);"
                                            + " the first time all founders must run, and with TLS each needs RangeServer.Builder.tls")
                            .thenCompose(paused -> callDirectory(request, call, patience));
                });
    }

    private static Answer valid(Answer answer) {
        if (answer.getStatus() == Status.INVALID) {
            throw new PaxosException.NotExecuted(answer.getText());
        } else if (answer.getStatus() == Status.TIMELESS) {
            throw new RangesException.WrongClock("the host that leads the group \""
                    + GroupNames.of(GroupNames.DIRECTORY) + "\" cannot tell the time: " + answer.getText());
        }
        return answer;
    }

    /** {@return the failure of an operation whose time a range keeps refusing} */
    static RangesException.WrongClock ahead(int range, Answer answer, Patience patience) {
        return new RangesException.WrongClock(patience.giveUp("the log of range " + range + " is at "
                + Time.show(answer.getTimestamp()) + ", and the IntervalClock says that it may be more than 5 s later."
                + " Compare the clocks of all hosts and of this client, and their bounds"));
    }
}
