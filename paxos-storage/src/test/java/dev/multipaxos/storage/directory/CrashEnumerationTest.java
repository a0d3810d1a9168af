package dev.multipaxos.storage.directory;

import static dev.multipaxos.storage.Fixture.FOUNDING;
import static dev.multipaxos.storage.Fixture.NODE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage.GroupTrim;
import dev.multipaxos.spi.DurableStorage.Identity;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.CrashStates;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.Fixture;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.RecordedDisk;
import dev.multipaxos.storage.RecordedDisk.Force;
import dev.multipaxos.storage.RecordedDisk.Operation;
import dev.multipaxos.storage.RecordedDisk.SyncDirectory;
import dev.multipaxos.storage.Snapshots;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Crashes the storage after each operation of several workloads, and checks that it recovers from every state that the
 * crash can leave. Crashes during recovery are covered too. A mark is a journal position that is recorded as durable.
 * The tail is the data after the last mark, which recovery copies to a new segment. The reserve is a file that holds
 * space for use on a full disk. {@code -Dstorage.enumeration=full} tries more states.
 */
@Tag("long")
@Tag("slow")
@Tag("search")
class CrashEnumerationTest {
    private static final boolean FULL = "full".equals(System.getProperty("storage.enumeration"));

    private static final CrashStates.Effort FIRST = new CrashStates.Effort(12, FULL ? 1_000 : 100);

    private static final int GROUPS = 3;

    /** For one in this many recoveries, the test also simulates a second crash at each operation of the recovery. */
    private static final int NESTED_EVERY = FULL ? 5 : 50;

    private static final CrashStates.Effort NESTED =
            FULL ? new CrashStates.Effort(12, 20) : new CrashStates.Effort(5, 4);

    @Test
    void recovers_from_a_crash_while_formatting_and_writing_the_first_records() throws Exception {
        enumerate(25, PreallocationMode.AT_ONCE, (storageRun, slots) -> {
            storageRun.begin();
            storageRun.appendAndSync(slots, 1, 100);
            storageRun.end();
        });
    }

    @Test
    void recovers_from_a_crash_during_varied_batches_idle_marks_and_a_restart() throws Exception {
        enumerate(4_000, PreallocationMode.AT_ONCE, (storageRun, slots) -> {
            storageRun.begin();
            storageRun.appendAndSync(slots, 1, 10);
            storageRun.appendAndSync(slots, 6, 880); // 12 sectors
            storageRun.idle();
            storageRun.appendAndSync(slots, 2, 300);
            storageRun.append(slots, 1, 40); // never synced
            storageRun.end();
            storageRun.begin();
            storageRun.appendAndSync(slots, 2, 50);
            storageRun.idle();
            storageRun.end();
        });
    }

    @Test
    void recovers_from_a_crash_during_rotation_into_a_preallocated_segment() throws Exception {
        enumerate(1_000, PreallocationMode.AT_ONCE, CrashEnumerationTest::rotate);
    }

    @Test
    void recovers_from_a_crash_during_rotation_when_preallocation_is_delayed() throws Exception {
        enumerate(1_000, PreallocationMode.LATER, CrashEnumerationTest::rotate);
    }

    @Test
    void recovers_from_a_crash_during_rotation_into_a_segment_that_is_created_on_demand() throws Exception {
        enumerate(1_000, PreallocationMode.NEVER, CrashEnumerationTest::rotate);
    }

    /** Kills the process while a spare (preallocated) segment exists, so that the next process finds the spare. */
    private static void rotate(StorageRun storageRun, Slots slots) throws StorageException {
        storageRun.begin();
        for (int i = 0; i < 3; i++) {
            storageRun.appendAndSync(slots, 2, 1700);
        }
        storageRun.appendAndSync(slots, 1, 2000);
        storageRun.kill();
        storageRun.begin();
        storageRun.appendAndSync(slots, 3, 1700);
        storageRun.end();
    }

