package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.directory.MemoryDisk.PowerLoss;
import dev.multipaxos.storage.directory.MemoryDisk.Survivors;
import dev.multipaxos.storage.format.RecordLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Cuts the power at every operation. All, none or a random part of the unsynced data survives. */
@Tag("long")
class PowerLossTest {

    @Test
    void formatting_is_completed_or_repeated_after_a_power_loss_at_any_operation() throws Exception {
        MemoryDisk whole = new MemoryDisk();
        Fixture.contents(whole);
        for (int at = 0; at < whole.operations; at++) {
            for (Survivors survivors : Survivors.values()) {
                MemoryDisk disk = new MemoryDisk();
                disk.powerFailsAt = at;
                new Workload(0).run(disk);
                MemoryDisk after = disk.afterPowerLoss(survivors, new SplittableRandom(at));
                Stored record = Stored.of(1, 1, 10);
                try (FileStorage storage = Fixture.on(after)) {
                    assertThat(Fixture.start(storage)).isEmpty();
                    record.appendTo(storage);
                    storage.sync();
                }
                assertThat(Fixture.contents(after))
                        .as("power failed at %d, leaving %s", at, survivors)
                        .containsExactly(record);
            }
        }
    }

    @Test
    void acknowledged_records_survive_a_power_loss_at_any_operation() throws Exception {
        MemoryDisk whole = new MemoryDisk();
        new Workload(40).run(whole);
        for (int at = 0; at < whole.operations; at++) {
            for (Survivors survivors : Survivors.values()) {
                for (int seed = 0; seed < (survivors == Survivors.ANYTHING ? 4 : 1); seed++) {
                    String what = "power failed at " + at + ", leaving " + survivors + ", seed " + seed;
                    MemoryDisk disk = new MemoryDisk();
                    disk.powerFailsAt = at;
                    Workload workload = new Workload(40);
                    workload.run(disk);
                    MemoryDisk after = disk.afterPowerLoss(survivors, new SplittableRandom(1_000L * at + seed));
                    workload.mustBeIn(after, what);
                }
            }
        }
    }

    @Test
    void synced_records_survive_a_second_power_loss_while_a_torn_tail_is_truncated() throws Exception {
        Workload workload = new Workload(10);
        MemoryDisk disk = new MemoryDisk();
        workload.run(disk);
        String name = disk.journals().get(0);
        byte[] bytes = disk.bytes(name);
        int end = bytes.length;
        while (bytes[end - 1] == 0) {
            end--;
        }
        bytes[end - 1] ^= 1; // the last batch is torn
        disk.put(name, bytes);
        List<Stored> synced = Fixture.contents(disk.copy());
        MemoryDisk counted = disk.copy();
        Fixture.contents(counted);
        for (int at = 0; at < counted.operations; at++) {
            for (int seed = 0; seed < 4; seed++) {
                MemoryDisk again = disk.copy();
                again.powerFailsAt = at;
                try {
                    Fixture.contents(again);
                } catch (PowerLoss | StorageException expected) {
                    assertThat(again.operations).isGreaterThan(at);
                }
                MemoryDisk after = again.afterPowerLoss(Survivors.ANYTHING, new SplittableRandom(1_000L * at + seed));
                assertThat(Fixture.contents(after))
                        .as("power failed at %d, seed %d", at, seed)
                        .isEqualTo(synced);
            }
        }
    }

    /** As on Linux, the data of a failed fsync stays in the page cache, and later fsyncs skip it. */
    @Test
    void data_that_exists_only_in_the_page_cache_is_not_recovered() throws Exception {
        for (int bytes : new int[] {30, 3000, 7000}) {
            Stored first = Stored.of(1, 1, 100);
            MemoryDisk disk = afterAFailedForce(first, Stored.of(1, 2, bytes));
            Stored third = Stored.of(1, 3, 500);
            try (FileStorage storage = Fixture.on(disk)) {
                assertThat(Fixture.start(storage)).containsExactly(first);
                assertThat(storage.readsPastCache()).isTrue();
                third.appendTo(storage);
                storage.sync();
            }
            disk.processEnds();
            MemoryDisk after = disk.afterPowerLoss(Survivors.NOTHING, new SplittableRandom(1));
            assertThat(Fixture.contents(after)).as("%d bytes", bytes).containsExactly(first, third);
        }
    }

