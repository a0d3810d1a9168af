package dev.multipaxos.testkit.contract;

import static dev.multipaxos.testkit.contract.StorageBench.BOOTSTRAP_RECORD;
import static dev.multipaxos.testkit.contract.StorageBench.GROUP;
import static dev.multipaxos.testkit.contract.StorageBench.NODE;
import static dev.multipaxos.testkit.contract.StorageBench.OTHER_GROUP;
import static dev.multipaxos.testkit.contract.StorageBench.refused;
import static dev.multipaxos.testkit.contract.StoredRecord.assertPrefix;
import static dev.multipaxos.testkit.contract.StoredRecord.assertSame;
import static dev.multipaxos.testkit.contract.StoredRecord.sequence;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.testkit.contract.StorageBench.Started;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the write and recovery guarantees of {@link DurableStorage}. Its superclasses {@link DurableReadContract} and
 * {@link DurableTrimContract} test reading and trimming. Extend this class to verify your own storage:
 *
 * <pre>{@code
 * class MyStorageTest extends DurableStorageContract {
 *     @TempDir
 *     Path places;
 *
 *     private int made;
 *
 *     @Override
 *     protected StoragePlace newPlace() {
 *         Path directory = places.resolve("place-" + ++made);
 *         return () -> new MyStorage(directory);
 *     }
 * }
 * }</pre>
 *
 * <p>Override {@link StoragePlace#crash} to simulate a power loss and {@link StoragePlace#breakDevice} to simulate a
 * device failure. If you do not override these methods, the tests that need them are reported as aborted. Each failure
 * message begins with the rule of the contract that was violated.
 *
 * <p>A missing fsync fails a test only if {@code crash} discards data that the operating system has not yet written to
 * the device. Unless the tests see evidence of that, one of them is aborted with the message "fsync is not proved".
 */
@Timeout(120)
public abstract class DurableStorageContract extends DurableTrimContract {

    /** The number of repetitions of each crash test, because the effect of a crash is random. */
    private static final int CRASHES = 20;

    /** Creates the test suite. */
    protected DurableStorageContract() {}

    // ---- identity ----

    @Test
    void the_first_open_formats_the_storage_and_later_opens_keep_its_identity() throws Exception {
        StoragePlace place = newPlace();
        Started first = bench.start(place);
        assertTrue(first.identity().formatted(), "open: an empty storage is formatted");
        assertNotEquals(0, first.identity().storageId(), "Identity.storageId: is not 0");
        assertEquals(1, first.identity().bootCount(), "Identity.bootCount: is 1 at the first open");
        assertSame(List.of(), first.replayed(), "replay: a new storage has no records");

        Started again = first;
        for (int boot = 2; boot <= 4; boot++) {
            again = bench.restart(again, place);
            assertFalse(again.identity().formatted(), "Identity.formatted: is true only at the first open");
            assertEquals(
                    first.identity().storageId(),
                    again.identity().storageId(),
                    "Identity.storageId: is chosen when the storage is formatted and is the same at every open");
            assertEquals(boot, again.identity().bootCount(), "Identity.bootCount: increases by 1 with every open");
        }
    }

    @Test
    void two_storages_have_different_ids() throws Exception {
        assertNotEquals(
                bench.start(newPlace()).identity().storageId(),
                bench.start(newPlace()).identity().storageId(),
                "Identity.storageId: is random, so that peers can detect that a node's disk was replaced");
    }

    @Test
    void open_rejects_another_node_or_founding_record_without_side_effects() throws Exception {
        StoragePlace place = newPlace();
        Started first = bench.start(place);
        List<StoredRecord> written = sequence(GROUP, 1, 3, 50);
        first.appendAndSync(written);
        first.storage().close();

        StorageException node = refused(
                () -> place.storage().open(NODE + 1, BOOTSTRAP_RECORD),
                "open: rejects a storage that belongs to another node");
        StorageException foundation = refused(
                () -> place.storage().open(NODE, Bytes.utf8("other founders")),
                "open: rejects a storage with a different founding record");
        StorageException longer = refused(
                () -> place.storage().open(NODE, Bytes.utf8(BOOTSTRAP_RECORD.toUtf8() + "!")),
                "open: the founding record is compared byte by byte");

        assertEquals(
                Code.FOREIGN, node.code(), "StorageException.code: is FOREIGN if the storage belongs to another node");
        assertEquals(
                Code.FOREIGN, foundation.code(), "StorageException.code: is FOREIGN if the founding record differs");
        assertEquals(Code.FOREIGN, longer.code(), "StorageException.code: is FOREIGN if the founding record differs");
        Started again = bench.start(place);
        assertEquals(2, again.identity().bootCount(), "open: a rejected open has no effect");
        assertSame(written, again.replayed(), "open: a rejected open has no effect");
    }

    @Test
    void replacing_the_founding_record_keeps_all_other_data() throws Exception {
        StoragePlace place = newPlace();
        Bytes reported = place.storage().foundingRecord();
        Assumptions.assumeTrue(reported != null, "this storage does not report its founding record");
        assertEquals(Bytes.EMPTY, reported, "foundingRecord: is empty for an empty storage");
        Started first = bench.start(place);
        assertEquals(
                BOOTSTRAP_RECORD,
                first.storage().foundingRecord(),
                "foundingRecord: is available while the storage is open");
        List<StoredRecord> written = sequence(GROUP, 1, 3, 50);
        first.appendAndSync(written);

        Bytes replacement = Bytes.utf8("four founders, after all");
        first.storage().foundAnew(replacement);
        first.appendAndSync(sequence(GROUP, 4, 5, 50));
        first.storage().close();

        assertEquals(replacement, place.storage().foundingRecord(), "foundAnew: takes effect at the next open");
        refused(() -> place.storage().open(NODE, BOOTSTRAP_RECORD), "foundAnew: takes effect at the next open");
        DurableStorage again = place.storage();
        DurableStorage.Identity identity = again.open(NODE, replacement);
        assertEquals(first.identity().storageId(), identity.storageId(), "foundAnew: keeps the storage id");
        assertEquals(2, identity.bootCount(), "foundAnew: keeps the boot count");
        assertSame(sequence(GROUP, 1, 5, 50), StorageBench.replay(again), "foundAnew: keeps the records");
        again.close();
    }

    @Test
    void the_stored_requirements_are_available_before_replay() throws Exception {
        StoragePlace place = newPlace();
        Started first = bench.start(place);
        assertEquals(Bytes.EMPTY, first.storage().required(), "required: is empty until require is called");
        first.appendAndSync(sequence(GROUP, 1, 3, 50));

        first.storage().require(Bytes.utf8("one"));
        first.storage().require(Bytes.utf8("two"));
        Bytes kept = first.storage().required();
        Assumptions.assumeTrue(kept.length() > 0, "this storage does not store requirements");
        first.appendAndSync(sequence(GROUP, 4, 5, 50));
        first.storage().close();

        DurableStorage again = place.storage();
        assertEquals(
                first.identity().storageId(),
                again.open(NODE, BOOTSTRAP_RECORD).storageId(),
                "require: keeps the storage id");
        assertEquals(Bytes.utf8("two"), again.required(), "require: the next open reports the last value");
        assertSame(sequence(GROUP, 1, 5, 50), StorageBench.replay(again), "require: keeps the records");
        again.close();
    }

    @Test
    @SuppressWarnings("ReferenceEquality")
    void a_second_open_is_rejected_until_the_first_is_closed() throws Exception {
        StoragePlace place = newPlace();
        Started first = bench.start(place);
        first.appendAndSync(sequence(GROUP, 1, 1, 10));

        DurableStorage second = place.storage();
        boolean itself = second == first.storage();
        if (!itself) {
            StorageException refusal =
                    refused(() -> second.open(NODE, BOOTSTRAP_RECORD), "open: is rejected while the storage is in use");
            assertEquals(Code.IN_USE, refusal.code(), "StorageException.code: is IN_USE if the storage is in use");
            second.close();
            DurableStorage third = place.storage();
            refused(
                    () -> third.open(NODE, BOOTSTRAP_RECORD),
                    "close: after a rejected open, does not release the current user's storage");
        } else {
            assertThrows(
                    Exception.class,
                    () -> second.open(NODE, BOOTSTRAP_RECORD),
                    "open: is rejected while the storage is in use");
        }

        first.appendAndSync(sequence(GROUP, 2, 2, 10));
        Started again = bench.restart(first, place);
        assertSame(
                sequence(GROUP, 1, 2, 10), again.replayed(), "open: a rejected open does not disturb the current user");
        assertEquals(2, again.identity().bootCount(), "open: a rejected open has no effect");
    }

    // ---- written records ----

    @Test
    void replay_returns_records_unchanged_in_append_order() throws Exception {
        StoragePlace place = newPlace();
        List<StoredRecord> written = new ArrayList<>();
        for (int kind : new int[] {1, 2, 127, 128, 255}) {
            for (int group : new int[] {GROUP, Integer.MAX_VALUE, OTHER_GROUP}) {
                Bytes body = Bytes.utf8("kind " + kind + " of group " + group);
                written.add(new StoredRecord(group, kind, 0, 0, body));
                written.add(new StoredRecord(group, kind, Long.MAX_VALUE - kind, Long.MAX_VALUE - kind, body));
                written.add(new StoredRecord(group, kind, kind, kind + 3, body));
            }
        }
        Started first = bench.start(place);
        first.appendAndSync(written);

        String rule = "replay: visits records in the order in which they were appended, as given to append";
        assertSame(written, bench.restart(first, place).replayed(), rule);
    }

    @Test
    void replay_concatenates_heads_and_bodies_of_any_size() throws Exception {
        StoragePlace place = newPlace();
        List<StoredRecord> written = new ArrayList<>();
        Started first = bench.start(place);
        long slot = 0;
        for (int bytes : new int[] {0, 1, 2, 7, 8, 9, 511, 512, 513, 4095, 4096, 4097, 65_536, recordBytesMax()}) {
            for (int head : new int[] {0, Math.min(1, bytes), bytes / 2, bytes}) {
                StoredRecord record = StoredRecord.of(GROUP, ++slot, bytes);
                record.appendTo(
                        first.storage(), record.inLargerArray(0, head), record.inLargerArray(head, bytes - head));
                written.add(record);
                if (bytes == recordBytesMax()) {
                    break; // one record of the maximum size is enough
                }
            }
            first.storage().sync();
        }

        String rule = "RecordVisitor: the body is the concatenation of the appended head and body";
        assertSame(written, bench.restart(first, place).replayed(), rule);
    }

    @Test
    void the_storage_does_not_modify_the_callers_buffers() throws Exception {
        Started started = bench.start(newPlace());
        byte[] head = StoredRecord.of(GROUP, 1, 300).body().toArray();
        byte[] body = StoredRecord.of(GROUP, 2, 5_000).body().toArray();
        byte[] bootstrapRecord = BOOTSTRAP_RECORD.toArray();
        for (int i = 1; i <= 10; i++) {
            started.storage().append(GROUP, 1, i, i, 1, NODE, Bytes.wrap(head, 10, 200), Bytes.wrap(body, 100, 4_000));
        }
        started.storage().sync();

        assertEquals(StoredRecord.of(GROUP, 1, 300).body(), Bytes.wrap(head), "append: does not modify the head");
        assertEquals(
                StoredRecord.of(GROUP, 2, 5_000).body(),
                Bytes.wrap(body),
                "append: does not modify the body, which is shared with network frames");
        assertEquals(Bytes.wrap(bootstrapRecord), BOOTSTRAP_RECORD, "open: does not modify the founding record");
    }

    @Test
    void a_long_journal_is_complete_after_each_of_several_restarts() throws Exception {
        StoragePlace place = newPlace();
        List<StoredRecord> written = new ArrayList<>();
        Started started = bench.start(place);
        for (int incarnation = 0; incarnation < 4; incarnation++) {
            assertSame(written, started.replayed(), "replay: visits all appended records, oldest first");
            for (int batch = 0; batch < 50; batch++) {
                List<StoredRecord> records = sequence(GROUP, written.size() + 1, written.size() + 20, 200 + 7 * batch);
                started.appendAndSync(records);
                written.addAll(records);
            }
            started = bench.restart(started, place);
        }
        assertSame(written, started.replayed(), "replay: visits all appended records, oldest first");
    }

    @Test
    void bodies_from_a_replay_may_be_retained() throws Exception {
        StoragePlace place = newPlace();
        Started first = bench.start(place);
        List<StoredRecord> written = sequence(GROUP, 1, 200, 1_000);
        first.appendAndSync(written);
        Started again = bench.restart(first, place);
        again.appendAndSync(sequence(GROUP, 201, 400, 1_000));
        again.read(GROUP, 1, 400, Long.MAX_VALUE);

        assertSame(written, again.replayed(), "RecordVisitor.body: may be retained");
    }

    @Test
    void replay_propagates_a_visitors_exception() throws Exception {
        StoragePlace place = newPlace();
        Started first = bench.start(place);
        first.appendAndSync(sequence(GROUP, 1, 3, 10));
        first.storage().close();
        DurableStorage again = bench.opened(place);

        StorageException thrown = refused(
                () -> again.replay((group, kind, from, to, body) -> {
                    throw new IOException("the visitor rejects this record");
                }),
                "RecordVisitor: an exception for an invalid record is propagated");
        assertTrue(
                thrown.toString().contains("the visitor rejects this record"),
                "RecordVisitor: its exception is propagated, but the message is missing from " + thrown);
    }

    // ---- durability ----

    @Test
    void close_keeps_synced_records_and_loses_only_a_suffix() throws Exception {
        StoragePlace place = newPlace();
        Started first = bench.start(place);
        List<StoredRecord> written = sequence(GROUP, 1, 40, 100);
        first.appendAndSync(written.subList(0, 10));
        first.append(written.subList(10, 40));

        List<StoredRecord> found = bench.restart(first, place).replayed();
        assertPrefix(found, written, "replay: unsynced records may be lost, but only from the end");
        assertTrue(
                found.size() >= 10, "sync: makes all appended records durable; records lost: " + (10 - found.size()));
    }

    @Test
    void a_crash_keeps_synced_records_and_loses_only_a_suffix() throws Exception {
        for (int crash = 0; crash < CRASHES; crash++) {
            StoragePlace place = newPlace();
            Started started = bench.start(place);
            List<StoredRecord> written = sequence(GROUP, 1, 60, 100 + 300 * crash);
            List<StoredRecord> expected = new ArrayList<>();
            int synced = 0;
            for (int i = 0; i < crash; i++) {
                started.appendAndSync(written.subList(synced, synced + 2));
                synced += 2;
            }
            expected.addAll(written.subList(0, synced));
            expected.addAll(written.subList(synced, synced + 15));
            started.append(written.subList(synced, synced + 15));
            long position = started.storage().durablePosition();

            Started after = bench.crash(started, place);
            assertPrefix(after.replayed(), expected, "replay: truncates a torn tail and keeps all records before it");
            assertTrue(
                    after.replayed().size() >= synced,
                    "sync: makes all appended records durable; " + synced + " records were synced, "
                            + after.replayed().size() + " are left after a crash");
            assertEquals(
                    started.identity().storageId(),
                    after.identity().storageId(),
                    "Identity.storageId: survives a crash");
            assertEquals(2, after.identity().bootCount(), "Identity.bootCount: includes an open that ended in a crash");
            assertTrue(
                    after.storage().durablePosition() >= position,
                    "durablePosition: never decreases, but did in a crash: " + position + " before, "
                            + after.storage().durablePosition() + " after");
            after.storage().close();
        }
    }

    /**
     * Reports whether the other crash tests may have proved nothing about fsync. If a crash only ends the process, the
     * operating system keeps all that was written, and so the same records survive each time.
     */
    @Test
    void fsync_is_tested_by_crashes_that_lose_a_random_part_of_the_unsynced_data() throws Exception {
        Set<Integer> survivors = new HashSet<>();
        for (int crash = 0; crash < CRASHES && survivors.size() < 2; crash++) {
            StoragePlace place = newPlace();
            Started started = bench.start(place);
            started.append(sequence(GROUP, 1, 15, 5_000));
            Started after = bench.crash(started, place);
            survivors.add(after.replayed().size());
            after.storage().close();
        }
        Assumptions.assumeTrue(
                survivors.size() > 1,
                "fsync is not proved: every crash kept the same records, as the end of a process would. A storage"
                        + " without fsync passes all tests, unless StoragePlace.crash discards the data that the"
                        + " operating system has not written to the device");
    }

    @Test
    void replayed_records_survive_the_next_crash_and_new_records_follow_them() throws Exception {
        for (int crash = 0; crash < CRASHES; crash++) {
            StoragePlace place = newPlace();
            Started started = bench.start(place);
            started.append(sequence(GROUP, 1, 5 + crash, 700));
            Started second = bench.crash(started, place);
            List<StoredRecord> visited = second.replayed();
            Started third = bench.crash(second, place);
            assertSame(visited, third.replayed(), "replay: all visited records are durable when it returns");

            List<StoredRecord> later = sequence(GROUP, 100, 103, 90);
            third.appendAndSync(later);
            List<StoredRecord> all = new ArrayList<>(visited);
            all.addAll(later);
            Started fourth = bench.crash(third, place);
            assertSame(all, fourth.replayed(), "append: adds a record after all earlier records");
            fourth.storage().close();
        }
    }

    @Test
    void the_durable_position_never_decreases_and_advances_with_synced_records() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        long before = started.storage().durablePosition();
        for (int incarnation = 0; incarnation < 3; incarnation++) {
            for (int batch = 1; batch <= 20; batch++) {
                started.append(sequence(GROUP, batch, batch, 3_000));
                started.storage().sync();
                long after = started.storage().durablePosition();
                assertTrue(after > before, "durablePosition: advances with every synced record");
                before = after;
                started.storage().idle();
                started.storage().sync();
                assertTrue(started.storage().durablePosition() >= before, "durablePosition: never decreases");
                before = started.storage().durablePosition();
            }
            started = bench.restart(started, place);
            assertTrue(
                    started.storage().durablePosition() >= before,
                    "durablePosition: never decreases, even across a restart");
            before = started.storage().durablePosition();
        }
    }

    @Test
    void the_durable_position_counts_bytes() throws Exception {
        Started started = bench.start(newPlace());
        long before = started.storage().durablePosition();
        started.appendAndSync(sequence(GROUP, 1, 10, 10_000));

        long advance = started.storage().durablePosition() - before;
        assertTrue(
                advance >= 100_000,
                "durablePosition: is measured in bytes, which tell the node when to take a snapshot, but 10 records of"
                        + " 10,000 bytes advanced it by " + advance);
    }

    @Test
    void idle_adds_no_record_and_repeated_calls_do_not_write() throws Exception {
        StoragePlace place = newPlace();
        Started first = bench.start(place);
        List<StoredRecord> written = sequence(GROUP, 1, 10, 100);
        for (StoredRecord record : written) {
            first.appendAndSync(List.of(record));
            first.storage().idle();
        }
        long marked = first.storage().durablePosition();
        for (int i = 0; i < 1_000; i++) {
            first.storage().idle();
        }
        assertEquals(marked, first.storage().durablePosition(), "idle: does not write again if no record was appended");
        assertSame(written, bench.restart(first, place).replayed(), "idle: may write a marker, but adds no record");
    }

    // ---- errors and closing ----

    @Test
    void after_a_failure_every_write_throws_the_same_error_and_no_record_becomes_durable() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        List<StoredRecord> durable = sequence(GROUP, 1, 5, 100);
        started.appendAndSync(durable);
        long position = started.storage().durablePosition();
        place.breakDevice();

        StorageException failure = refused(
                () -> started.appendAndSync(sequence(GROUP, 6, 6, 100)),
                "sync: throws if the appended records cannot be made durable");
        for (int i = 0; i < 3; i++) {
            String rule = "after a failure, every later call throws the same error: ";
            StoredRecord next = StoredRecord.of(GROUP, 7, 100);
            DurableStorage failed = started.storage();
            assertAlike(failure, refused(() -> next.appendTo(failed), rule + "append"), rule + "append");
            assertAlike(failure, refused(failed::sync, rule + "sync"), rule + "sync");
            assertAlike(failure, refused(failed::idle, rule + "idle"), rule + "idle");
            assertAlike(failure, refused(() -> failed.trim(GROUP, 1, 0, 0), rule + "trim"), rule + "trim");
        }
        assertEquals(
                position, started.storage().durablePosition(), "after a failure the durable position does not advance");
        assertSame(
                durable,
                started.read(GROUP, 1, 100, Long.MAX_VALUE).found(),
                "read: returns the durable records even after a failure");
    }

    private static void assertAlike(StorageException first, StorageException later, String rule) {
        assertEquals(first.code(), later.code(), rule);
        assertEquals(first.getMessage(), later.getMessage(), rule);
    }

    @Test
    void close_may_be_called_at_any_time_and_repeatedly() throws Exception {
        StoragePlace place = newPlace();
        place.storage().close();
        Started first = bench.start(place);
        first.appendAndSync(sequence(GROUP, 1, 1, 10));
        first.storage().close();
        first.storage().close();
        Started again = bench.start(place);
        assertSame(sequence(GROUP, 1, 1, 10), again.replayed(), "close: releases the storage and keeps its data");
    }

    @Test
    void a_closed_storage_rejects_all_calls() throws Exception {
        StoragePlace place = newPlace();
        Started first = bench.start(place);
        List<StoredRecord> written = sequence(GROUP, 1, 2, 10);
        first.appendAndSync(written);
        DurableStorage closed = first.storage();
        closed.close();
        StoredRecord late = StoredRecord.of(GROUP, 3, 10);

        assertThrows(Exception.class, () -> late.appendTo(closed), "close: a later append is rejected");
        assertThrows(Exception.class, closed::sync, "close: a later sync is rejected");
        assertThrows(Exception.class, () -> first.read(GROUP, 1, 3, 100), "close: a later read is rejected");
        Started again = bench.start(place);
        assertSame(written, again.replayed(), "close: no record is written afterwards");
    }

    @AfterEach
    void close_all_storages() {
        bench.closeAll();
    }
}