    @Test
    void recovers_from_a_crash_while_writing_a_record_larger_than_a_segment() throws Exception {
        enumerate(250, PreallocationMode.AT_ONCE, (storageRun, slots) -> {
            storageRun.begin();
            storageRun.appendAndSync(slots, 1, 30);
            storageRun.appendAndSync(slots, 1, 20_000);
            storageRun.appendAndSync(slots, 1, 30);
            storageRun.end();
        });
    }

    @Test
    void recovers_from_a_crash_during_a_trim_that_deletes_files_immediately() throws Exception {
        enumerate(400, PreallocationMode.AT_ONCE, CrashEnumerationTest::trim);
    }

    @Test
    void recovers_from_a_crash_during_a_trim_that_deletes_files_later() throws Exception {
        enumerate(400, PreallocationMode.LATER, CrashEnumerationTest::trim);
    }

    @Test
    void recovers_from_a_crash_during_a_trim_whose_process_exits_before_deleting_files() throws Exception {
        enumerate(400, PreallocationMode.NEVER, CrashEnumerationTest::trim);
    }

    /**
     * Trims three groups that share segments. Records that have no slot are appended again before each trim. The
     * workload also restarts the storage, and then trims records that were written before the restart.
     */
    private static void trim(StorageRun storageRun, Slots slots) throws StorageException {
        storageRun.begin();
        storageRun.restate();
        for (int i = 0; i < 3; i++) {
            storageRun.appendAndSync(slots, 2, 1700);
        }
        storageRun.trim(2);
        storageRun.appendAndSync(slots, 2, 1700);
        storageRun.trim(6);
        storageRun.append(slots, 1, 1700); // never synced
        storageRun.kill();
        storageRun.begin();
        assertThat(storageRun.gone).as("records that were trimmed").isPositive();
        storageRun.appendAndSync(slots, 2, 1700);
        storageRun.trim(8);
        storageRun.appendAndSync(slots, 1, 30);
        storageRun.end();
    }

    @Test
    void recovers_from_a_crash_during_a_compaction_in_which_groups_are_removed_copied_and_trimmed() throws Exception {
        enumerate(400, PreallocationMode.AT_ONCE, (storageRun, slots) -> {
            storageRun.begin();
            storageRun.restate();
            storageRun.appendAndSync(slots, 3, 40);
            storageRun.snapshot(3);
            for (int i = 0; i < 3; i++) {
                storageRun.appendAndSync(slots, 2, 1700);
            }
            storageRun.sweep(slots.last);
            storageRun.kill();
            storageRun.begin();
            assertThat(storageRun.gone).as("records that were trimmed").isPositive();
            storageRun.end();
        });
    }

    @Test
    void recovers_from_a_crash_while_trimmed_segments_are_reused_immediately() throws Exception {
        enumerate(2_000, PreallocationMode.AT_ONCE, CrashEnumerationTest::reuseSegments);
    }

    @Test
    void recovers_from_a_crash_while_trimmed_segments_are_reused_later() throws Exception {
        enumerate(2_000, PreallocationMode.LATER, CrashEnumerationTest::reuseSegments);
    }

    /**
     * Kills the process while it writes to a file that has been used twice before. At that time, no mark covers the
     * last records. The workload then trims the segment and reuses its file once more.
     */
    private static void reuseSegments(StorageRun storageRun, Slots slots) throws StorageException {
        storageRun.begin();
        for (int i = 0; i < 4; i++) {
            storageRun.appendAndSync(slots, 2, 1700);
        }
        for (int round = 0; round < 3; round++) {
            storageRun.trim(slots.last);
            for (int i = 0; i < 4; i++) {
                storageRun.appendAndSync(slots, 2, 1700);
            }
        }
        storageRun.appendAndSync(slots, 1, 300);
        assertThat(storageRun.usedBefore()).isTrue();
        storageRun.append(slots, 1, 900); // never synced
        storageRun.kill();
        storageRun.begin();
        assertThat(storageRun.gone).as("records that were trimmed").isPositive();
        storageRun.appendAndSync(slots, 3, 1700);
        storageRun.trim(slots.last);
        storageRun.appendAndSync(slots, 2, 1700);
        storageRun.idle();
        storageRun.end();
        storageRun.begin();
        storageRun.end();
    }

