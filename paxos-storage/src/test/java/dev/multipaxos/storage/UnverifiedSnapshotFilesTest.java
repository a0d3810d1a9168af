package dev.multipaxos.storage;

import static dev.multipaxos.storage.Fixture.SEGMENT_BYTES;
import static dev.multipaxos.storage.Snapshots.commit;
import static dev.multipaxos.storage.Snapshots.content;
import static dev.multipaxos.storage.Snapshots.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.storage.CrashStates.Effort;
import dev.multipaxos.storage.RecordedDisk.Operation;
import dev.multipaxos.storage.directory.MemoryDisk;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests unverified, verified and dismissed snapshots. A snapshot is unverified until a state machine has been restored
 * from it. It is then promoted to verified, or it is dismissed (discarded) if the restore did not succeed. A crash is
 * simulated at every disk operation of the transitions between these states.
 */
class UnverifiedSnapshotFilesTest {

    /** The snapshots that the storage finds at startup. Slot 0 means that there is no such snapshot. */
    private record Found(long latest, long onTrial, boolean dismissed) {}

    /** An operation on the snapshot store. */
    private interface Step {
        void run() throws StorageException;
    }

    private final RecordedDisk disk = new RecordedDisk(Map.of());
    private final SplittableRandom ids = new SplittableRandom(1);
    private final SplittableRandom random = new SplittableRandom(2);
    private final FileStorage storage = on(disk);
    // For each state, the number of disk operations after which it was reached.
    private final List<Integer> done = new ArrayList<>();
    private final List<Found> states = new ArrayList<>();

    private FileStorage on(RecordedDisk used) {
        return FileStorage.on(used, Runnable::run, ids::nextLong).withSegmentBytes(SEGMENT_BYTES);
    }

    private SnapshotStore.Id unverified(long slot) throws StorageException {
        try (SnapshotStore.Writer writer = storage.snapshots().createOnTrial(1, slot)) {
            writer.write(content(slot, 700), 0, 700);
            return writer.commit();
        }
    }

    private SnapshotStore.Id onTrial() throws StorageException {
        return Objects.requireNonNull(storage.snapshots().onTrial(1));
    }

    private void step(Step step, Found after) throws StorageException {
        step.run();
        done.add(disk.operations().size());
        states.add(after);
        assertThat(found(storage)).isEqualTo(after);
    }

    private static Found found(FileStorage storage) throws StorageException {
        SnapshotStore store = storage.snapshots();
        return new Found(slot(storage, store.latest(1)), slot(storage, store.onTrial(1)), store.hasDismissed(1));
    }

    private static long slot(FileStorage storage, SnapshotStore.@Nullable Id id) throws StorageException {
        if (id != null) {
            assertThat(read(storage, id)).isEqualTo(content(id.slot(), 700));
        }
        return id == null ? 0 : id.slot();
    }

    @Tag("long")
    @Test
    @Tag("slow")
    void a_crash_at_any_operation_leaves_the_last_acknowledged_state_or_the_next_one() throws Exception {
        Fixture.start(storage);
        step(() -> {}, new Found(0, 0, false));
        step(() -> unverified(10), new Found(0, 10, false));
        step(() -> unverified(20), new Found(0, 20, false));
        step(() -> storage.snapshots().settle(onTrial()), new Found(20, 0, false));
        step(() -> unverified(30), new Found(20, 30, false));
        step(() -> unverified(40), new Found(20, 40, false));
        step(() -> storage.snapshots().dismiss(onTrial(), true), new Found(20, 0, true));
        step(() -> unverified(50), new Found(20, 50, true));
        step(() -> commit(storage, 1, 60, content(60, 700)), new Found(60, 0, false));

        CrashStates left = new CrashStates(disk.firstNames());
        List<Operation> operations = List.copyOf(disk.operations());
        int last = 0;
        int[] crashes = new int[1];
        for (int i = 0; i < operations.size(); i++) {
            left.add(operations.get(i));
            while (last + 1 < done.size() && done.get(last + 1) <= i + 1) {
                last++;
            }
            if (i + 1 >= done.get(0)) {
                Found before = states.get(last);
                Found next = states.get(Math.min(last + 1, states.size() - 1));
                String what = "crash after operation " + (i + 1) + " " + operations.get(i);
                left.forEach(new Effort(8, 10), random, files -> {
                    try (FileStorage again = on(new RecordedDisk(files))) {
                        Fixture.start(again);
                        assertThat(found(again))
                                .as(what)
                                // The unverified snapshot may have been deleted to free space.
                                .isIn(before, next, new Found(before.latest(), 0, before.dismissed()));
                        crashes[0]++;
                    } catch (StorageException e) {
                        throw new AssertionError(what, e);
                    }
                });
            }
        }
        assertThat(crashes[0]).isGreaterThan(100);
        assertThat(disk.files().keySet().stream().filter(name -> name.startsWith("snapshot-")))
                .as("the newest snapshot replaced all others, including the dismissed one")
                .hasSize(1);
    }

