package dev.multipaxos.storage;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage.RecordVisitor;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.directory.MemoryDisk;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Test records, and helpers that append and replay them. */
@SuppressWarnings({"exports", "missing-explicit-ctor"}) // Public only for tests in other packages.
public final class Fixture {
    public static final int NODE = 7;
    public static final Bytes FOUNDING = Bytes.utf8("three founders");
    public static final int SEGMENT_BYTES = FileStorage.SEGMENT_BYTES_MIN;

    private Fixture() {}

    /** A record as a visitor sees it. */
    public record Stored(int group, int kind, long slotFrom, long slotTo, Bytes body) {
        public static Stored of(int group, long slot, int bytes) {
            byte[] body = new byte[bytes];
            new SplittableRandom(31 * slot + bytes).nextBytes(body);
            return new Stored(group, 2, slot, slot, Bytes.wrap(body));
        }

        public void appendTo(FileStorage storage) throws StorageException {
            int cut = body.length() / 3;
            storage.append(
                    group, kind, slotFrom, slotTo, 5, NODE, body.slice(0, cut), body.slice(cut, body.length() - cut));
        }
    }

    /** A possible loss, as it is reported to a visitor. */
    public record Lost(int group, long slotFrom, long slotTo, long round, int node) {
        public boolean covers(Stored record) {
            return group == record.group() && slotFrom <= record.slotFrom() && record.slotTo() <= slotTo;
        }
    }

    /** A visitor that records corruption and lets the replay continue. */
    public static final class TolerantVisitor implements RecordVisitor {
        public final List<Stored> found = new ArrayList<>();
        public final List<Lost> lost = new ArrayList<>();

        @Override
        public void record(int group, int kind, long slotFrom, long slotTo, Bytes body) {
            found.add(new Stored(group, kind, slotFrom, slotTo, body));
        }

        @Override
        public void damaged(int group, long slotFrom, long slotTo, long round, int node) {
            lost.add(new Lost(group, slotFrom, slotTo, round, node));
        }
    }

    /** Opens and replays a storage, tolerating corruption. */
    public static TolerantVisitor startToleratingCorruption(FileStorage storage) throws StorageException {
        TolerantVisitor visitor = new TolerantVisitor();
        storage.open(NODE, FOUNDING);
        storage.replay(visitor);
        return visitor;
    }

    /** Creates a storage on an in-memory disk. The storage preallocates segments on the calling thread. */
    public static FileStorage on(MemoryDisk disk) {
        return FileStorage.on(disk, Runnable::run, disk.ids::nextLong).withSegmentBytes(SEGMENT_BYTES);
    }

    /** {@return the storage, with encryption unless the keys are null} */
    public static FileStorage with(@Nullable Keys keys, FileStorage storage) {
        return keys == null ? storage : storage.withKeys(keys);
    }

    public static LongSupplier ids(long seed) {
        return new SplittableRandom(seed)::nextLong;
    }

    /** Opens and replays a storage. */
    public static List<Stored> start(FileStorage storage) throws StorageException {
        storage.open(NODE, FOUNDING);
        return replay(storage);
    }

    public static List<Stored> replay(FileStorage storage) throws StorageException {
        List<Stored> found = new ArrayList<>();
        storage.replay((group, kind, from, to, body) -> found.add(new Stored(group, kind, from, to, body)));
        return found;
    }

    /** Opens, replays and closes a storage. */
    public static List<Stored> contents(MemoryDisk disk) throws StorageException {
        try (FileStorage storage = on(disk)) {
            return start(storage);
        }
    }

    /**
     * {@return a disk that contains the batches} The last batch is synced, but no later batch header marks it as
     * durable.
     */
    public static MemoryDisk written(List<List<Stored>> batches) throws StorageException {
        return written(batches, SEGMENT_BYTES);
    }

    /** {@return a disk that is written as in {@link #written(List)}, but with the given segment size} */
    public static MemoryDisk written(List<List<Stored>> batches, int segmentBytes) throws StorageException {
        MemoryDisk disk = new MemoryDisk();
        try (FileStorage storage = on(disk).withSegmentBytes(segmentBytes)) {
            start(storage);
            for (List<Stored> batch : batches) {
                for (Stored record : batch) {
                    record.appendTo(storage);
                }
                storage.sync();
            }
        }
        return disk;
    }

    public static List<Stored> flat(List<List<Stored>> batches) {
        return batches.stream().flatMap(List::stream).toList();
    }
}