    @Test
    void recovers_from_a_crash_while_the_disk_fills_up_and_is_freed_again() throws Exception {
        enumerate(1_000, PreallocationMode.AT_ONCE, (storageRun, slots) -> {
            storageRun.begin();
            storageRun.appendAndSync(slots, 3, 1700); // creates the next segment and the reserve
            storageRun.fill();
            storageRun.appendAndSync(slots, 3, 1700);
            assertThat(storageRun.disk.files()).containsKey(DiskReserve.FILE);
            storageRun.appendAndSync(slots, 3, 1700);
            assertThat(storageRun.disk.files())
                    .as("the reserve has become a segment")
                    .doesNotContainKey(DiskReserve.FILE);
            storageRun.appendAndSync(slots, 1, 40);
            storageRun.free();
            for (int i = 0; i < 20; i++) {
                storageRun.idle();
            }
            assertThat(storageRun.disk.files()).containsKey(DiskReserve.FILE);
            storageRun.appendAndSync(slots, 4, 1700);
            storageRun.end();
        });
    }

    @Test
    void recovers_from_a_crash_while_a_start_on_a_full_disk_copies_the_tail_into_the_reserve() throws Exception {
        enumerate(1_000, PreallocationMode.AT_ONCE, (storageRun, slots) -> {
            storageRun.begin();
            storageRun.appendAndSync(slots, 3, 1700); // creates the next segment and the reserve
            storageRun.fill();
            storageRun.appendAndSync(slots, 3, 1700); // written to that segment; no mark follows
            storageRun.kill();
            assertThat(storageRun.disk.files()).containsKey(DiskReserve.FILE);
            storageRun.begin();
            assertThat(storageRun.disk.files().get(DiskReserve.FILE))
                    .as("the reserve has become a segment, and a new one has taken the space that was released")
                    .hasSizeBetween(DiskReserve.SMALL_BYTES, Fixture.SEGMENT_BYTES + DiskReserve.SMALL_BYTES - 1);
            storageRun.appendAndSync(slots, 1, 300);
            storageRun.free();
            storageRun.appendAndSync(slots, 3, 1700);
            storageRun.end();
        });
    }

    @Test
    void recovers_from_a_crash_during_a_snapshot_a_trim_and_a_tail_copy() throws Exception {
        enumerate(1_000, PreallocationMode.AT_ONCE, (storageRun, slots) -> {
            storageRun.begin();
            storageRun.restate();
            for (int i = 0; i < 3; i++) {
                storageRun.appendAndSync(slots, 2, 1700);
            }
            storageRun.snapshot(4);
            storageRun.trim(4);
            storageRun.appendAndSync(slots, 2, 1700);
            storageRun.snapshot(8);
            storageRun.trim(8);
            storageRun.appendAndSync(slots, 1, 1700); // no mark follows
            storageRun.kill();
            storageRun.begin();
            assertThat(storageRun.gone).as("records that were trimmed").isPositive();
            storageRun.appendAndSync(slots, 2, 1700);
            storageRun.snapshot(10);
            storageRun.trim(10);
            storageRun.end();
        });
    }

