package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.directory.MemoryDisk;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Checks the fsyncs that order the changes to a directory. A power loss on a {@link MemoryDisk} keeps those changes in
 * order, so the crash tests do not need these fsyncs. A real file system may reorder them.
 */
class SyncOrderTest {
    private static final List<List<Stored>> ONE_BATCH = List.of(List.of(Stored.of(1, 1, 100)));

    @Test
    void the_name_of_the_first_segment_is_durable_before_the_manifest_lists_it() throws Exception {
        assertThat(unsyncedSegmentsAtRenames(new MemoryDisk())).isEmpty();
    }

    @Test
    void the_name_of_the_copy_of_the_last_batch_is_durable_before_the_manifest_lists_it() throws Exception {
        assertThat(unsyncedSegmentsAtRenames(Fixture.written(ONE_BATCH))).isEmpty();
    }

    @Test
    void the_segment_from_which_the_last_batch_was_copied_is_durably_cut_off() throws Exception {
        MemoryDisk disk = Fixture.written(ONE_BATCH);
        List<String> earlier = disk.journals();
        try (FileStorage storage = Fixture.on(disk)) {
            Fixture.start(storage);

            List<String> cutOff = disk.journals().stream()
                    .filter(name -> earlier.contains(name) && disk.bytes(name).length < Fixture.SEGMENT_BYTES)
                    .toList();
            assertThat(cutOff)
                    .singleElement()
                    .satisfies(name -> assertThat(durable(disk).bytes(name)).isEqualTo(disk.bytes(name)));
        }
    }

    /** Starts a storage, and returns the segments whose names were not durable when a file was renamed. */
    private static List<String> unsyncedSegmentsAtRenames(MemoryDisk disk) throws Exception {
        List<String> unsynced = new ArrayList<>();
        int segmentsBefore = disk.segmentsMade;
        disk.beforeNextRename = new Runnable() {
            @Override
            public void run() {
                List<String> durable = durable(disk).list();
                disk.list().stream()
                        .filter(name -> name.startsWith("journal-") && !durable.contains(name))
                        .forEach(unsynced::add);
                disk.beforeNextRename = this;
            }
        };
        Fixture.contents(disk);
        assertThat(disk.segmentsMade).isGreaterThan(segmentsBefore);
        return unsynced;
    }

    private static MemoryDisk durable(MemoryDisk disk) {
        return disk.afterPowerLoss(MemoryDisk.Survivors.NOTHING, new SplittableRandom(1));
    }
}
