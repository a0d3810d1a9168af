package dev.multipaxos.ranges.client;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.CheckFailedException;
import dev.multipaxos.ranges.proto.RangesProto.CounterStep;
import dev.multipaxos.ranges.proto.RangesProto.Update;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Counters;
import dev.multipaxos.ranges.wire.Span;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The reads, buffered writes and updates of one attempt at a transaction. An update is a {@code require} or {@code add}
 * on the number that a key holds. Thread-safe, so that reads can run concurrently. A read sees the changes that were
 * made before the read was started.
 */
public final class Attempt implements Source {

    /**
     * The maximum transaction size. It is chosen so that each range's part of a transaction fits into a command of 1
     * MiB.
     */
    public static final int BYTES_MAX = 1_000_000;

    public static final int SCANNED_MAX = 10_000;

    /** The maximum size of a read, write or update in a command, excluding its keys and value. */
    private static final int OVERHEAD_BYTES = 24;

    /**
     * The maximum number of times that a read waits for a key that another transaction has locked for writing.
     * Afterwards the read ignores the pending write, although the conflict check at commit time then usually fails.
     */
    private static final int WAITS_MAX = 4;

    /** The operations that a commit sends to the ranges. Writes and updates are sorted by key. */
    record Operations(List<Page> reads, List<Version> writes, List<Update> updates) {}

    private record Cached(Cache cache, ByteString key) {}

    private final RangeClient client;
    private final boolean isFirst;

    private final List<Page> reads = new ArrayList<>();
    private final Map<ByteString, Page> readsByKey = new TreeMap<>(Span.ORDER);
    private final NavigableMap<ByteString, Version> writes = new TreeMap<>(Span.ORDER);

    /** If a key is also in {@code writes}, that write came after the update and replaces its result. */
    private final NavigableMap<ByteString, Update.Builder> updates = new TreeMap<>(Span.ORDER);

    private final List<Cached> cached = new ArrayList<>();
    private long bytes;
    private int scanned;

    Attempt(RangeClient client, boolean isFirst) {
        this.client = client;
        this.isFirst = isFirst;
    }

    /** Reads one key. The first attempt uses the cache, if there is one. */
    public CompletableFuture<Optional<ByteString>> get(ByteString key, @Nullable Cache cache) {
        List<CounterStep> additions;
        synchronized (this) {
            Version written = writes.get(key);
            if (written != null) {
                return completedFuture(written.hasValue() ? Optional.of(written.getValue()) : Optional.empty());
            }
            additions = additions(updates.get(key));
        }
        return stored(key, cache)
                .thenApply(page -> additions.isEmpty()
                        ? page.value()
                        : Optional.of(Counters.apply(key, page.value().orElse(null), additions)));
    }

    @Override
    public CompletableFuture<List<Optional<ByteString>>> getAll(List<ByteString> keys, @Nullable Cache cache) {
        return Futures.inWindows(keys, key -> get(key, cache));
    }

    private static List<CounterStep> additions(Update.@Nullable Builder update) {
        return update == null || !update.getWrites()
                ? List.of()
                : update.getStepsList().stream().filter(CounterStep::hasAdd).toList();
    }

    /** Reads the stored value of a key. All reads of a key in one attempt return the same value. */
    private CompletableFuture<Page> stored(ByteString key, @Nullable Cache cache) {
        synchronized (this) {
            Page before = readsByKey.get(key);
            if (before != null) {
                return completedFuture(before);
            }
            note(key, cache);
        }
        return (cache != null && isFirst ? cache.get(key) : fetch(Span.of(key), 1))
                .thenApply(page -> remember(key, page));
    }

    private synchronized Page remember(ByteString key, Page page) {
        return readsByKey.computeIfAbsent(key, first -> {
            relyOn(page);
            return page;
        });
    }

    /** Reads a page that includes the transaction's own changes, as of the time at which the page arrives. */
    @Override
    public CompletableFuture<Page> read(Span keys, int limit) {
        return fetch(keys, Math.min(limit, scansLeft())).thenApply(this::merge);
    }

    private synchronized int scansLeft() {
        return SCANNED_MAX - scanned;
    }

    private synchronized Page merge(Page page) {
        if (page.versions().size() > scansLeft()) {
            throw new IllegalArgumentException("the scans of a transaction may fetch at most " + SCANNED_MAX
                    + " keys, and each scan fetches at least 16 if available. Give the scans end keys,"
                    + " use a view for large reads, or split the transaction");
        }
        scanned += page.versions().size();
        relyOn(page);
        Map<ByteString, Version> merged = new TreeMap<>(Span.ORDER);
        page.versions().forEach(version -> merged.put(version.getKey(), version));
        updates.subMap(page.keys().start(), page.keys().end()).forEach((key, update) -> {
            if (update.getWrites()) {
                merged.put(key, write(key, Counters.apply(key, valueOf(merged.get(key)), additions(update))));
            }
        });
        merged.putAll(writes.subMap(page.keys().start(), page.keys().end()));
        List<Version> present =
                merged.values().stream().filter(Version::hasValue).toList();
        return new Page(page.keys(), present, page.timestamp(), page.newest());
    }