    @Test
    void recovers_from_a_crash_while_repairing_a_corrupt_copy_of_the_identity() throws Exception {
        StorageRun before =
                new StorageRun(new RecordedDisk(Map.of()), PreallocationMode.AT_ONCE, 0, ExpectedState.NOTHING, null);
        before.begin();
        before.appendAndSync(new Slots(0), 1, 100);
        before.end();
        SortedMap<String, byte[]> files = before.disk.files();
        Objects.requireNonNull(files.get(IdentityFile.FILE))[20] ^= 1;
        enumerate(
                10,
                new StorageRun(new RecordedDisk(files), PreallocationMode.AT_ONCE, 1, before.last, null),
                (storageRun, slots) -> {
                    storageRun.begin();
                    storageRun.end();
                });
    }

    /** The first run uses one key, the second run another key, and the third run no key. */
    @Test
    void recovers_from_a_crash_while_encryption_is_enabled_rotated_and_disabled() throws Exception {
        Keys keys = new Keys("2026", "2025");
        enumerate(
                300,
                new StorageRun(new RecordedDisk(Map.of()), PreallocationMode.AT_ONCE, 0, ExpectedState.NOTHING, keys),
                (storageRun, slots) -> {
                    storageRun.begin();
                    storageRun.appendAndSync(slots, 2, 1700);
                    storageRun.snapshot(1);
                    storageRun.appendAndSync(slots, 1, 1700); // no mark follows
                    storageRun.kill();
                    keys.current = "2026";
                    storageRun.begin();
                    storageRun.appendAndSync(slots, 1, 1700);
                    storageRun.idle();
                    storageRun.end();
                    keys.current = null;
                    storageRun.begin();
                    storageRun.appendAndSync(slots, 1, 300);
                    storageRun.end();
                });
    }

    @Test
    void the_enumeration_detects_an_omitted_file_fsync_or_directory_fsync() {
        for (Class<? extends Operation> without : List.of(Force.class, SyncDirectory.class)) {
            RecordedDisk disk = new RecordedDisk(Map.of());
            disk.leaveOut(without);
            assertThatThrownBy(() -> enumerate(
                            0,
                            new StorageRun(disk, PreallocationMode.AT_ONCE, 0, ExpectedState.NOTHING, null),
                            (storageRun, slots) -> {
                                storageRun.begin();
                                storageRun.appendAndSync(slots, 1, 100);
                                storageRun.end();
                            }))
                    .isInstanceOf(AssertionError.class)
                    .hasMessageContaining("crash after operation");
        }
    }

    // ---- the workloads ----

    private interface Workload {
        void run(StorageRun storageRun, Slots slots) throws StorageException;
    }

    /** When segments are preallocated: immediately on request, before the next record is appended, or never. */
    private enum PreallocationMode {
        AT_ONCE,
        LATER,
        NEVER
    }

    /** Creates records with consecutive slots. */
    private static final class Slots {
        private long last;

        Slots(long last) {
            this.last = last;
        }

        List<Stored> next(int records, int bytes) {
            List<Stored> next = new ArrayList<>();
            for (int i = 0; i < records; i++) {
                last++;
                next.add(Stored.of(1 + (int) (last % GROUPS), last, bytes));
            }
            return next;
        }
    }

