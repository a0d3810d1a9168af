package dev.multipaxos.ranges.machine;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import dev.multipaxos.ManagedStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.ranges.RangeStore;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.StoredRange;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A replica of a range that keeps its state in a store on disk. It runs a {@link RangeMachine}, so its results, digests
 * and snapshots equal those of a replica in the heap. Changes collect in a cache. They are written in batches, and only
 * between two slots. The apply thread and the timer of {@link DiskRanges} both lock this object, so they never use it
 * concurrently.
 */
final class DiskRange implements ManagedStateMachine<Request, Response> {

    /**
     * Once the unwritten changes reach this size, they are written without waiting for the timer. Each write thus stays
     * small, and does not delay the range for long.
     */
    private static final long BATCH_BYTES = 4 << 20;

    private static final long RECLAIMED_BYTES_MIN = 1 << 20;

    /** On average, a digest reads at most this much from the store. */
    private static final long DIGESTED_BYTES_MEAN = 256 << 10;

    private final DiskRanges ranges;
    private final RangeStore.Open store;
    private final int number;
    private final RangeMachine machine;
    private final AtomicLong durableSlot = new AtomicLong();

    private Generation generation;
    private long slot;
    private long writtenSlot;
    private long accountedBytes;
    private long peakBytes; // the range's largest size since the store last reclaimed its space
    private boolean isInSlot;
    private boolean isWriteDue;
    private boolean wasUsed; // since the last tick
    private boolean isClosed;

    /** After a failed write, the cache no longer knows which of its contents are in the store. */
    private @Nullable Throwable failure;

    DiskRange(DiskRanges ranges, RangeStore.Open store, int number, RangeMachine machine) {
        this.ranges = ranges;
        this.store = store;
        this.number = number;
        this.machine = machine;
        this.generation = emptyGeneration(store, 1);
    }

    private Generation emptyGeneration(RangeStore.Reader reader, int generationNumber) {
        return new Generation(
                reader,
                number,
                StoredRange.newBuilder().setGeneration(generationNumber).build());
    }

    @Override
    public @Nullable Path storeDirectory() {
        return ranges.storeDirectory();
    }

    @Override
    public synchronized long open(Consumer<Entry> entries) throws IOException {
        if (ranges.onOpened(number, this)) {
            store.flush().join();
        }
        Bytes row = store.get(Rows.prefix(number, 0));
        if (row == null) {
            machine.replaceState(new RangeState(machine.state().span, generation.versions));
        } else {
            StoredRange head = generation.rows.parse(row, StoredRange.parser());
            generation = new Generation(store, number, head);
            machine.replaceState(RangeState.restore(head.getState().newInput(), generation.versions, () -> {}));
            generation.readEntries(entries);
            slot = head.getSlot();
        }
        writtenSlot = slot;
        durableSlot.set(slot);
        deleteOtherGenerations();
        return row == null ? LOST : slot;
    }

    private void deleteOtherGenerations() {
        deleteIfAny(Rows.prefix(number, 1), Rows.prefix(number, generation.number));
        deleteIfAny(Rows.prefix(number, generation.number + 1), Rows.prefix(number + 1, 0));
    }

    private void deleteIfAny(Bytes from, Bytes to) {
        if (!store.scan(from, to, false, 1).isEmpty()) {
            store.delete(from, to);
        }
    }

    @Override
    public synchronized Response apply(Context at, Request command) {
        checkHealthy();
        isInSlot = true;
        peakBytes = Math.max(peakBytes, generation.versions.bytes());
        return machine.apply(at, command);
    }

    @Override
    public synchronized void executed(long executedSlot, List<Entry> changed) {
        generation.changeEntries(changed);
        slot = executedSlot;
        isInSlot = false;
        if (isWriteDue || generation.chains.changedBytes() >= BATCH_BYTES) {
            write();
        }
        afterUse();
    }

    @Override
    public synchronized Response query(Request query) {
        checkHealthy();
        Response response = machine.query(query);
        if (!query.hasDescribe()) {
            afterUse();
        }
        return response;
    }

    /**
     * Computes only some digests of a large range. A host may have hundreds of ranges, and could not read a sample of
     * each in every interval. The slot decides, so all replicas in stores compute the same digests.
     */
    @Override
    public synchronized OptionalLong digest(Context at) {
        checkHealthy();
        double draw = new SplittableRandom(~at.slot()).nextDouble(); // The slot itself selects the sample.
        return draw * machine.state().digestedBytes() < DIGESTED_BYTES_MEAN ? machine.digest(at) : OptionalLong.empty();
    }

