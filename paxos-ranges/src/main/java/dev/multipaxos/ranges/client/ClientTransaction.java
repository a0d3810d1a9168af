package dev.multipaxos.ranges.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.RangesException;
import dev.multipaxos.ranges.proto.RangesProto.Answer;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Span;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Represents a transaction across all its attempts, and stores the reads and buffered writes of the current attempt. No
 * keys are locked before {@link #commit}. Only one asynchronous step at a time may use an instance.
 */
public final class ClientTransaction implements Source {

    /**
     * The maximum transaction size. It is chosen so that each range's part of a transaction fits into a command of 1
     * MiB.
     */
    public static final int BYTES_MAX = 1_000_000;

    public static final int SCANNED_MAX = 10_000;

    /** The maximum size of a read or write in a command, excluding its keys and value. */
    private static final int OVERHEAD_BYTES = 24;

    /**
     * The maximum number of times that a read waits for a key that another transaction has locked for writing.
     * Afterwards the read ignores the pending write, although the conflict check at commit time then usually fails.
     */
    private static final int WAITS_MAX = 4;

    private final RangeClient client;
    private final RetryBackoff retryBackoff;

    private final List<Page> reads = new ArrayList<>();
    private final Map<ByteString, Page> readsByKey = new HashMap<>();
    private final NavigableMap<ByteString, Version> writes = new TreeMap<>(Span.ORDER);
    private final Map<Cache, List<ByteString>> cached = new LinkedHashMap<>();
    private long bytes;
    private int scanned;

    private long attemptNanos; // when the current attempt started
    private long timestamp;

    ClientTransaction(RangeClient client) {
        this.client = client;
        this.retryBackoff = client.caller.retryBackoff();
        this.attemptNanos = client.caller.groups.nanoTime();
    }

    /** {@return the commit timestamp; 0 before the commit, or for a read-only transaction} */
    public long timestamp() {
        return timestamp;
    }

    /** Reads one key. The first attempt uses the cache, if there is one. */
    public CompletableFuture<Optional<ByteString>> get(ByteString key, @Nullable Cache cache) {
        Version written = writes.get(key);
        Page before = readsByKey.get(key);
        if (written != null) {
            return completedFuture(written.hasValue() ? Optional.of(written.getValue()) : Optional.empty());
        } else if (before != null) {
            return completedFuture(before.value());
        }
        CompletableFuture<Page> read =
                cache != null && retryBackoff.pauses() == 0 ? cache.get(key) : fetch(Span.of(key), 1);
        note(key, cache);
        return read.thenApply(page -> {
            relyOn(page);
            readsByKey.put(key, page);
            return page.value();
        });
    }

    /** Reads a page that includes the transaction's own writes. */
    @Override
    public CompletableFuture<Page> read(Span keys, int limit) {
        return fetch(keys, Math.min(limit, SCANNED_MAX - scanned)).thenApply(page -> {
            if (scanned + page.versions().size() > SCANNED_MAX) {
                throw new IllegalArgumentException("the scans of a transaction may fetch at most " + SCANNED_MAX
                        + " keys, and each scan fetches at least 16 if available. Give the scans end keys,"
                        + " use a view for large reads, or split the transaction");
            }
            scanned += page.versions().size();
            relyOn(page);
            Map<ByteString, Version> merged = new TreeMap<>(Span.ORDER);
            page.versions().forEach(version -> merged.put(version.getKey(), version));
            merged.putAll(writes.subMap(page.keys().start(), page.keys().end()));
            List<Version> present =
                    merged.values().stream().filter(Version::hasValue).toList();
            return new Page(page.keys(), present, page.timestamp(), page.newest());
        });
    }

    /**
     * Reads are checked for conflicts at commit time, so the first attempt reads from the leader without waiting for a
     * quorum to confirm the read.
     */
    private CompletableFuture<Page> fetch(Span keys, int limit) {
        Groups.Reach reach = retryBackoff.pauses() == 0 ? Groups.Reach.LEADER : Groups.Reach.LINEARIZABLE;
        RetryBackoff waits = client.caller.retryBackoff();
        return client.newest(keys, limit, reach, holder -> waits.pauses() >= WAITS_MAX, waits);
    }

    private void relyOn(Page page) {
        grow(page.keys().toKeys().getSerializedSize() + OVERHEAD_BYTES);
        reads.add(new Page(page.keys(), List.of(), page.timestamp(), page.newest()));
    }

    /**
     * Buffers a write.
     *
     * @param value the value, or null to delete the key
     * @param cache the cache in which to invalidate the key, or null
     */
    public void put(ByteString key, @Nullable ByteString value, @Nullable Cache cache) {
        Version.Builder write = Version.newBuilder().setKey(key);
        Version version = value == null ? write.build() : write.setValue(value).build();
        Version before = writes.get(key);
        grow(version.getSerializedSize() + (before == null ? OVERHEAD_BYTES : -before.getSerializedSize()));
        writes.put(key, version);
        note(key, cache);
    }

    private void note(ByteString key, @Nullable Cache cache) {
        if (cache != null) {
            cached.computeIfAbsent(cache, any -> new ArrayList<>()).add(key);
        }
    }

    private void grow(long more) {
        if (bytes + more > BYTES_MAX) {
            throw new IllegalArgumentException(
                    "a transaction is limited to " + BYTES_MAX + " bytes, but this one already has " + (bytes + more)
                            + ", counting the written values, the keys read or written, and " + OVERHEAD_BYTES
                            + " bytes per key. Split the transaction");
        }
        bytes += more;
    }

    /** Discards the writes, so that {@link #commit} only checks whether the reads were consistent. */
    public void discardWrites() {
        writes.clear();
    }

    /**
     * Commits the attempt.
     *
     * @return true if it committed; false if it did not commit, in which case the next attempt should start now
     */
    public CompletableFuture<Boolean> commit() {
        return new Commit(client)
                .run(reads, writes.values())
                .whenComplete((outcome, failure) ->
                        forgetCached(outcome != null && outcome.answer().getStatus() == Status.OK))
                .thenCompose(outcome -> outcome.answer().getStatus() == Status.OK
                        ? acknowledge(outcome.answer().getTimestamp()).thenApply(past -> true)
                        : prepareAnother(outcome.range(), outcome.answer()).thenApply(paused -> false));
    }

    private void forgetCached(boolean isCommitted) {
        cached.forEach((cache, keys) -> keys.stream()
                .filter(key -> !isCommitted || writes.containsKey(key))
                .forEach(cache::forget));
    }

    private CompletableFuture<Void> acknowledge(long committedAt) {
        timestamp = committedAt;
        long newest = reads.stream().mapToLong(Page::newest).reduce(committedAt, Math::max);
        if (newest == 0) {
            return Futures.done();
        }
        return client.caller
                .time
                .awaitPast(newest, client.caller.retryBackoff())
                .exceptionally(failure -> {
                    Throwable cause = Futures.cause(failure);
                    throw committedAt == 0
                            ? new CompletionException(cause)
                            : new PaxosException.OutcomeUnknown(
                                    "the transaction is committed, but views may not see it yet: "
                                            + cause.getMessage());
                });
    }

    private CompletableFuture<Void> prepareAnother(int range, Answer refusal) {
        reads.clear();
        readsByKey.clear();
        writes.clear();
        cached.clear();
        bytes = 0;
        scanned = 0;

        if (retryBackoff.isOver()) {
            return failedFuture(giveUp(range, refusal));
        }
        if (refusal.hasHolder()) {
            Futures.logFailure(client.transactionResolver.onBlocked(range, refusal.getHolder(), retryBackoff));
        }
        Groups groups = client.caller.groups;
        return retryBackoff
                .pauseAfterConflict(groups.nanoTime() - attemptNanos)
                .thenRun(() -> attemptNanos = groups.nanoTime());
    }

    private RuntimeException giveUp(int range, Answer refusal) {
        return switch (refusal.getStatus()) {
            case CHANGED, HELD ->
                new RangesException.Conflict(
                        retryBackoff.giveUp("the transaction conflicted with others, most recently at "
                                + Span.show(refusal.getKeys(0)) + " in range " + range
                                + ". Nothing was written. Make the transaction shorter, or use a view if it only"
                                + " reads"));
            case AHEAD -> Caller.ahead(range, refusal, retryBackoff);
            case MOVED ->
                new PaxosException.Unavailable(
                        retryBackoff.giveUp(RangeClient.moved(range, "a key of the transaction")));
            default ->
                new PaxosException.Unavailable(
                        retryBackoff.giveUp("the two-phase commit across the transaction's ranges took more than 2 s"));
        };
    }
}