    /**
     * The state that must be found after a crash.
     *
     * @param appended all records that may be found
     * @param acknowledged how many of the appended records must be found
     * @param position the last journal position that the storage reported
     * @param storageId the storage id, or 0 if the storage has not reported it yet
     * @param bootCount the last boot count that the storage reported
     * @param trimmed the lower and upper bounds of the slot up to which the groups have been trimmed
     * @param snapshot the snapshots that may be found
     * @param capacity the capacity of the disk, in bytes
     */
    private record ExpectedState(
            List<Stored> appended,
            int acknowledged,
            long position,
            long storageId,
            long bootCount,
            Trimmed trimmed,
            Snapshotted snapshot,
            long capacity) {
        static final ExpectedState NOTHING = new ExpectedState(
                List.of(), 0, 0, 0, 0, new Trimmed(0, 0, 0, 0, 0), new Snapshotted(0, 0), Long.MAX_VALUE);

        ExpectedState with(List<Stored> records, int durable, long end) {
            return new ExpectedState(records, durable, end, storageId, bootCount, trimmed, snapshot, capacity);
        }

        ExpectedState with(Identity identity) {
            return new ExpectedState(
                    appended,
                    acknowledged,
                    position,
                    identity.storageId(),
                    identity.bootCount(),
                    trimmed,
                    snapshot,
                    capacity);
        }

        ExpectedState with(Trimmed now) {
            return new ExpectedState(appended, acknowledged, position, storageId, bootCount, now, snapshot, capacity);
        }

        ExpectedState with(Snapshotted now) {
            return new ExpectedState(appended, acknowledged, position, storageId, bootCount, trimmed, now, capacity);
        }

        ExpectedState with(long bytes) {
            return new ExpectedState(appended, acknowledged, position, storageId, bootCount, trimmed, snapshot, bytes);
        }

        /** {@return how many of the oldest records may be missing} */
        int obsolete() {
            int count = 0;
            while (count < appended.size() && isObsolete(count)) {
                count++;
            }
            return count;
        }

        private boolean isObsolete(int at) {
            if (trimmed.swept() > 0) {
                return at < trimmed.swept();
            }
            long slot = appended.get(at).slotTo();
            boolean first = appended.get(at).group() <= trimmed.groups();
            return slot == 0
                    ? at < (first ? trimmed.restatedNow() : trimmed.restatedFrom())
                    : slot <= trimmed.upToAtMost();
        }
    }

    /**
     * How far all groups have been trimmed.
     *
     * @param upToAtLeast the slot of the last acknowledged trim
     * @param upToAtMost the slot of the last requested trim
     * @param restatedFrom the number of records that had been appended before the last completed trim began. A trim
     *     begins by appending fresh copies of the records that have no slot
     * @param groups the highest group whose trim has begun; the groups are trimmed in ascending order
     * @param restatedNow the number of records that had been appended before the trim in progress began
     * @param swept the number of records that had been appended before a compaction began; 0 if there was no
     *     compaction. A compaction removes group 1, copies the records of group 2 and trims group 3, so {@code
     *     upToAtLeast} and {@code upToAtMost} then apply only to group 3
     */
    private record Trimmed(
            long upToAtLeast, long upToAtMost, int restatedFrom, int groups, int restatedNow, int swept) {
        Trimmed(long upToAtLeast, long upToAtMost, int restatedFrom, int groups, int restatedNow) {
            this(upToAtLeast, upToAtMost, restatedFrom, groups, restatedNow, 0);
        }
    }

    /**
     * The snapshots of group 1 that may be found.
     *
     * @param committed the slot of the last committed snapshot, or 0 if there is none
     * @param begun the slot of a snapshot that is being written. This snapshot may be found instead of the committed
     *     snapshot
     */
    private record Snapshotted(long committed, long begun) {
        static byte[] content(long slot) {
            return Snapshots.content(slot, 600);
        }
    }

    /** Runs a storage on a recorded disk, and records the guarantees that the storage gives. */
    private static final class StorageRun {
        final RecordedDisk disk;
        final NavigableMap<Integer, ExpectedState> said =
                new TreeMap<>(); // keyed by the number of preceding disk operations
        private final PreallocationMode preallocationMode;
        private final @Nullable Keys keys;
        private final ArrayDeque<Runnable> background = new ArrayDeque<>();
        private final SplittableRandom ids;
        private FileStorage storage;
        private ExpectedState last;
        private int gone; // the number of trimmed records that were not found at the last start

        StorageRun(
                RecordedDisk disk,
                PreallocationMode preallocationMode,
                int depth,
                ExpectedState before,
                @Nullable Keys keys) {
            this.disk = disk;
            this.keys = keys;
            this.preallocationMode = preallocationMode;
            this.ids = new SplittableRandom(depth); // so that no id repeats
            this.last = before;
            this.storage = fresh();
            disk.limit(before.capacity());
            expect(before);
        }

