package dev.multipaxos.storage;

import static dev.multipaxos.storage.Snapshots.commit;
import static dev.multipaxos.storage.Snapshots.content;
import static dev.multipaxos.storage.Snapshots.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.snapshot.FileSnapshots;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests snapshot files that another program has removed, shortened or copied. */
class LostSnapshotFilesTest {
    private static final int BYTES = 70_000;

    private final MemoryDisk disk = new MemoryDisk();
    private final FileStorage storage = Fixture.on(disk);

    @BeforeEach
    void start() throws StorageException {
        Fixture.start(storage);
    }

    @AfterEach
    void close() {
        storage.close();
    }

    private SnapshotStore.Id unverified(long slot) throws StorageException {
        try (SnapshotStore.Writer writer = storage.snapshots().createOnTrial(1, slot)) {
            writer.write(content(slot, BYTES), 0, BYTES);
            return writer.commit();
        }
    }

    private List<String> files() {
        return disk.list().stream().filter(name -> name.contains(".snap")).toList();
    }

    private void lose(String file, boolean isRemoved) {
        if (isRemoved) {
            disk.remove(file);
        } else {
            disk.put(file, Arrays.copyOf(disk.bytes(file), BYTES / 2));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_lost_file_is_reported_once_and_counts_as_corrupt_until_it_is_replaced(boolean isRemoved)
            throws StorageException {
        List<SnapshotStore.Id> reported = new ArrayList<>();
        FileSnapshots snapshots = (FileSnapshots) storage.snapshots();
        snapshots.watch(reported::add);
        SnapshotStore.Id id = commit(storage, 1, 10, content(10, BYTES));
        snapshots.checkFiles(Integer.MAX_VALUE);
        assertThat(reported).isEmpty();

        lose(files().get(0), isRemoved);
        snapshots.checkFiles(Integer.MAX_VALUE);
        snapshots.checkFiles(Integer.MAX_VALUE);
        assertThat(reported).containsExactly(id);
        assertThatThrownBy(() -> snapshots.latest(1)).hasMessageContainingAll("DAMAGED", "snapshot-1-10-");

        assertThat(commit(storage, 1, 10, content(10, BYTES))).isEqualTo(snapshots.latest(1));
        assertThat(files()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_lost_file_is_not_promoted_and_its_predecessor_stays(boolean isRemoved) throws StorageException {
        SnapshotStore.Id older = commit(storage, 1, 10, content(10, BYTES));
        SnapshotStore.Id newer = unverified(20);
        lose(files().get(1), isRemoved);
        assertThatThrownBy(() -> storage.snapshots().settle(newer)).isInstanceOf(StorageException.class);
        assertThat(storage.snapshots().latest(1)).isEqualTo(older);
    }

    @Test
    void a_limited_check_takes_the_files_in_turn_and_finds_all_losses_with_the_first() throws StorageException {
        List<SnapshotStore.Id> reported = new ArrayList<>();
        FileSnapshots snapshots = (FileSnapshots) storage.snapshots();
        snapshots.watch(reported::add);
        for (int group = 1; group <= 6; group++) {
            commit(storage, group, 10, content(10, 100));
        }
        files().subList(3, 6).forEach(disk::remove);

        snapshots.checkFiles(2);
        assertThat(reported).isEmpty();
        snapshots.checkFiles(2);
        assertThat(reported).hasSize(3);
    }

    @Test
    void an_unverified_snapshot_is_not_deleted_for_space_if_the_verified_one_is_missing() throws StorageException {
        commit(storage, 1, 10, content(10, BYTES));
        SnapshotStore.Id newer = unverified(20);
        disk.remove(files().get(0));
        storage.snapshots().createOnTrial(1, 30).close();
        assertThat(storage.snapshots().onTrial(1)).isEqualTo(newer);
    }

    @ParameterizedTest
    @CsvSource({"'', .trial", "'', .dismissed", "'', .failed", ".trial, .dismissed", ".trial, .failed"})
    void a_start_keeps_the_intact_copy_of_a_snapshot_with_two_names(String kept, String other) throws StorageException {
        SnapshotStore.Id id = commit(storage, 1, 10, content(10, BYTES));
        String file = files().get(0);
        byte[] intact = disk.bytes(file).clone();
        byte[] withHole = intact.clone();
        Arrays.fill(withHole, 66_000, 67_000, (byte) 0);
        for (byte[] second : List.of(intact, withHole, Arrays.copyOf(intact, BYTES / 2), new byte[0])) {
            for (boolean isKeptIntact : List.of(true, false)) {
                storage.close();
                files().forEach(disk::remove);
                disk.put(file + kept, isKeptIntact ? intact : second);
                disk.put(file + other, isKeptIntact ? second : intact);
                Fixture.start(storage);
                assertThat(files()).containsExactly(file + kept);
                assertThat(read(storage, id)).isEqualTo(content(10, BYTES));
            }
        }
    }

    @Test
    void no_copy_is_deleted_at_a_start_that_can_read_none_completely() throws StorageException {
        commit(storage, 1, 10, content(10, BYTES));
        String file = files().get(0);
        storage.close();
        disk.put(file + ".trial", disk.bytes(file));
        lose(file, false);
        disk.unopenable = file + ".trial";
        Fixture.start(storage);
        assertThat(files()).hasSize(2);
    }
}