    private void afterUse() {
        wasUsed = true;
        account();
        if (!isInSlot && ranges.mustEvict(accountedBytes)) {
            evict();
        }
    }

    private void account() {
        RangeState state = machine.state();
        long bytes = isClosed ? 0 : generation.chains.cachedBytes() + (state.giving == null ? state.recent.bytes() : 0);
        ranges.onCacheResized(bytes - accountedBytes);
        accountedBytes = bytes;
    }

    private void evict() {
        write();
        generation.chains.evict();
        if (machine.state().giving == null) {
            machine.state().recent.clear();
        }
        account();
    }

    /** Writes the changes, and frees the cache if the range is idle and other ranges need the memory. */
    synchronized void tick() {
        if (isInSlot) {
            isWriteDue = true;
        } else if (!isClosed && failure == null) {
            write();
            reclaimIfShrunk();
            if (!wasUsed && accountedBytes > 0 && ranges.isCacheTight()) {
                evict();
            }
        }
        wasUsed = false;
    }

    /**
     * Asks the store to free disk space after the range has shrunk considerably. A store that receives few writes might
     * otherwise keep the deleted data indefinitely.
     */
    private void reclaimIfShrunk() {
        long bytes = generation.versions.bytes();
        if (peakBytes > 3 * bytes + RECLAIMED_BYTES_MIN) {
            peakBytes = bytes;
            store.reclaim(Rows.prefix(number, 0), Rows.prefix(number + 1, 0));
        }
    }

    private void write() {
        checkHealthy();
        isWriteDue = false;
        if (slot != writtenSlot) {
            writeWithHead();
        }
    }

    private void writeWithHead() {
        try {
            ByteString.Output state = ByteString.newOutput();
            machine.state().snapshot(List.of(), 0).writeTo(state);
            StoredRange head = generation
                    .save()
                    .setSlot(slot)
                    .setState(state.toByteString())
                    .build();
            List<RangeStore.Row> batch = generation.rows.takeBatch();
            batch.add(new RangeStore.Row(Rows.prefix(number, 0), Bytes.wrap(head.toByteArray())));
            store.write(batch);
            writtenSlot = slot;
        } catch (IOException e) {
            throw new UncheckedIOException(e); // The stream is in memory.
        } catch (RuntimeException | Error e) {
            failure = e;
            throw e;
        }
    }

    private void checkHealthy() {
        if (failure != null) {
            throw new StoreFailedException(
                    failure instanceof StoreFailedException
                            ? String.valueOf(failure.getMessage())
                            : "a write to " + store + " has failed with " + failure + ". Restart this server",
                    failure);
        }
    }

    @Override
    public synchronized CompletableFuture<?> requestFlush() {
        write();
        long written = slot;
        return written <= durableSlot.get()
                ? completedFuture(true)
                : store.flush().thenRun(() -> durableSlot.accumulateAndGet(written, Math::max));
    }

    @Override
    public long durableSlot() {
        return durableSlot.get();
    }

    @Override
    public synchronized Snapshot snapshot() {
        write();
        RangeStore.Reader frozen = store.snapshot();
        Versions versions = emptyGeneration(frozen, generation.number).versions;
        return new StoreSnapshot(frozen, machine.state().snapshot(versions.all(), generation.versions.count()));
    }

    private record StoreSnapshot(RangeStore.Reader frozen, Snapshot content) implements Snapshot, AutoCloseable {
        @Override
        public void writeTo(OutputStream out) throws IOException {
            content.writeTo(out);
        }

        @Override
        public void close() {
            frozen.close();
        }
    }

    /**
     * Writes the snapshot under a new key prefix (a generation), and then switches to that prefix in one write. A crash
     * before that write keeps the old state.
     */
    @Override
    public void install(long installedSlot, List<Entry> entries, InputStream in) throws IOException {
        deleteOtherGenerations();
        Generation next = emptyGeneration(store, generation.number + 1);
        RangeState state = RangeState.restore(in, next.versions, () -> {
            if (next.chains.cachedBytes() >= Math.min(BATCH_BYTES, ranges.cacheBytes)) {
                next.save();
                store.write(next.rows.takeBatch());
                next.chains.evict();
            }
        });
        next.changeEntries(entries);
        synchronized (this) {
            generation = next;
            machine.replaceState(state);
            slot = installedSlot;
            writeWithHead();
            evict();
        }
        deleteOtherGenerations();
        store.flush().join();
        durableSlot.accumulateAndGet(installedSlot, Math::max);
    }

    /** Discards the changes that are not written yet. The journal still has their commands. */
    @Override
    public synchronized void close() {
        isClosed = true;
        account();
        ranges.onClosed(number, this);
    }
}