        private FileStorage fresh() {
            Executor executor = preallocationMode == PreallocationMode.AT_ONCE ? Runnable::run : background::add;
            return Fixture.with(keys, FileStorage.on(disk, executor, ids::nextLong))
                    .withSegmentBytes(Fixture.SEGMENT_BYTES);
        }

        private void expect(ExpectedState next) {
            last = next;
            said.put(disk.operations().size(), next);
        }

        /** Starts the storage and checks the recovered state. */
        void begin() throws StorageException {
            storage = fresh();
            Identity identity = storage.open(NODE, FOUNDING);
            assertThat(identity.bootCount()).isGreaterThan(last.bootCount());
            if (last.storageId() != 0) {
                assertThat(identity.storageId()).isEqualTo(last.storageId());
            }
            expect(last.with(identity));
            boolean isSwept = last.trimmed().swept() > 0;
            for (int group = isSwept ? GROUPS : 1; group <= GROUPS; group++) {
                assertThat(storage.trimmedUpTo(group))
                        .isBetween(last.trimmed().upToAtLeast(), last.trimmed().upToAtMost());
            }
            List<Stored> found = Fixture.replay(storage);
            gone = found.isEmpty() ? 0 : last.appended().indexOf(found.get(0));
            assertThat(gone).isBetween(0, last.obsolete());
            assertThat(gone + found.size())
                    .isBetween(last.acknowledged(), last.appended().size());
            assertThat(found).isEqualTo(last.appended().subList(gone, gone + found.size()));
            if (isSwept) {
                checkCompaction(found);
            }
            acknowledged(last.appended().subList(0, gone + found.size()));
            checkSnapshot();
        }

        /**
         * Checks that a compaction took effect either for all groups or for none. It must not take effect before the
         * copied records are durable.
         */
        private void checkCompaction(List<Stored> found) {
            assertThat(storage.trimmedUpTo(2)).isZero();
            if (storage.trimmedUpTo(3) == 0) {
                assertThat(storage.trimmedUpTo(1)).isZero();
                assertThat(gone).isZero();
            } else {
                assertThat(storage.trimmedUpTo(1)).isEqualTo(GroupTrim.GONE);
                assertThat(found).containsAll(copies(last.trimmed().swept()));
            }
        }

        /**
         * {@return copies of group 2's records among the first {@code records} records} The copies have a different
         * kind, so that they can be distinguished from the originals.
         */
        private List<Stored> copies(int records) {
            return last.appended().stream()
                    .limit(records)
                    .filter(record -> record.group() == 2)
                    .map(record -> new Stored(2, 4, record.slotFrom(), record.slotTo(), record.body()))
                    .toList();
        }

        /** Removes group 1 and its snapshot, appends copies of group 2's records, and trims group 3. */
        void sweep(long upTo) throws StorageException {
            int from = last.appended().size();
            long position = storage.durablePosition();
            append(copies(from));
            expect(last.with(new Trimmed(0, upTo, 0, 0, 0, from)));
            storage.trimGroups(
                    List.of(
                            new GroupTrim(1, GroupTrim.GONE, position, 0),
                            new GroupTrim(2, 0, position, position),
                            new GroupTrim(3, upTo, position, 0)),
                    0);
            acknowledged(last.appended());
            expect(last.with(new Trimmed(upTo, upTo, 0, 0, 0, from)));
            expect(last.with(new Snapshotted(last.snapshot().committed(), 0)));
            storage.snapshots().remove(1);
        }

        private void checkSnapshot() throws StorageException {
            SnapshotStore.Id latest = storage.snapshots().latest(1);
            long slot = latest == null ? 0 : latest.slot();
            assertThat(slot).isIn(last.snapshot().committed(), last.snapshot().begun());
            if (latest != null) {
                assertThat(Snapshots.read(storage, latest)).isEqualTo(Snapshotted.content(slot));
                assertThat(storage.trimmedUpTo(1)).matches(upTo -> upTo <= slot || upTo == GroupTrim.GONE);
                expect(last.with(new Snapshotted(slot, slot)));
            }
        }

