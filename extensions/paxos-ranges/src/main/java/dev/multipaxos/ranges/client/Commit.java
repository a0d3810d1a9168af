package dev.multipaxos.ranges.client;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import dev.multipaxos.PaxosException;
import dev.multipaxos.driver.OutOfLine;
import dev.multipaxos.ranges.proto.RangesProto.Decide;
import dev.multipaxos.ranges.proto.RangesProto.Decision;
import dev.multipaxos.ranges.proto.RangesProto.Part;
import dev.multipaxos.ranges.proto.RangesProto.Prepare;
import dev.multipaxos.ranges.proto.RangesProto.Relied;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Reservation;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Update;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Parts;
import dev.multipaxos.ranges.wire.Span;
import dev.multipaxos.util.Completions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * One commit attempt. A transaction within one range needs one log entry. A transaction across several ranges uses
 * two-phase commit. A read-only transaction needs only queries. Labels such as R10 refer to the rules in {@code
 * docs/internals/ranges.md}.
 */
final class Commit {

    /**
     * The response of one range. The response that is returned for the whole attempt is either OK or the first
     * rejection.
     */
    record Outcome(int range, Response response) {}

    private static final Outcome UNCHANGED = new Outcome(0, Response.getDefaultInstance());

    private final RangeClient client;
    private final Caller caller;

    private final Map<Integer, Part.Builder> parts = new LinkedHashMap<>();
    private Routes.@Nullable Place lowestWritten;
    private final Attempt.Operations operations;
    private final long reservation;
    private final AtomicLong pauseNanos = new AtomicLong();

    Commit(RangeClient client, Attempt.Operations operations, long reservation) {
        this.client = client;
        this.caller = client.caller;
        this.operations = operations;
        this.reservation = reservation;
    }

    /** {@return the keys that this attempt has used, by range} */
    Map<Integer, Reservation.Builder> keys() {
        Map<Integer, Reservation.Builder> keys = new LinkedHashMap<>();
        parts().forEach((range, part) ->
                keys.put(range, Parts.keysOf(part).setLocks(lowestWritten != null && range != lowestWritten.range())));
        return keys;
    }

    private Map<Integer, Part> parts() {
        Map<Integer, Part> built = new LinkedHashMap<>();
        parts.forEach((range, part) -> built.put(range, part.build()));
        return built;
    }

    /**
     * Commits the operations, and repeats a two-phase commit once if it missed its deadline (R4). Each range computes
     * the deadline from its own clock and the highest clock value that this client has seen. If another range's clock
     * is ahead, and has advanced since the client last saw it, the deadline may have passed from the start. The failed
     * commit has brought the client up to date. Running a slow transaction's function again would make that knowledge
     * stale again, so the repetition sends the same operations. The ranges certify them anew.
     */
    CompletableFuture<Outcome> run() {
        return OutOfLine.get(this::runOnce)
                .thenCompose(outcome ->
                        outcome.response().getStatus() == Status.LATE ? runOnce() : completedFuture(outcome));
    }

    private CompletableFuture<Outcome> runOnce() {
        ByteString unknown = divide();
        if (unknown != null) {
            return client.routes.find(unknown).thenCompose(found -> runOnce());
        }
        if (lowestWritten == null) {
            return check();
        }
        // The coordinator is the range of the lowest written key. All transactions follow this rule. If competing
        // transactions chose different coordinators, each would hold keys that the other needs.
        int coordinator = lowestWritten.range();
        Part own = requireNonNull(parts.get(coordinator)).build();
        return caller.stamp()
                .thenCompose(time -> parts.size() == 1
                        ? propose(
                                coordinator, Request.newBuilder().setTime(time).setCommit(own))
                        : inTwoPhases(coordinator, own, time));
    }

    /**
     * Partitions the reads and writes by range.
     *
     * @return a key whose range is unknown, or null if all are known
     */
    private @Nullable ByteString divide() {
        parts.clear();
        lowestWritten = null;
        for (Version write : operations.writes()) {
            Routes.Place place = client.routes.known(write.getKey());
            if (place == null) {
                return write.getKey();
            }
            writtenPart(place).addWrites(write);
        }
        for (Update update : operations.updates()) {
            Routes.Place place = client.routes.known(update.getKey());
            if (place == null) {
                return update.getKey();
            }
            (update.getWrites() ? writtenPart(place) : part(place)).addUpdates(update);
        }
        for (Page read : operations.reads()) {
            for (Span rest = read.keys(); !rest.isEmpty(); ) {
                Routes.Place place = client.routes.known(rest.start());
                if (place == null) {
                    return rest.start();
                }
                part(place)
                        .addReads(Relied.newBuilder()
                                .setKeys(rest.below(place.keys().end()).toKeys())
                                .setSince(read.timestamp()));
                rest = rest.from(place.keys().end());
            }
        }
        return null;
    }

    private Part.Builder part(Routes.Place place) {
        return parts.computeIfAbsent(place.range(), range -> Part.newBuilder().setReservation(reservation));
    }

    private Part.Builder writtenPart(Routes.Place place) {
        if (lowestWritten == null
                || Span.compare(place.keys().start(), lowestWritten.keys().start()) < 0) {
            lowestWritten = place;
        }
        return part(place);
    }

