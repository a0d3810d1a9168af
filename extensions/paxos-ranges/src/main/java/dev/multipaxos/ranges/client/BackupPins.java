package dev.multipaxos.ranges.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.proto.RangesProto.Claim;
import dev.multipaxos.ranges.proto.RangesProto.Measure;
import dev.multipaxos.ranges.proto.RangesProto.Pin;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Route;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Span;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the timestamp of a backup, and keeps the data at that timestamp readable. For this purpose, it puts a
 * <i>pin</i> into each range that the backup has not finished reading. A pin makes the range keep its overwritten
 * versions. A lost pin cannot make a backup wrong, because a range rejects a read for which it lacks versions.
 * Thread-safe.
 */
public final class BackupPins {

    private static final long REFRESH_NANOS = 1_000_000_000;

    /** The interval between renewals. A range releases a pin that has not been renewed for 60 s. */
    private static final long RENEW_NANOS = 10_000_000_000L;

    private static final Duration FORMAT_WAIT = Duration.ofSeconds(15);

    /** A range and a span of keys. The range owns the span, or is about to receive it. */
    private record Owner(int range, Span keys) {}

    /** The last command for a range, which either pins or releases it. */
    private record Sent(boolean isPin, long nanos, CompletableFuture<?> result) {}

    private final RangeClient client;
    private final Caller caller;
    private final RangeAdmin admin;
    private final long id;
    private final Map<Integer, Long> overwrittenBytes = new ConcurrentHashMap<>();

    /**
     * The backup's timestamp, or 0 until it is chosen. Each range assigns timestamps from its own clock. While this
     * field is 0, a new pin takes the current value of that clock as its timestamp.
     */
    private volatile long timestamp;

    // These fields are guarded by this object's lock.
    private final Map<Integer, Sent> sent = new TreeMap<>();
    private final NavigableMap<ByteString, Span> unread = new TreeMap<>(Span.ORDER);
    private List<Owner> owners = List.of();
    private CompletableFuture<?> lookup = Futures.done();
    private boolean isReleased;

    public BackupPins(RangeClient client) {
        this.client = client;
        this.caller = client.caller;
        this.admin = new RangeAdmin(caller);
        this.id = caller.groups.random();
    }

    public long id() {
        return id;
    }

    /** {@return a view at the backup's timestamp, once {@link #acquire} has completed} */
    public SnapshotRead view() {
        return SnapshotRead.at(client, timestamp);
    }

    /** {@return the size of a range's overwritten versions when its pin was last renewed} */
    public long overwrittenBytes(int range) {
        return overwrittenBytes.getOrDefault(range, 0L);
    }

    /**
     * Pins all ranges, and then chooses the backup's timestamp, which is the highest clock value that any range has
     * reported. The pins therefore keep the data at that timestamp readable, and the backup includes every commit that
     * was acknowledged before this call. Both hold even if the hosts' clocks are wrong.
     *
     * @return the ranges with their spans of keys, in key order
     */
    public CompletableFuture<List<Route>> acquire() {
        return awaitFormat2(new RetryBackoff(caller.groups, FORMAT_WAIT))
                .thenCompose(ready -> client.advanceClock(GroupNames.FIRST)) // The clocks of idle ranges stand still.
                .thenCompose(advanced -> pinAll(caller.retryBackoff()))
                .thenCompose(routes -> lookUpOwners()
                        .thenCompose(found -> Futures.inWindows(rangesWithoutPin(), this::pin))
                        .thenCompose(pinned -> fixTimestamp(routes))
                        .thenApply(fixed -> routes));
    }

    private CompletableFuture<Void> awaitFormat2(RetryBackoff backoff) {
        return admin.transfers()
                .thenCompose(ignored -> caller.hasFormat2()
                        ? Futures.done()
                        : backoff.pause(() -> "not all hosts are known to support backups of ranges. Upgrade and start"
                                        + " all hosts, or use 'paxos backup' until then")
                                .thenCompose(paused -> awaitFormat2(backoff)));
    }

    /**
     * Pins every range. If a merge has meanwhile removed a range, this method starts again. The neighbour that took
     * over the keys has also taken over the removed range's clock value, so the neighbour must report its clock again.
     */
    private CompletableFuture<List<Route>> pinAll(RetryBackoff backoff) {
        return admin.routes()
                .thenCompose(routes -> Futures.inWindows(routes, route -> pin(route.getRange()))
                        .thenCompose(exists -> exists.contains(false)
                                ? backoff.pause(() -> "a range in the directory has no group: see Ranges.status()")
                                        .thenCompose(paused -> pinAll(backoff))
                                : completedFuture(routes)));
    }

    /**
     * {@return the ranges that have or will receive keys, but were not pinned yet} A split or merge normally copies the
     * pins along with the keys. However, the receiving range gets no pin if the copying ended before the source range
     * was pinned.
     */
    private synchronized List<Integer> rangesWithoutPin() {
        return owners.stream()
                .map(Owner::range)
                .distinct()
                .filter(range -> !sent.containsKey(range))
                .toList();
    }

