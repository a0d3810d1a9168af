package dev.multipaxos.testkit.contract;

import static dev.multipaxos.testkit.contract.StorageBench.GROUP;
import static dev.multipaxos.testkit.contract.StorageBench.OTHER_GROUP;
import static dev.multipaxos.testkit.contract.StorageBench.refused;
import static dev.multipaxos.testkit.contract.StoredRecord.sequence;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.SnapshotStore.Reader;
import dev.multipaxos.spi.SnapshotStore.Writer;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.testkit.contract.StorageBench.Started;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the guarantees of {@link SnapshotStore}. To verify the snapshots of your own storage, write a subclass of this
 * class in addition to your subclass of {@link DurableStorageContract}. Both subclasses can use the same {@link
 * StoragePlace} implementation, which provides the <i>location</i> of the stored data.
 *
 * <p>Some tests need a location that can simulate a power loss ({@link StoragePlace#crash}), a failed snapshot write
 * ({@link StoragePlace#failNextSnapshot}) or corruption ({@link StoragePlace#damageSnapshot}). If the location cannot
 * simulate a fault, the tests that need that fault are reported as aborted. Each failure message begins with the rule
 * of the contract that was violated.
 */
@Timeout(120)
public abstract class SnapshotStoreContract {
    private static final int[] SIZES = {0, 1, 511, 4096, 65_535, 65_536, 65_537, 131_072, 300_001, 5_000_000};

    /** The number of repetitions of each crash test, because the effect of a crash is random. */
    private static final int CRASHES = 20;

    private final StorageBench bench = new StorageBench();

    /** Creates the test suite. */
    protected SnapshotStoreContract() {}

    /**
     * Creates an empty storage location.
     *
     * @return a location in which no storage was ever opened
     * @throws Exception if it cannot be created
     */
    protected abstract StoragePlace newPlace() throws Exception;

    @AfterEach
    void closeAll() {
        bench.closeAll();
    }

    private static byte[] content(long slot, int bytes) {
        byte[] content = new byte[bytes];
        new SplittableRandom(slot).nextBytes(content);
        return content;
    }

    private static Writer written(SnapshotStore store, int group, long slot, byte[] content) throws StorageException {
        Writer writer = store.create(group, slot);
        int piece = Math.max(1, content.length / 7);
        for (int at = 0; at < content.length; at += piece) {
            byte[] reused = Arrays.copyOfRange(content, at - Math.min(at, 3), Math.min(at + piece, content.length));
            writer.write(reused, Math.min(at, 3), reused.length - Math.min(at, 3));
            Arrays.fill(reused, (byte) 0x55);
        }
        return writer;
    }

    private static SnapshotStore.Id commit(SnapshotStore store, int group, long slot, byte[] content)
            throws StorageException {
        try (Writer writer = written(store, group, slot, content)) {
            return writer.commit();
        }
    }

    private static byte[] read(SnapshotStore store, SnapshotStore.Id id, int maxBytes) throws StorageException {
        try (Reader reader = opened(store, id)) {
            return read(reader, maxBytes);
        }
    }

    private static Reader opened(SnapshotStore store, SnapshotStore.@Nullable Id id) throws StorageException {
        assertNotNull(id, "latest: returns a committed snapshot");
        Reader reader = store.open(Objects.requireNonNull(id));
        assertNotNull(reader, "open: opens an existing snapshot");
        assertEquals(id, Objects.requireNonNull(reader).id(), "Reader.id: is the id of the opened snapshot");
        return reader;
    }

    private static byte[] read(Reader reader, int maxBytes) throws StorageException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        Bytes part = reader.read(0, maxBytes);
        while (part.length() > 0) {
            all.writeBytes(part.toArray());
            assertTrue(part.length() <= maxBytes, "Reader.read: returns at most maxBytes");
            assertTrue(
                    part.length() == maxBytes || all.size() == reader.id().bytes(),
                    "Reader.read: returns fewer bytes only at the end");
            part = reader.read(all.size(), maxBytes);
        }
        return all.toByteArray();
    }

    private static void assertContent(byte[] expected, byte[] found, String rule) {
        assertEquals(expected.length, found.length, rule + ": length");
        assertEquals(-1, Arrays.mismatch(expected, found), rule + ": offset of the first wrong byte");
    }

    // ---- content ----

    @Test
    void a_snapshot_of_any_size_is_read_back_unchanged_before_and_after_a_restart() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        long slot = 0;
        for (int bytes : SIZES) {
            slot += 10;
            byte[] content = content(slot, bytes);
            CRC32C checksum = new CRC32C();
            checksum.update(content);
            SnapshotStore store = started.storage().snapshots();

            SnapshotStore.Id id;
            try (Writer writer = written(store, GROUP, slot, content)) {
                assertEquals(bytes, writer.position(), "Writer.position: is the number of bytes written");
                id = writer.commit();
            }
            SnapshotStore.Id expected = new SnapshotStore.Id(GROUP, slot, bytes, (int) checksum.getValue());
            assertEquals(expected, id, "Id: consists of the group, the slot, the length and the CRC-32C of all bytes");
            assertEquals(id, store.latest(GROUP), "Writer.commit: makes the snapshot the latest");
            assertContent(content, read(store, id, 100_000), "Reader.read: returns the written bytes");

            started = bench.restart(started, place);
            store = started.storage().snapshots();
            assertEquals(id, store.latest(GROUP), "Writer.commit: makes the snapshot durable");
            assertContent(
                    content, read(store, id, 1_000_003), "Reader.read: returns the written bytes after a restart");
        }
    }

    @Test
    void a_snapshot_can_be_read_from_any_offset() throws Exception {
        SnapshotStore store = bench.start(newPlace()).storage().snapshots();
        byte[] content = content(1, 200_000);
        SnapshotStore.Id id = commit(store, GROUP, 1, content);
        SplittableRandom random = new SplittableRandom(1);
        try (Reader reader = opened(store, id)) {
            for (int i = 0; i < 200; i++) {
                int from = random.nextInt(content.length);
                int maxBytes = 1 + random.nextInt(100_000);
                assertContent(
                        Arrays.copyOfRange(content, from, Math.min(from + maxBytes, content.length)),
                        reader.read(from, maxBytes).toArray(),
                        "Reader.read: returns the bytes at offset " + from + " with maxBytes " + maxBytes);
            }
            assertEquals(0, reader.read(content.length, 10).length(), "Reader.read: returns no bytes at the end");
            assertEquals(
                    0,
                    reader.read(content.length + 100_000L, 10).length(),
                    "Reader.read: returns no bytes past the end");
            SnapshotStore.verify(reader);
        }
    }

    @Test
    void the_same_content_has_the_same_id_in_another_storage() throws Exception {
        byte[] content = content(1, 100_000);
        assertEquals(
                commit(bench.start(newPlace()).storage().snapshots(), GROUP, 77, content),
                commit(bench.start(newPlace()).storage().snapshots(), GROUP, 77, content),
                "Id: depends on the content and not on the location, so that a copy can be recognized");
    }

    // ---- visibility and lifetime ----

    @Test
    void a_snapshot_is_not_visible_before_commit() throws Exception {
        SnapshotStore store = bench.start(newPlace()).storage().snapshots();
        assertNull(store.latest(GROUP), "latest: returns null if there is no snapshot");
        try (Writer writer = written(store, GROUP, 5, content(5, 100_000))) {
            assertNull(store.latest(GROUP), "Writer: the snapshot is not visible before commit");
            assertEquals(100_000, writer.position(), "Writer.position: is the number of bytes written");
        }
        assertNull(store.latest(GROUP), "Writer.close: discards an uncommitted snapshot");
        assertNull(
                store.open(new SnapshotStore.Id(GROUP, 5, 100_000, 0)),
                "open: returns null if the snapshot does not exist");
    }

    @Test
    void an_abandoned_write_keeps_the_older_snapshot() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        byte[] content = content(5, 70_000);
        SnapshotStore.Id id = commit(started.storage().snapshots(), GROUP, 5, content);
        written(started.storage().snapshots(), GROUP, 9, content(9, 70_000)).close();
        Writer open = written(started.storage().snapshots(), GROUP, 10, content(10, 70_000));
        assertEquals(id, started.storage().snapshots().latest(GROUP), "Writer.close: discards an uncommitted snapshot");

        started = bench.restart(started, place);
        assertEquals(
                id,
                started.storage().snapshots().latest(GROUP),
                "Writer: an uncommitted snapshot does not survive a restart");
        assertContent(
                content, read(started.storage().snapshots(), id, 10_000), "Reader.read: returns the written bytes");
        refused(open::commit, "close: a commit is rejected after the storage is closed");
        open.close();
        assertEquals(
                id,
                started.storage().snapshots().latest(GROUP),
                "Writer: a writer from before a restart has no effect");
    }

    @Test
    void latest_returns_the_newest_snapshot_of_each_group() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        SnapshotStore store = started.storage().snapshots();
        commit(store, GROUP, 5, content(5, 1_000));
        SnapshotStore.Id other = commit(store, OTHER_GROUP, 4, content(4, 2_000));
        SnapshotStore.Id newer = commit(store, GROUP, 1_000_000, content(6, 3_000));
        SnapshotStore.Id late = commit(store, GROUP, 7, content(7, 4_000));
        assertNotEquals(newer, late);
        assertEquals(newer, store.latest(GROUP), "latest: returns the snapshot with the highest slot");
        assertEquals(other, store.latest(OTHER_GROUP), "latest: is separate for each group");
        SnapshotStore.Id again = commit(store, GROUP, 1_000_000, content(8, 5_000));
        assertEquals(
                again, store.latest(GROUP), "Writer.commit: of two snapshots for the same slot, the later one wins");

        store = bench.restart(started, place).storage().snapshots();
        assertEquals(again, store.latest(GROUP), "latest: returns the newest snapshot after a restart");
        assertEquals(other, store.latest(OTHER_GROUP), "latest: is separate for each group after a restart");
        assertContent(content(4, 2_000), read(store, other, 999), "Reader.read: returns the written bytes");
    }

    @Test
    void a_superseded_snapshot_stays_until_its_last_reader_closes() throws Exception {
        SnapshotStore store = bench.start(newPlace()).storage().snapshots();
        byte[] content = content(5, 200_000);
        SnapshotStore.Id old = commit(store, GROUP, 5, content);
        Reader first = opened(store, old);
        Reader second = opened(store, old);
        SnapshotStore.Id next = commit(store, GROUP, 6, content(6, 100));

        assertEquals(next, store.latest(GROUP), "Writer.commit: makes the snapshot the latest");
        assertContent(content, read(first, 50_000), "Reader: a snapshot is kept while it is open");
        first.close();
        first.close();
        assertContent(content, read(second, 50_000), "Reader: a snapshot is kept while any of its readers is open");
        second.close();
        assertNull(store.open(old), "Writer.commit: older snapshots are removed when their last reader closes");
        assertEquals(next, store.latest(GROUP), "Reader.close: removes only the superseded snapshot");
    }

    @Test
    void several_snapshots_are_written_and_read_concurrently() throws Exception {
        SnapshotStore store = bench.start(newPlace()).storage().snapshots();
        ExecutorService threads = Executors.newFixedThreadPool(3);
        try {
            List<Future<?>> running = new ArrayList<>();
            for (int group = 1; group <= 3; group++) {
                int mine = group;
                Callable<?> work = () -> {
                    for (int slot = 1; slot <= 10; slot++) {
                        byte[] content = content(100L * mine + slot, 30_000 * slot);
                        SnapshotStore.Id id = commit(store, mine, slot, content);
                        assertContent(content, read(store, id, 65_536), "SnapshotStore: is thread-safe");
                    }
                    return null;
                };
                running.add(threads.submit(work));
            }
            for (Future<?> one : running) {
                one.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    // ---- failures ----

    @Test
    void a_crash_leaves_the_old_or_the_new_snapshot_intact() throws Exception {
        for (int crash = 0; crash < CRASHES; crash++) {
            StoragePlace place = newPlace();
            Started started = bench.start(place);
            SnapshotStore store = started.storage().snapshots();
            byte[] content = content(crash, 20_000 * crash);
            SnapshotStore.Id id = commit(store, GROUP, 5, content);
            Writer unfinished = written(store, GROUP, 6, content(6, 10_000 * crash));
            assertTrue(unfinished.position() >= 0);

            started = bench.crash(started, place);
            assertEquals(
                    id,
                    started.storage().snapshots().latest(GROUP),
                    "Writer.commit: makes the snapshot and its name durable");
            assertContent(
                    content,
                    read(started.storage().snapshots(), id, 65_536),
                    "Writer.commit: makes the snapshot durable");
            started.storage().close();
        }
    }

    @Test
    void a_write_failure_affects_only_that_snapshot() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        DurableStorage storage = started.storage();
        SnapshotStore store = storage.snapshots();
        SnapshotStore.Id old = commit(store, GROUP, 5, content(5, 100_000));
        place.failNextSnapshot();

        StorageException failure = refused(
                () -> commit(store, GROUP, 6, content(6, 100_000)), "Writer: throws if the snapshot cannot be written");
        assertEquals(
                Code.IO_FAILED, failure.code(), "StorageException.code: is IO_FAILED if a snapshot cannot be written");
        assertEquals(old, store.latest(GROUP), "SnapshotStore: the older snapshot is still the latest after a failure");
        started.appendAndSync(sequence(GROUP, 1, 3, 50));
        SnapshotStore.Id next = commit(store, GROUP, 7, content(7, 100_000));
        assertEquals(next, store.latest(GROUP), "SnapshotStore: a failure does not affect the next snapshot");
        Started again = bench.restart(started, place);
        StoredRecord.assertSame(
                sequence(GROUP, 1, 3, 50), again.replayed(), "SnapshotStore: a failure does not affect the journal");
        assertEquals(next, again.storage().snapshots().latest(GROUP), "Writer.commit: makes the snapshot durable");
    }

    @Test
    void a_corrupt_snapshot_fails_verification_and_is_no_longer_the_latest() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        SnapshotStore store = started.storage().snapshots();
        SnapshotStore.Id id = commit(store, GROUP, 5, content(5, 200_000));
        SnapshotStore.Id other = commit(store, OTHER_GROUP, 5, content(6, 200_000));
        place.damageSnapshot(GROUP);

        try (Reader reader = opened(store, id)) {
            StorageException found =
                    refused(() -> SnapshotStore.verify(reader), "verify: throws if the snapshot is corrupt");
            assertEquals(Code.DAMAGED, found.code(), "StorageException.code: is DAMAGED for corrupt content");
        }
        StorageException none = refused(() -> store.latest(GROUP), "latest: throws if all snapshots are corrupt");
        assertEquals(Code.DAMAGED, none.code(), "StorageException.code: is DAMAGED if all snapshots are corrupt");
        assertContent(
                content(6, 200_000),
                read(store, other, 65_536),
                "Reader.read: is not affected by corruption in another group");

        SnapshotStore.Id lower = commit(store, GROUP, 4, content(4, 100));
        assertEquals(lower, store.latest(GROUP), "latest: returns the newest intact snapshot");
        SnapshotStore.Id again = commit(store, GROUP, 5, content(7, 100));
        assertEquals(
                again,
                bench.restart(started, place).storage().snapshots().latest(GROUP),
                "Writer.commit: replaces a corrupt snapshot of the same slot");
    }

    @Test
    void a_temporarily_unreadable_snapshot_is_kept_and_becomes_the_latest_again() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        SnapshotStore store = started.storage().snapshots();
        byte[] content = content(5, 200_000);
        SnapshotStore.Id id = commit(store, GROUP, 5, content);
        assertNull(store.readAgain(GROUP), "readAgain: returns null if there is no snapshot to retry");
        try (Reader reader = opened(store, id)) {
            place.failSnapshotReads(true);
            StorageException unread =
                    refused(() -> SnapshotStore.verify(reader), "Reader.read: throws on an I/O error");
            assertEquals(
                    Code.IO_FAILED, unread.code(), "StorageException.code: a failed read is IO_FAILED, not DAMAGED");
        }
        StorageException none =
                refused(() -> store.latest(GROUP), "latest: throws if the newest snapshot is unreadable");
        assertEquals(Code.IO_FAILED, none.code(), "StorageException.code: is IO_FAILED for an unreadable snapshot");

        place.failSnapshotReads(false);
        SnapshotStore.Id older = commit(store, GROUP, 4, content(4, 100));
        assertEquals(older, store.latest(GROUP), "latest: skips an unreadable snapshot until readAgain has retried it");
        assertEquals(id, store.readAgain(GROUP), "readAgain: returns the newest snapshot that is readable again");
        assertEquals(id, store.latest(GROUP), "latest: returns a snapshot that is readable again");
        assertContent(content, read(store, id, 65_536), "Reader.read: returns the written bytes");
        assertNull(store.readAgain(GROUP), "readAgain: returns null if no snapshot is left to retry");
        assertEquals(
                id,
                bench.restart(started, place).storage().snapshots().latest(GROUP),
                "SnapshotStore: an older snapshot does not replace a temporarily unreadable snapshot");
    }

    @Test
    void a_later_snapshot_replaces_an_unreadable_snapshot() throws Exception {
        StoragePlace place = newPlace();
        SnapshotStore store = bench.start(place).storage().snapshots();
        SnapshotStore.Id id = commit(store, GROUP, 5, content(5, 100_000));
        try (Reader reader = opened(store, id)) {
            place.failSnapshotReads(true);
            refused(() -> SnapshotStore.verify(reader), "Reader.read: throws on an I/O error");
        }
        place.failSnapshotReads(false);
        SnapshotStore.Id next = commit(store, GROUP, 6, content(6, 100));
        assertEquals(next, store.latest(GROUP), "Writer.commit: makes the snapshot the latest");
        assertNull(store.readAgain(GROUP), "Writer.commit: removes older snapshots, including unreadable ones");
    }

    @Test
    void a_closed_storage_rejects_snapshot_reads_and_writes() throws Exception {
        Started started = bench.start(newPlace());
        SnapshotStore store = started.storage().snapshots();
        SnapshotStore.Id id = commit(store, GROUP, 5, content(5, 200_000));
        Reader reader = opened(store, id);
        Writer writer = written(store, GROUP, 6, content(6, 200_000));
        started.storage().close();

        refused(() -> writer.write(new byte[100_000], 0, 100_000), "close: later writes are rejected");
        refused(() -> reader.read(0, 10), "close: later reads are rejected");
        refused(() -> store.create(GROUP, 7), "close: later writes are rejected");
        refused(() -> store.latest(GROUP), "close: later reads are rejected");
        refused(() -> store.readAgain(GROUP), "close: later reads are rejected");
        refused(() -> store.open(id), "close: later reads are rejected");
        writer.close();
        reader.close();
    }

    @Test
    void remove_deletes_only_the_snapshots_of_the_given_group() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.startForHost(place);
        SnapshotStore store = started.storage().snapshots();
        SnapshotStore.Id other = commit(store, OTHER_GROUP, 5, content(5, 100));
        SnapshotStore.Id id = commit(store, GROUP, 5, content(5, 100));
        try (Writer writer = store.createOnTrial(GROUP, 6)) {
            writer.commit();
        }

        store.remove(GROUP);
        store.remove(GROUP);

        assertNull(store.open(id), "remove: a deleted snapshot cannot be opened");
        store = bench.restart(started, place).storage().snapshots();
        assertNull(store.latest(GROUP), "remove: deletes all snapshots of the group");
        assertNull(store.onTrial(GROUP), "remove: also deletes the unverified snapshot");
        assertEquals(other, store.latest(OTHER_GROUP), "remove: keeps the snapshots of other groups");
    }

    @Test
    void remove_keeps_an_open_snapshot_until_its_reader_closes() throws Exception {
        SnapshotStore store = bench.startForHost(newPlace()).storage().snapshots();
        byte[] content = content(5, 200_000);
        try (Reader reader = opened(store, commit(store, GROUP, 5, content))) {
            store.remove(GROUP);
            assertTrue(Arrays.equals(content, read(reader, 50_000)), "remove: an open snapshot stays readable");
        }
        assertNull(store.latest(GROUP), "remove: an open snapshot is deleted when its last reader closes");
    }
}