        /** Takes a snapshot that covers the log up to a slot. */
        void snapshot(long slot) throws StorageException {
            expect(last.with(new Snapshotted(last.snapshot().committed(), slot)));
            Snapshots.commit(storage, 1, slot, Snapshotted.content(slot));
            expect(last.with(new Snapshotted(slot, slot)));
        }

        /** Simulates other programs that use up the free space. */
        void fill() {
            expect(last.with(disk.used()));
            disk.limit(last.capacity());
        }

        /** Releases the space that {@link #fill} used up. */
        void free() {
            expect(last.with(Long.MAX_VALUE));
            disk.limit(last.capacity());
        }

        private void acknowledged(List<Stored> records) {
            assertThat(storage.durablePosition()).isGreaterThanOrEqualTo(last.position());
            expect(last.with(records, records.size(), storage.durablePosition()));
        }

        void append(Slots slots, int records, int bytes) throws StorageException {
            append(slots.next(records, bytes));
        }

        private void append(List<Stored> records) throws StorageException {
            for (Stored record : records) {
                while (preallocationMode == PreallocationMode.LATER && !background.isEmpty()) {
                    background.remove().run();
                }
                List<Stored> more = new ArrayList<>(last.appended());
                more.add(record); // add it before the append, which may sync the earlier records if it needs space
                expect(last.with(more, last.acknowledged(), last.position()));
                record.appendTo(storage);
            }
        }

        /** For each group, appends a record that has no slot. The record's text differs each time. */
        void restate() throws StorageException {
            for (int group = 1; group <= GROUPS; group++) {
                int number = last.appended().size();
                append(List.of(new Stored(group, 3, 0, 0, Bytes.utf8("promise of group " + group + ", " + number))));
            }
        }

        void trim(long upTo) throws StorageException {
            int from = last.appended().size();
            long position = storage.durablePosition();
            restate();
            for (int group = 1; group <= GROUPS; group++) {
                Trimmed before = last.trimmed();
                expect(last.with(new Trimmed(before.upToAtLeast(), upTo, before.restatedFrom(), group, from)));
                storage.trim(group, upTo, position, 0);
                acknowledged(last.appended());
            }
            expect(last.with(new Trimmed(upTo, upTo, from, 0, 0)));
        }

        void appendAndSync(Slots slots, int records, int bytes) throws StorageException {
            append(slots, records, bytes);
            storage.sync();
            acknowledged(last.appended());
        }

        void idle() throws StorageException {
            storage.idle();
            acknowledged(last.appended());
        }

        /** {@return whether the last segment is a reused file} */
        boolean usedBefore() {
            SegmentHeader last = null;
            for (String name : disk.list()) {
                if (Segment.isName(name)) {
                    try (DiskFile file = disk.open(name, false)) {
                        SegmentHeader header = Objects.requireNonNull(SegmentHeader.read(file, name));
                        last = last == null || header.logicalStart() > last.logicalStart() ? header : last;
                    } catch (IOException e) {
                        throw new AssertionError(e);
                    }
                }
            }
            return last != null && last.usedBefore();
        }

        void end() {
            storage.close();
        }

        void kill() {
            disk.processEnds();
            background.clear();
        }
    }

    // ---- the enumeration ----

    private static void enumerate(int statesMin, PreallocationMode preallocationMode, Workload workload)
            throws StorageException {
        enumerate(
                statesMin,
                new StorageRun(new RecordedDisk(Map.of()), preallocationMode, 0, ExpectedState.NOTHING, null),
                workload);
        if (FULL) {
            Keys keys = new Keys("2025");
            enumerate(
                    statesMin,
                    new StorageRun(new RecordedDisk(Map.of()), preallocationMode, 0, ExpectedState.NOTHING, keys),
                    workload);
        }
    }