    @Test
    void an_unverified_snapshot_is_not_the_latest_and_a_verified_one_cannot_be_dismissed() throws Exception {
        Fixture.start(storage);
        SnapshotStore.Id counts = commit(storage, 1, 10, content(10, 700));
        SnapshotStore.Id unverified = unverified(20);
        assertThat(storage.snapshots().latest(1)).isEqualTo(counts);
        assertThat(storage.snapshots().dismiss(counts, true)).isFalse();
        storage.snapshots().settle(counts);
        assertThat(found(storage)).isEqualTo(new Found(10, 20, false));
        commit(storage, 1, 30, content(30, 700));
        assertThatThrownBy(() -> storage.snapshots().settle(unverified))
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.code()).isEqualTo(Code.MISSING_FILE));
    }

    @Test
    void a_snapshot_can_be_promoted_or_dismissed_on_a_full_disk() throws Exception {
        MemoryDisk full = new MemoryDisk();
        try (FileStorage used = Fixture.on(full)) {
            Fixture.start(used);
            for (long slot = 10; slot <= 20; slot += 10) {
                full.capacity = Long.MAX_VALUE;
                SnapshotStore.Id id;
                try (SnapshotStore.Writer writer = used.snapshots().createOnTrial(1, slot)) {
                    writer.write(content(slot, 700), 0, 700);
                    id = writer.commit();
                }
                full.capacity = 0;
                if (slot == 10) {
                    used.snapshots().settle(id);
                } else {
                    used.snapshots().dismiss(id, true);
                }
            }
            assertThat(found(used)).isEqualTo(new Found(10, 0, true));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_dismissed_snapshot_releases_its_space_when_the_next_one_is_written(boolean failed) throws Exception {
        Fixture.start(storage);
        storage.snapshots().dismiss(unverified(10), failed);
        assertThat(storage.snapshots().hasDismissed(1)).isTrue();
        assertThat(storage.snapshots().hasFailed(1)).isEqualTo(failed);
        String dismissed = disk.files().keySet().stream()
                .filter(name -> name.endsWith(failed ? ".failed" : ".dismissed"))
                .findFirst()
                .orElseThrow();
        assertThat(disk.files().get(dismissed)).isNotEmpty();
        unverified(20);
        assertThat(disk.files().get(dismissed)).isEmpty();
        assertThat(found(storage)).isEqualTo(new Found(0, 20, true));
    }

    @Test
    void a_local_snapshot_does_not_replace_a_newer_one_received_from_a_member() throws Exception {
        Fixture.start(storage);
        commit(storage, 1, 10, content(10, 700));
        SnapshotStore.Id members = unverified(50); // not yet restored into the state machine
        unverified(20);
        assertThat(storage.snapshots().onTrial(1)).isEqualTo(members);
        storage.snapshots().settle(members);
        assertThat(found(storage)).isEqualTo(new Found(50, 0, false));
        assertThat(disk.files().keySet().stream().filter(name -> name.startsWith("snapshot-")))
                .hasSize(1);
    }
}