    /**
     * Without direct reads, recovery has to trust the page cache. However, it copies the last records to another file
     * before it relies on them.
     */
    @Test
    void without_direct_reads_data_found_in_the_page_cache_is_made_durable() throws Exception {
        Stored first = Stored.of(1, 1, 100);
        Stored second = Stored.of(1, 2, 3000);
        MemoryDisk disk = afterAFailedForce(first, second);
        disk.readsPastCache = false;
        try (FileStorage storage = Fixture.on(disk)) {
            assertThat(Fixture.start(storage)).containsExactly(first, second);
            assertThat(storage.readsPastCache()).isFalse();
        }
        disk.processEnds();
        MemoryDisk after = disk.afterPowerLoss(Survivors.NOTHING, new SplittableRandom(1));
        assertThat(Fixture.contents(after)).containsExactly(first, second);
    }

    private static MemoryDisk afterAFailedForce(Stored first, Stored second) throws StorageException {
        MemoryDisk disk = new MemoryDisk();
        try (FileStorage storage = Fixture.on(disk)) {
            Fixture.start(storage);
            first.appendTo(storage);
            storage.sync();
            second.appendTo(storage);
            disk.forcesFailFrom = disk.forces;
            disk.forcesFailTo = disk.forces + 1;
            assertThatThrownBy(storage::sync).isInstanceOf(StorageException.class);
        }
        disk.processEnds();
        return disk;
    }

    @Test
    void a_start_copies_only_the_records_that_are_not_marked_as_durable() throws Exception {
        Stored first = Stored.of(1, 1, 100);
        Stored second = Stored.of(2, 1, 300);
        MemoryDisk disk = Fixture.written(List.of(List.of(first), List.of(second)));
        String segment = disk.journals().get(0);
        long position;
        try (FileStorage storage = Fixture.on(disk)) {
            assertThat(Fixture.start(storage)).containsExactly(first, second);
            position = storage.durablePosition();
        }
        assertThat(disk.journals()).hasSize(2).contains(segment);
        assertThat(disk.bytes(segment))
                .as("the space after the last record is released")
                .hasSizeLessThan(Fixture.SEGMENT_BYTES);
        long begun = RecordLayout.headerLength(0); // the empty batch that begins each run
        try (FileStorage storage = Fixture.on(disk)) { // all records are now marked as durable
            assertThat(Fixture.start(storage)).containsExactly(first, second);
            assertThat(storage.durablePosition()).isEqualTo(position + begun);
        }
        assertThat(disk.journals()).hasSize(2);
    }

    /**
     * A workload that appends, syncs, starts new segments, idles and restarts the storage. It runs until it has
     * finished or the power fails.
     */
    private static final class Workload {
        private final List<Stored> appended = new ArrayList<>();
        private final int records;
        private int acknowledged;

        Workload(int records) {
            this.records = records;
        }

        void run(MemoryDisk disk) {
            try {
                startAndWrite(disk, records / 2);
                startAndWrite(disk, records);
            } catch (PowerLoss | StorageException e) {
                assertThat(disk.operations).as("%s", e).isGreaterThan(disk.powerFailsAt);
            }
        }

        private void startAndWrite(MemoryDisk disk, int upTo) throws StorageException {
            FileStorage storage = Fixture.on(disk);
            Fixture.start(storage);
            while (appended.size() < upTo) {
                Stored record = Stored.of(1 + appended.size() % 3, appended.size() + 1, 1300);
                appended.add(record);
                record.appendTo(storage);
                if (appended.size() % 3 == 0) {
                    storage.sync();
                    acknowledged = appended.size();
                }
                if (appended.size() % 9 == 0) {
                    storage.idle();
                }
            }
            storage.sync();
            acknowledged = appended.size();
            storage.close();
        }

        void mustBeIn(MemoryDisk disk, String what) throws StorageException {
            List<Stored> found = Fixture.contents(disk);
            assertThat(found.size()).as(what).isBetween(acknowledged, appended.size());
            assertThat(found).as(what).isEqualTo(appended.subList(0, found.size()));
            assertThat(Fixture.contents(disk)).as("%s, second start", what).isEqualTo(found);
        }
    }
}