    private static void enumerate(int statesMin, StorageRun storageRun, Workload workload) throws StorageException {
        workload.run(storageRun, new Slots(0));
        Enumeration enumeration = new Enumeration(storageRun.keys);
        enumeration.crashes(storageRun, FIRST, 0, "");
        System.out.println(enumeration);
        assertThat(enumeration.different).as("crash states").isGreaterThan(statesMin);
        assertThat(enumeration.nested).as("crashes during startup").isGreaterThan(statesMin / 10);
    }

    private static final class Enumeration {
        private final SplittableRandom random = new SplittableRandom(1);
        private final @Nullable Keys keys;
        private int states;
        private int different;
        private int nested;

        Enumeration(@Nullable Keys keys) {
            this.keys = keys;
        }

        /** Crashes after each operation of a run, in every possible way. */
        void crashes(StorageRun storageRun, CrashStates.Effort effort, int depth, String where) {
            CrashStates states = new CrashStates(storageRun.disk.firstNames());
            Set<Long> seen = new HashSet<>();
            for (int at = 0; at <= storageRun.disk.operations().size(); at++) {
                if (at > 0) {
                    states.add(storageRun.disk.operations().get(at - 1));
                }
                ExpectedState expectedState = storageRun.said.floorEntry(at).getValue();
                String what = where + "crash after operation " + at + ", " + states;
                this.states += states.forEach(effort, random, files -> {
                    if (seen.add(hash(files, expectedState))) {
                        recovers(files, expectedState, depth, what);
                    }
                });
            }
        }

        private static long hash(SortedMap<String, byte[]> files, ExpectedState expectedState) {
            CRC32C high = new CRC32C();
            CRC32 low = new CRC32();
            int before = Objects.hash(
                    expectedState.appended().size(),
                    expectedState.acknowledged(),
                    expectedState.position(),
                    expectedState.bootCount(),
                    expectedState.trimmed(),
                    expectedState.snapshot(),
                    expectedState.capacity(),
                    files.keySet());
            files.values().forEach(bytes -> {
                high.update(bytes);
                low.update(bytes);
                low.update(bytes.length & 0xFF);
            });
            return (high.getValue() << 32 | low.getValue()) ^ (long) before << 16;
        }

        /**
         * Checks the state after a crash (see {@link StorageRun#begin}), and that the journal accepts further appends.
         */
        private void recovers(SortedMap<String, byte[]> files, ExpectedState expectedState, int depth, String what) {
            RecordedDisk disk = new RecordedDisk(files);
            // A deleted file that reappears after the crash also needs space.
            ExpectedState now = expectedState.with(Math.max(expectedState.capacity(), disk.used()));
            StorageRun storageRun = new StorageRun(disk, PreallocationMode.AT_ONCE, depth + 1, now, keys);
            try {
                storageRun.begin(); // must also succeed on a full disk
                storageRun.appendAndSync(new Slots(1_000L * (depth + 1)), 1, 20);
                storageRun.end();
                storageRun.free();
                new StorageRun(
                                new RecordedDisk(storageRun.disk.files()),
                                PreallocationMode.AT_ONCE,
                                depth + 2,
                                storageRun.last,
                                keys)
                        .begin();
            } catch (AssertionError | RuntimeException | StorageException e) {
                throw new AssertionError(what + ": " + files.keySet() + ": " + e, e);
            }
            if (depth > 0) {
                nested++;
            } else if (different++ % NESTED_EVERY == 0) {
                crashes(storageRun, NESTED, depth + 1, what + "; then ");
            }
        }

        @Override
        public String toString() {
            return states + " crash states, " + different + " different ones, " + nested + " crashes while starting";
        }
    }
}