    private synchronized CompletableFuture<?> fixTimestamp(List<Route> routes) {
        timestamp = Math.max(1, caller.seen());
        routes.forEach(route -> unread.put(route.getKeys().getStart(), Span.of(route.getKeys())));
        scheduleRefresh();
        return Futures.inWindows(List.copyOf(sent.keySet()), this::pin);
    }

    /**
     * Finds the ranges that have keys or are receiving keys in a transfer. The transfers are read before the list of
     * ranges. In the opposite order, a transfer that ends between the two reads could be missed.
     */
    private CompletableFuture<Void> lookUpOwners() {
        return admin.transfers()
                .thenCompose(transfers -> admin.routes().thenAccept(routes -> {
                    List<Owner> found = new ArrayList<>();
                    transfers.forEach(transfer -> found.add(new Owner(transfer.getTo(), Span.of(transfer.getKeys()))));
                    routes.forEach(route -> found.add(new Owner(route.getRange(), Span.of(route.getKeys()))));
                    synchronized (this) {
                        owners = found;
                    }
                }));
    }

    /** Records that the backup has read all keys of one of the spans that {@link #acquire} returned. */
    public synchronized void onRead(Route route) {
        unread.remove(route.getKeys().getStart());
    }

    private void scheduleRefresh() {
        Futures.logFailure(caller.groups.sleep(REFRESH_NANOS).thenRun(this::refresh));
    }

    /**
     * Renews the pins that are still needed, and releases the others. It waits for no response, so that an unavailable
     * range cannot make the pins of other ranges expire.
     */
    private synchronized void refresh() {
        if (isReleased) {
            return;
        }
        scheduleRefresh();
        Map<Integer, Boolean> needed = new TreeMap<>();
        for (Owner owner : owners) {
            Map.Entry<ByteString, Span> below = unread.lowerEntry(owner.keys().end());
            needed.merge(owner.range(), below != null && below.getValue().overlaps(owner.keys()), Boolean::logicalOr);
        }
        needed.forEach((range, needsPin) -> {
            if (isDue(sent.get(range), needsPin)) {
                Futures.logFailure(needsPin ? pin(range) : unpin(range));
            }
        });
        if (lookup.isDone()) {
            lookup = lookUpOwners();
            Futures.logFailure(lookup);
        }
    }

    private boolean isDue(@Nullable Sent last, boolean needsPin) {
        if (last == null || last.isPin() != needsPin || last.result().isCompletedExceptionally()) {
            return true;
        }
        return needsPin && last.result().isDone() && caller.groups.nanoTime() - last.nanos() >= RENEW_NANOS;
    }

    /** {@return whether the range was pinned; false if it has no group} */
    private synchronized CompletableFuture<Boolean> pin(int range) {
        if (isReleased) {
            return failedFuture(new PaxosException.Unavailable("the backup has ended"));
        }
        return send(
                        range,
                        true,
                        () -> caller.describe(range, Groups.Reach.LEADER, Measure.NOTHING)
                                .thenCompose(described ->
                                        described.hasSummary() ? claim(range, described) : completedFuture(described)))
                .thenApply(response -> response.getStatus() == Status.OK);
    }

    private CompletableFuture<Response> claim(int range, Response described) {
        overwrittenBytes.put(range, described.getSummary().getOverwrittenBytes());
        Claim.Builder claim = Claim.newBuilder()
                .setId(id)
                .setRenewal(caller.groups.random())
                .setPin(Pin.newBuilder()
                        .setTimestamp(timestamp)
                        .setBytes(described.getSummary().getPinBytes()));
        return caller.propose(range, Request.newBuilder().setClaim(claim))
                .exceptionallyCompose(failure -> failedFuture(Commit.notCommitted(failure)));
    }

    private CompletableFuture<Response> unpin(int range) {
        return send(
                range, false, () -> caller.propose(range, Request.newBuilder().setRelease(id)));
    }

    /** Sends one command at a time to each range, so that a release cannot overtake a renewal. */
    private synchronized CompletableFuture<Response> send(
            int range, boolean isPin, Supplier<CompletableFuture<Response>> command) {
        Sent last = sent.get(range);
        CompletableFuture<?> previous = last == null ? Futures.done() : last.result();
        CompletableFuture<Response> result =
                previous.handle((response, failure) -> true).thenCompose(ended -> command.get());
        sent.put(range, new Sent(isPin, caller.groups.nanoTime(), result));
        return result;
    }

    /** Stops the renewals and releases the pins. A pin that cannot be released expires. */
    public synchronized CompletableFuture<?> release() {
        isReleased = true;
        return sent.isEmpty()
                ? Futures.done()
                : lookUpOwners().handle((found, failure) -> true).thenCompose(ended -> unpinAll());
    }

    private synchronized CompletableFuture<?> unpinAll() {
        List<Integer> ranges = new ArrayList<>(sent.keySet());
        ranges.addAll(rangesWithoutPin());
        return Futures.inWindows(ranges, this::unpin);
    }
}
