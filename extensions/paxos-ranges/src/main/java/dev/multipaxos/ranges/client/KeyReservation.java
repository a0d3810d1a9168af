package dev.multipaxos.ranges.client;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.multipaxos.ranges.proto.RangesProto.Claim;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Reservation;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Reserves the keys of a transaction that keeps losing conflicts. A reservation is a place in a queue in each range
 * that has some of the keys. The transaction waits until those ahead of it have finished, and keeps its place across
 * attempts. A reservation expires unless it is renewed. Thread-safe.
 */
final class KeyReservation {

    private static final long RENEW_NANOS = 1_000_000_000;

    // A waiting transaction polls its place in the queue. Between two polls, it pauses for some time per transaction
    // that is ahead of it. These constants bound that time.
    private static final long POLL_NANOS_MIN = 200_000;
    private static final long POLL_NANOS_MAX = 5_000_000;

    final long id;
    private final Caller caller;
    private final long since;

    // These fields are guarded by this object's lock.
    private final Map<Integer, Reservation> byRange = new TreeMap<>();
    private CompletableFuture<?> lastSent = Futures.done();
    private long renewals;
    private boolean isReleased;

    /**
     * The deadline after which the reservation is no longer renewed. Without it, a transaction whose application code
     * hangs would block other transactions for ever.
     */
    private volatile RetryBackoff lifetime;

    KeyReservation(Caller caller) {
        this.caller = caller;
        this.id = caller.groups.random() | 1;
        this.since = caller.seen();
        this.lifetime = caller.retryBackoff();
    }

    /**
     * Reserves the keys of an attempt, and waits for the transaction's turn or for its deadline.
     *
     * @return false if the keys could not be reserved
     */
    CompletableFuture<Boolean> acquire(Map<Integer, Reservation.Builder> parts, RetryBackoff deadline) {
        boolean isFirst;
        synchronized (this) {
            isFirst = byRange.isEmpty();
            parts.forEach(
                    (range, part) -> byRange.put(range, part.setSince(since).build()));
        }
        if (isFirst) {
            renewLater();
        }
        return claim().thenCompose(outcomes -> {
                    CompletableFuture<Void> turn = Futures.done();
                    for (Commit.Outcome outcome : outcomes) {
                        int ahead = outcome.response().getAhead();
                        turn = turn.thenCompose(
                                before -> awaitTurn(outcome.range(), ahead, ahead, caller.groups.nanoTime(), deadline));
                    }
                    return turn.thenApply(waited ->
                            outcomes.stream().allMatch(one -> one.response().getStatus() == Status.OK));
                })
                .handle((isReserved, failure) -> {
                    lifetime = caller.retryBackoff();
                    return failure == null && isReserved; // The next attempt reports any lasting failure.
                });
    }

    /**
     * Creates or renews the reservation in each range. The commands are sent only after the previous ones have been
     * answered, so that a renewal and the release cannot be reordered.
     */
    private synchronized CompletableFuture<List<Commit.Outcome>> claim() {
        Claim claim = Claim.newBuilder().setId(id).setRenewal(++renewals).build();
        return sendToAll(keys -> Request.newBuilder().setClaim(claim.toBuilder().setReservation(keys)));
    }

    private CompletableFuture<List<Commit.Outcome>> sendToAll(Function<Reservation, Request.Builder> command) {
        Map<Integer, Reservation> ranges = isReleased ? Map.of() : new TreeMap<>(byRange);
        CompletableFuture<List<Commit.Outcome>> sent = lastSent.handle((before, failure) -> true)
                .thenCompose(ready -> {
                    List<CompletableFuture<Commit.Outcome>> calls = new ArrayList<>();
                    ranges.forEach((range, keys) -> calls.add(caller.propose(range, command.apply(keys))
                            .thenApply(response -> new Commit.Outcome(range, response))));
                    return Futures.all(calls);
                });
        lastSent = sent;
        return sent;
    }

    /**
     * Polls a range until no transaction is ahead of this one. Each pause is about a third of the remaining wait, as
     * estimated from the progress so far.
     */
    private CompletableFuture<Void> awaitTurn(
            int range, int ahead, int aheadAtFirst, long startNanos, RetryBackoff deadline) {
        if (ahead == 0 || deadline.isExpired()) {
            return Futures.done();
        }
        long eachNanos = (caller.groups.nanoTime() - startNanos) / Math.max(1, aheadAtFirst - ahead + 1);
        return caller.groups
                .sleep(ahead * Math.max(POLL_NANOS_MIN, Math.min(eachNanos / 3, POLL_NANOS_MAX)))
                .thenCompose(slept -> caller.read(
                        range, Groups.Reach.LEADER, Request.newBuilder().setTurn(id)))
                .thenCompose(response -> awaitTurn(range, response.getAhead(), aheadAtFirst, startNanos, deadline));
    }

    private void renewLater() {
        Futures.logFailure(caller.groups
                .sleep(RENEW_NANOS)
                .thenCompose(slept -> isActive()
                        ? claim().whenComplete((outcomes, failure) -> renewLater())
                        : completedFuture(List.<Commit.Outcome>of())));
    }

    private synchronized boolean isActive() {
        return !isReleased && !lifetime.isExpired();
    }

    synchronized CompletableFuture<?> release() {
        CompletableFuture<?> released = sendToAll(keys -> Request.newBuilder().setRelease(id));
        isReleased = true;
        return released;
    }
}
