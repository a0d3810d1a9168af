package dev.multipaxos.storage.format;

import static dev.multipaxos.storage.Fixture.on;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.Fixture;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.Snapshots;
import dev.multipaxos.storage.directory.MemoryDisk;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests sizes at the boundary of a page, a batch, a segment or a chunk, and numbers at the end of their range. */
@Tag("slow")
class StorageBoundariesTest {

    private static final int HEADS_BYTES_MAX = 300; // file header, record headers and marks

    @Tag("long")
    @Test
    @Tag("extended")
    void a_record_whose_size_is_near_a_boundary_is_recovered_and_can_be_trimmed() throws Exception {
        for (int border : new int[] {4_096, 8_192, FileStorage.SEGMENT_BYTES_MIN, 256 << 10}) {
            for (int bytes = border - HEADS_BYTES_MAX; bytes <= border + 1; bytes++) {
                List<Stored> all = List.of(Stored.of(1, 1, 10), Stored.of(1, 2, bytes), Stored.of(1, 3, 10));
                assertRecovered(Fixture.written(List.of(all)), all, bytes);
                assertRecovered(Fixture.written(all.stream().map(List::of).toList()), all, bytes);
            }
        }
    }

    private static void assertRecovered(MemoryDisk disk, List<Stored> all, int bytes) throws Exception {
        try (FileStorage storage = on(disk)) {
            assertThat(Fixture.start(storage)).as("%d bytes", bytes).isEqualTo(all);
            List<Stored> read = new ArrayList<>();
            storage.read(
                    1,
                    2,
                    3,
                    Long.MAX_VALUE,
                    (group, kind, from, to, body) -> read.add(new Stored(group, kind, from, to, body)));
            assertThat(read).as("%d bytes", bytes).isEqualTo(all.subList(1, 3));
            storage.trim(1, 2, storage.durablePosition(), 0);
            storage.idle();
        }
        assertThat(Fixture.contents(disk)).as("%d bytes, trimmed", bytes).endsWith(all.get(2));
    }

    @Tag("long")
    @Test
    void a_snapshot_whose_size_is_near_a_chunk_boundary_is_read_back_unchanged() throws Exception {
        MemoryDisk disk = new MemoryDisk();
        long slot = 1;
        for (int border : new int[] {1, 4_096, SnapshotLayout.CHUNK_BYTES, 2 * SnapshotLayout.CHUNK_BYTES}) {
            for (int bytes = Math.max(0, border - SnapshotLayout.HEADER_BYTES - 30); bytes <= border + 1; bytes++) {
                byte[] content = Snapshots.content(++slot, bytes);
                SnapshotStore.Id written;
                try (FileStorage storage = on(disk)) {
                    Fixture.start(storage);
                    written = Snapshots.commit(storage, 1, slot, content);
                }
                try (FileStorage storage = on(disk)) {
                    Fixture.start(storage);
                    assertThat(storage.snapshots().latest(1)).isEqualTo(written);
                    assertThat(Snapshots.read(storage, written))
                            .as("%d bytes", bytes)
                            .isEqualTo(content);
                }
            }
        }
    }

    @Test
    void records_with_the_highest_possible_slots_and_group_ids_are_recovered() throws Exception {
        long last = Long.MAX_VALUE - 1;
        List<Stored> all =
                List.of(Stored.of(1, last - 1, 10), Stored.of(1, last, 10), Stored.of(Integer.MAX_VALUE, last, 10));
        MemoryDisk disk = Fixture.written(List.of(all));
        try (FileStorage storage = on(disk)) {
            assertThat(Fixture.start(storage)).isEqualTo(all);
            List<Stored> read = new ArrayList<>();
            long upTo = storage.read(
                    1,
                    last - 1,
                    last,
                    Long.MAX_VALUE,
                    (group, kind, from, to, body) -> read.add(new Stored(group, kind, from, to, body)));
            assertThat(upTo).isEqualTo(last);
            assertThat(read).isEqualTo(all.subList(0, 2));
        }
    }
}
