package dev.multipaxos.storage;

import static dev.multipaxos.storage.Fixture.NODE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage.DamageListener;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.Fixture.Lost;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.Fixture.TolerantVisitor;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.JournalFiles;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.util.SkippingVisitor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Files that vanish or lose large parts, in a stopped and in a running storage. */
class LostFilesTest implements DamageListener {
    private final MemoryDisk disk = new MemoryDisk();
    private final List<Stored> written = new ArrayList<>();
    private final List<Long> damagedUpTo = new ArrayList<>();
    private @Nullable Keys keys;

    enum Loss {
        DELETED,
        EMPTIED,
        TRUNCATED,
        PAGE_ZEROED,
        HEADERS_ZEROED;

        void apply(MemoryDisk disk, String name) {
            byte[] bytes = disk.bytes(name).clone();
            if (this == PAGE_ZEROED || this == HEADERS_ZEROED) {
                Arrays.fill(bytes, this == PAGE_ZEROED ? 8_192 : 0, this == PAGE_ZEROED ? 12_288 : 8_192, (byte) 0);
            }
            disk.put(name, Arrays.copyOf(bytes, this == EMPTIED ? 0 : this == TRUNCATED ? 8_500 : bytes.length));
            if (this == DELETED) {
                disk.remove(name);
            }
        }
    }

    @Override
    public void journalDamaged(String where, long upTo) {
        damagedUpTo.add(upTo);
    }

    @Override
    public void snapshotDamaged(SnapshotStore.Id id) {}

    private FileStorage on(MemoryDisk which) {
        FileStorage storage = Fixture.with(keys, Fixture.on(which));
        storage.watch(this);
        return storage;
    }

    /** {@return a running storage with several segments of small batches} */
    private FileStorage running() throws StorageException {
        FileStorage storage = on(disk);
        Fixture.start(storage);
        write(storage, 60);
        return storage;
    }

    private void write(FileStorage storage, int records) throws StorageException {
        for (int i = 0; i < records; i++) {
            Stored record = Stored.of(1 + written.size() % 2, written.size() + 1, 300);
            record.appendTo(storage);
            storage.sync();
            written.add(record);
        }
    }

    private void writeAndStop() throws StorageException {
        try (FileStorage storage = running()) {
            storage.recordEnd();
        }
    }