    /**
     * Checks a read-only transaction. The check runs after the last read. If no key has changed since it was read, then
     * all the values were current at the moment of the last read (R10).
     */
    private CompletableFuture<Outcome> check() {
        List<CompletableFuture<Outcome>> checks = new ArrayList<>();
        parts.forEach((range, part) -> checks.add(caller.read(
                        range, Groups.Reach.LINEARIZABLE, Request.newBuilder().setCheck(part))
                .thenApply(response -> outcome(range, response))));
        return Futures.all(checks).thenApply(outcomes -> refusal(outcomes).orElse(UNCHANGED));
    }

    private CompletableFuture<Outcome> inTwoPhases(int coordinator, Part own, long time) {
        long transaction = caller.groups.random();
        Map<Integer, Part> others = parts();
        others.remove(coordinator);
        List<Integer> participants = List.copyOf(others.keySet());
        List<CompletableFuture<Outcome>> prepares = new ArrayList<>();
        others.forEach((range, part) -> prepares.add(propose(
                range,
                Request.newBuilder()
                        .setTime(time)
                        .setPrepare(Prepare.newBuilder()
                                .setTransaction(transaction)
                                .setCoordinator(coordinator)
                                .setPart(part)))));
        return Futures.all(prepares)
                .exceptionally(failure -> {
                    client.finishLater(client.transactionResolver.abort(participants, transaction));
                    throw notCommitted(failure);
                })
                .thenCompose(prepared -> {
                    Optional<Outcome> refusal = refusal(prepared);
                    if (refusal.isPresent()) {
                        return abort(prepared, transaction).thenApply(aborted -> refusal.get());
                    }
                    long end = prepared.stream()
                            .mapToLong(one -> one.response().getHolder().getEnd())
                            .min()
                            .orElseThrow();
                    Decide decide = Decide.newBuilder()
                            .setTransaction(transaction)
                            .setEnd(end)
                            .addAllParticipants(participants)
                            .setPart(own)
                            .build();
                    return decide(coordinator, decide, time, prepared);
                });
    }

    /**
     * Proposes the decision to commit. The command carries the highest range clock value that the client has seen. That
     * value is at least as high as the timestamp at which each range prepared the transaction (R3). If the response is
     * lost, the client does not query the outcome. The coordinator forgets a commit once all ranges have finished that
     * commit, so a query could not distinguish a finished commit from an abort (R6).
     */
    private CompletableFuture<Outcome> decide(int coordinator, Decide decide, long time, List<Outcome> prepared) {
        return propose(coordinator, Request.newBuilder().setTime(time).setDecide(decide))
                .whenComplete((decided, failure) -> {
                    if (failure != null
                            && Completions.unwrap(failure) instanceof PaxosException known
                            && !known.mayHaveBeenApplied()) {
                        client.finishLater(abort(prepared, decide.getTransaction()));
                    }
                })
                .thenCompose(decided -> {
                    if (decided.response().getStatus() != Status.OK) {
                        return abort(prepared, decide.getTransaction()).thenApply(aborted -> decided);
                    }
                    Decision commit = Decision.newBuilder()
                            .setTransaction(decide.getTransaction())
                            .setTimestamp(decided.response().getTimestamp())
                            .addAllParticipants(decide.getParticipantsList())
                            .build();
                    client.finishLater(client.transactionResolver.complete(coordinator, commit));
                    return completedFuture(decided);
                });
    }

    /**
     * Aborts this attempt and waits until its keys are unlocked. Otherwise the next attempt would conflict with this
     * attempt.
     */
    private CompletableFuture<Void> abort(List<Outcome> prepared, long transaction) {
        List<Integer> holding = prepared.stream()
                .filter(one -> one.response().getStatus() == Status.OK)
                .map(Outcome::range)
                .toList();
        return client.transactionResolver
                .abort(holding, transaction)
                .exceptionallyCompose(failure -> failedFuture(notCommitted(failure)));
    }

    private CompletableFuture<Outcome> propose(int range, Request.Builder command) {
        return caller.propose(range, command).thenApply(response -> outcome(range, response));
    }

    /** {@return the longest pause that a range has requested in order to slow down its writers} */
    long pauseNanos() {
        return pauseNanos.get();
    }

    private Outcome outcome(int range, Response response) {
        pauseNanos.accumulateAndGet(response.getPauseNanos(), Math::max);
        if (response.getStatus() == Status.MOVED) {
            client.routes.forget(range);
        }
        return new Outcome(range, response);
    }

    private static Optional<Outcome> refusal(List<Outcome> outcomes) {
        return outcomes.stream()
                .filter(one -> one.response().getStatus() != Status.OK)
                .findFirst();
    }

    /**
     * Converts the failure of a command such as a prepare, which commits nothing even if it was executed. The returned
     * exception never reports an unknown outcome, so the caller knows that nothing was written.
     */
    static RuntimeException notCommitted(Throwable failure) {
        Throwable cause = Completions.unwrap(failure);
        return cause instanceof PaxosException known && known.mayHaveBeenApplied()
                ? new PaxosException.Unavailable(
                        "nothing was written because a range did not respond: " + known.getMessage())
                : new CompletionException(cause);
    }
}
