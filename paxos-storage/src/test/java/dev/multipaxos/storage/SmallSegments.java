package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.spi.DiskSpace.Level;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.directory.MemoryDisk;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Base class for tests with a few records per segment. Background tasks run only when the test runs them. */
// This class is public only for tests in other packages.
@SuppressWarnings({"exports", "missing-explicit-ctor", "this-escape"})
public abstract class SmallSegments {
    public MemoryDisk disk = new MemoryDisk();
    public final Queue<Runnable> background = new ArrayDeque<>();
    public FileStorage storage = fresh();
    public long slot;

    public FileStorage fresh() {
        return FileStorage.on(disk, background::add, disk.ids::nextLong).withSegmentBytes(Fixture.SEGMENT_BYTES);
    }

    @BeforeEach
    void start() throws Exception {
        Fixture.start(storage);
    }

    @AfterEach
    void close() {
        storage.close();
    }

    /** Appends and syncs records of 3,000 bytes. Two of them fit into a segment. */
    public void write(int group, int records) throws Exception {
        for (int i = 0; i < records; i++) {
            Stored.of(group, ++slot, 3_000).appendTo(storage);
            storage.sync();
        }
    }

    public void trim(int group, long upTo) throws StorageException {
        storage.trim(group, upTo, storage.durablePosition(), 0);
    }

    public void runBackgroundTasks() {
        for (Runnable next = background.poll(); next != null; next = background.poll()) {
            next.run();
        }
    }

    List<Stored> restart() throws Exception {
        storage.close();
        background.clear();
        storage = fresh();
        return Fixture.start(storage);
    }

    Fixture.TolerantVisitor restartToleratingCorruption() throws StorageException {
        storage.close();
        storage = fresh();
        return Fixture.startToleratingCorruption(storage);
    }

    /** Makes free space low, so that all trimmed files are deleted instead of reused. */
    void almostFull() throws Exception {
        disk.capacity = disk.used() + 10 * Fixture.SEGMENT_BYTES;
        storage.idle();
        assertThat(storage.space().level()).isNotEqualTo(Level.PLENTY);
    }
}