    private List<String> segments() throws IOException {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < disk.journals().size() - disk.spares().size(); i++) {
            names.add(JournalFiles.segment(disk, i));
        }
        return names;
    }

    private String active() throws IOException {
        return segments().get(segments().size() - 1);
    }

    /** Starts a storage, and checks that each record is either found or reported with its promise. */
    private TolerantVisitor assertAccountedFor(MemoryDisk which) throws StorageException {
        try (FileStorage storage = on(which)) {
            TolerantVisitor visitor = Fixture.startToleratingCorruption(storage);
            assertThat(visitor.found).allMatch(record -> record.slotTo() == 0 || written.contains(record));
            assertThat(written)
                    .allMatch(record -> visitor.found.contains(record)
                            || visitor.lost.stream().anyMatch(lost -> lost.covers(record) && lost.round() == 5));
            return visitor;
        }
    }

    @ParameterizedTest
    @EnumSource
    void any_segment_of_a_closed_storage_may_be_lost(Loss loss) throws Exception {
        keys = loss == Loss.DELETED || loss == Loss.TRUNCATED || loss == Loss.HEADERS_ZEROED ? new Keys("one") : null;
        writeAndStop();
        assertThat(segments()).hasSizeGreaterThan(2);
        for (String name : segments()) {
            MemoryDisk copy = disk.copy();
            loss.apply(copy, name);
            assertThat(assertAccountedFor(copy).lost).as(name).isNotEmpty();
            assertThat(assertAccountedFor(copy).lost).as("%s, again", name).isNotEmpty();
            copy.put(name, disk.bytes(name).clone());
            assertThat(assertAccountedFor(copy).found).as("%s, put back", name).isEqualTo(written);
        }
    }

    @Test
    void all_segments_of_a_closed_storage_may_be_lost_and_a_trim_removes_the_loss() throws Exception {
        writeAndStop();
        segments().forEach(disk::remove);
        try (FileStorage storage = on(disk)) {
            assertThat(Fixture.startToleratingCorruption(storage).lost)
                    .contains(new Lost(1, 1, 59, 5, NODE), new Lost(2, 1, 60, 5, NODE));
            storage.trim(1, 60, storage.durablePosition(), 0);
            storage.trim(2, 60, storage.durablePosition(), 0);
        }
        assertThat(Fixture.contents(disk)).isEmpty();
    }

    @Test
    void a_gap_reports_the_highest_promise_and_spares_groups_that_ended_before_it() throws Exception {
        try (FileStorage storage = on(disk)) {
            Fixture.start(storage);
            written.add(Stored.of(3, 1, 7_000));
            written.get(0).appendTo(storage);
            storage.append(4, 1, 0, 0, 8, 2, Bytes.EMPTY, Bytes.EMPTY);
            storage.sync();
            write(storage, 10);
            storage.append(4, 1, 0, 0, 9, 1, Bytes.EMPTY, Bytes.EMPTY);
            storage.recordEnd();
        }
        disk.remove(active());

        assertThat(assertAccountedFor(disk).lost)
                .contains(new Lost(4, 0, 0, 9, 1))
                .noneMatch(lost -> lost.group() == 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"DELETED", "EMPTIED", "TRUNCATED", "HEADERS_ZEROED"})
    void the_last_segment_of_a_crashed_storage_has_no_bounds_and_can_only_be_salvaged(Loss loss) throws Exception {
        writeAndStop();
        try (FileStorage storage = on(disk)) {
            Fixture.start(storage);
            write(storage, 1);
        }
        loss.apply(disk, active());

        assertThatThrownBy(() -> assertAccountedFor(disk)).hasMessageContaining("paxos recover");
        try (FileStorage storage = on(disk)) {
            storage.salvage();
            assertThat(Fixture.startToleratingCorruption(storage).lost).isNotEmpty();
        }
        disk.remove(Manifest.FILE);
        try (FileStorage storage = on(disk)) {
            storage.salvage();
            List<Stored> found = Fixture.startToleratingCorruption(storage).found;
            assertThat(found).hasSizeGreaterThan(30).isEqualTo(written.subList(0, found.size()));
        }
        assertThatThrownBy(() -> assertAccountedFor(disk)).hasMessageContaining("MANIFEST is missing");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_salvage_doubts_every_slot_before_a_missing_segment_and_the_next_one(boolean isLast) throws Exception {
        running().close();
        disk.remove(isLast ? active() : segments().get(1));
        if (!isLast) {
            disk.remove(Manifest.FILE);
        }

        try (FileStorage storage = on(disk)) {
            storage.salvage();
            TolerantVisitor visitor = Fixture.startToleratingCorruption(storage);

            long firstMissing = written.stream()
                    .filter(record -> !visitor.found.contains(record))
                    .findFirst()
                    .orElseThrow()
                    .slotFrom();
            int groupBefore = written.get((int) firstMissing - 2).group();
            assertThat(visitor.lost).contains(new Lost(groupBefore, 1, firstMissing, 5, NODE));
        }
    }

    @Test
    void a_start_leaves_a_last_segment_that_has_lost_only_unused_pages() throws Exception {
        try (FileStorage storage = on(disk)) {
            Fixture.start(storage);
            write(storage, 1);
            storage.recordEnd();
        }
        JournalFiles.cut(disk, active(), Fixture.SEGMENT_BYTES - 4_096);

        assertThat(Fixture.contents(disk)).isEqualTo(written);
        assertThat(Fixture.contents(disk)).as("after a crash").isEqualTo(written);
    }

    @Test
    void a_member_that_has_lost_its_last_votes_starts_only_if_its_state_covers_them() throws Exception {
        writeAndStop();
        disk.remove(active());
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(() -> startWithStateOf(59)).hasMessageContaining("last votes are lost");
        }
        startWithStateOf(60);
    }

    private void startWithStateOf(long slot) throws StorageException {
        try (FileStorage storage = on(disk)) {
            storage.open(NODE, Fixture.FOUNDING);
            storage.replay(new SkippingVisitor() {
                @Override
                public long coveredUpTo(int group) {
                    return slot;
                }

                @Override
                public boolean allowsSkipping(int group, int kind, Bytes body) {
                    return true;
                }

                @Override
                public void record(int group, int kind, long slotFrom, long slotTo, Bytes body) {}

                @Override
                public void damaged(int group, long slotFrom, long slotTo, long round, int node) {}
            });
        }
    }

    @Test
    void a_gap_above_the_mark_is_fatal_until_a_snapshot_has_moved_the_mark() throws Exception {
        try (FileStorage storage = on(disk)) {
            Fixture.start(storage);
            write(storage, 14);
            MemoryDisk before = disk.copy();
            Snapshots.commit(storage, 1, 13, Snapshots.content(1, 10));
            storage.checkFiles();
            MemoryDisk after = disk.copy();
            Loss.PAGE_ZEROED.apply(before, active());
            Loss.PAGE_ZEROED.apply(after, active());

            assertThatThrownBy(() -> assertAccountedFor(before)).hasMessageContaining("promises and votes are lost");
            assertAccountedFor(after);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"MANIFEST", "IDENTITY"})
    void a_metadata_file_is_restored_while_running_and_after_an_orderly_stop(String name) throws Exception {
        byte[] old;
        try (FileStorage storage = running()) {
            old = disk.bytes(name).clone();
            storage.require(Bytes.utf8("levels"));
            write(storage, 30);
            byte[] current = disk.bytes(name).clone();
            for (Runnable harm : harms(disk, name, old)) {
                harm.run();
                storage.checkFiles();
                assertThat(disk.bytes(name)).isEqualTo(current);
            }
            storage.recordEnd();
        }
        for (int i = 0; i < 3; i++) {
            MemoryDisk copy = disk.copy();
            harms(copy, name, old).get(i).run();
            try (FileStorage storage = on(copy)) {
                assertThat(storage.node()).isEqualTo(NODE);
                assertThat(Fixture.start(storage)).isEqualTo(written);
                assertThat(storage.required()).isEqualTo(Bytes.utf8("levels"));
                assertThat(copy.list()).doesNotContain("CLOSED");
            }
        }
    }

    private static List<Runnable> harms(MemoryDisk disk, String name, byte[] old) {
        return List.of(() -> disk.remove(name), () -> disk.put(name, new byte[0]), () -> disk.put(name, old.clone()));
    }

    @Test
    void a_running_storage_survives_the_deletion_of_all_its_files() throws Exception {
        try (FileStorage storage = running()) {
            long end = storage.durablePosition();
            disk.list().forEach(disk::remove);
            TolerantVisitor reader = new TolerantVisitor();
            storage.read(1, 1, 1, 1_000, reader);
            assertThat(reader.lost).containsExactly(new Lost(1, 1, 1, 0, 0));

            storage.checkFiles();
            storage.checkFiles();

            assertThat(damagedUpTo).containsExactly(end);
            assertThat(disk.list()).contains("RESERVE");
            write(storage, 30);
            storage.idle();
        }
        assertThat(assertAccountedFor(disk).found).isEqualTo(written.subList(60, 90));
    }

    @Test
    void a_lost_active_segment_is_reported_before_the_slow_part_of_the_repair() throws Exception {
        try (FileStorage storage = running()) {
            List<Long> reportedFirst = new ArrayList<>();
            long end = storage.durablePosition();
            disk.list().forEach(disk::remove);
            disk.beforeNextForce = () -> reportedFirst.addAll(damagedUpTo);

            storage.checkFiles();

            assertThat(reportedFirst).containsExactly(end);
        }
    }

    @Test
    void an_active_segment_that_is_replaced_by_a_copy_is_left() throws Exception {
        try (FileStorage storage = on(disk)) {
            Fixture.start(storage);
            write(storage, 2);
            disk.put(active(), disk.bytes(active()).clone());
            write(storage, 3);
            storage.checkFiles();
            assertThat(damagedUpTo).hasSize(1);
            write(storage, 1);
        }
        assertThat(assertAccountedFor(disk).found).hasSize(3);
    }

    @Test
    void an_emptied_segment_is_reported_even_if_it_is_sealed_before_the_next_check() throws Exception {
        try (FileStorage storage = on(disk)) {
            Fixture.start(storage);
            write(storage, 2);
            Arrays.fill(disk.bytes(active()), (byte) 0);
            write(storage, 30);
            storage.checkFiles();
            assertThat(damagedUpTo).hasSize(1);
        }
    }

    @Test
    void a_shortened_segment_is_reported_even_if_later_writes_restore_its_size() throws Exception {
        try (FileStorage storage = on(disk)) {
            Fixture.start(storage);
            write(storage, 2);
            try (DiskFile file = disk.open(active(), true)) {
                file.truncate(SegmentHeader.BYTES);
            }
            while (disk.bytes(active()).length < Fixture.SEGMENT_BYTES) {
                write(storage, 1);
            }

            storage.checkFiles();

            assertThat(damagedUpTo).hasSize(1);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_active_segment_that_an_older_copy_has_overwritten_is_reported(boolean isSealedFirst) throws Exception {
        try (FileStorage storage = on(disk)) {
            Fixture.start(storage);
            write(storage, 12); // The last of these is in the segment's last page.
            byte[] old = disk.bytes(active()).clone();
            write(storage, 1);
            System.arraycopy(old, 0, disk.bytes(active()), 0, old.length);
            if (isSealedFirst) {
                Stored.of(1, 14, 6_000).appendTo(storage);
            }

            storage.checkFiles();

            assertThat(damagedUpTo).hasSize(1);
        }
    }

    @Test
    void a_deleted_lock_file_is_locked_again(@TempDir Path directory) throws Exception {
        try (FileStorage storage = FileStorage.at(directory).withSegmentBytes(Fixture.SEGMENT_BYTES)) {
            Fixture.start(storage);
            Files.delete(directory.resolve("LOCK"));
            storage.checkFiles();
            assertThat(directory.resolve("LOCK")).exists();
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_power_loss_while_a_lost_end_is_bridged_or_recorded_hides_nothing(MemoryDisk.Survivors survivors)
            throws Exception {
        writeAndStop();
        disk.remove(active());
        disk.remove(Manifest.FILE);
        for (int step = 0; ; step++) {
            MemoryDisk copy = disk.copy();
            copy.powerFailsAt = step;
            try {
                FileStorage storage = on(copy);
                Fixture.startToleratingCorruption(storage);
                storage.recordEnd();
                return;
            } catch (MemoryDisk.PowerLoss | StorageException e) {
                assertThat(copy.operations).as("%s", e).isGreaterThan(step);
                assertAccountedFor(copy.afterPowerLoss(survivors, new SplittableRandom(step)));
            }
        }
    }
}