    /**
     * The first attempt reads from the leader without waiting for a quorum to confirm the read. A stale result is
     * harmless, because the commit checks the reads for conflicts.
     */
    private CompletableFuture<Page> fetch(Span keys, int limit) {
        Groups.Reach reach = isFirst ? Groups.Reach.LEADER : Groups.Reach.LINEARIZABLE;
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
    public synchronized void put(ByteString key, @Nullable ByteString value, @Nullable Cache cache) {
        Version version = write(key, value);
        Version before = writes.get(key);
        grow(version.getSerializedSize() + (before == null ? OVERHEAD_BYTES : -before.getSerializedSize()));
        writes.put(key, version);
        updates.computeIfPresent(key, (same, update) -> update.setWrites(false));
        note(key, cache);
    }

    /**
     * Buffers one {@code require} or {@code add} on a key.
     *
     * @throws CheckFailedException if the step fails on a value that this attempt has written
     */
    public synchronized void update(ByteString key, CounterStep step, @Nullable Cache cache) {
        Version written = writes.get(key);
        if (written != null) {
            ByteString result = Counters.apply(key, valueOf(written), List.of(step));
            if (step.hasAdd()) {
                put(key, result, cache);
            }
            return;
        }
        grow(key.size() + OVERHEAD_BYTES);
        Update.Builder update =
                updates.computeIfAbsent(key, first -> Update.newBuilder().setKey(key));
        update.addSteps(step).setWrites(update.getWrites() || step.hasAdd());
        note(key, cache);
    }

    private static Version write(ByteString key, @Nullable ByteString value) {
        Version.Builder write = Version.newBuilder().setKey(key);
        return value == null ? write.build() : write.setValue(value).build();
    }

    private static @Nullable ByteString valueOf(@Nullable Version version) {
        return version != null && version.hasValue() ? version.getValue() : null;
    }

    private void note(ByteString key, @Nullable Cache cache) {
        if (cache != null) {
            cached.add(new Cached(cache, key));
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

    /** Discards the writes and updates, so that a commit only checks whether the reads were consistent. */
    public synchronized void discardWrites() {
        writes.clear();
        updates.clear();
    }

    /**
     * {@return the operations to commit} Normally the ranges evaluate the updates. In two cases, this client reads the
     * keys and evaluates the updates itself. The first case is that some host does not support format 2 of the
     * requests, which added updates. The second case is a read-only transaction. Its {@code require} checks must all
     * see the data of one moment, but different ranges would run them at different moments. In both cases, the future
     * fails with {@link CheckFailedException} if an update fails.
     */
    CompletableFuture<Operations> operations() {
        Operations all = copy();
        boolean changesData = !all.writes().isEmpty();
        for (Update update : all.updates()) {
            changesData |= update.getWrites();
        }
        if (all.updates().isEmpty() || (changesData && client.caller.hasFormat2())) {
            return completedFuture(all);
        } else if (client.routes.known(all.updates().get(0).getKey()) == null) {
            // Look up the key's range, because the directory's response also shows whether all hosts support format 2.
            return client.routes.find(all.updates().get(0).getKey()).thenCompose(found -> operations());
        }
        return Futures.inWindows(all.updates(), update -> stored(update.getKey(), null))
                .thenApply(pages -> evaluate(all.updates(), pages));
    }

    private synchronized Operations evaluate(List<Update> pending, List<Page> pages) {
        updates.clear();
        for (int i = 0; i < pending.size(); i++) {
            Update update = pending.get(i);
            ByteString result =
                    Counters.apply(update.getKey(), pages.get(i).value().orElse(null), update.getStepsList());
            if (update.getWrites()) {
                writes.put(update.getKey(), write(update.getKey(), result));
            }
        }
        return copy();
    }

    private synchronized Operations copy() {
        List<Update> built = new ArrayList<>(updates.size());
        updates.values().forEach(update -> built.add(update.build()));
        return new Operations(new ArrayList<>(reads), new ArrayList<>(writes.values()), built);
    }

    /** {@return the exception for an update that a range has rejected, given the version that the range found} */
    synchronized CheckFailedException failure(Version found) {
        try {
            Counters.apply(
                    found.getKey(),
                    valueOf(found),
                    requireNonNull(updates.get(found.getKey())).getStepsList());
        } catch (CheckFailedException e) {
            return e;
        }
        throw new IllegalStateException("a range has rejected a valid update of " + Span.show(found.getKey()));
    }

    /**
     * Invalidates the cached values of the keys that this attempt has changed. If the attempt did not commit, the
     * cached values that it has read may be stale, so those are invalidated too.
     */
    void forgetCached(boolean isCommitted) {
        List<Cached> stale;
        synchronized (this) {
            stale = new ArrayList<>(cached);
            stale.removeIf(one -> isCommitted && !writes.containsKey(one.key()) && !updates.containsKey(one.key()));
        }
        stale.forEach(one -> one.cache().forget(one.key()));
    }
}
