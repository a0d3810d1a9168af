package dev.multipaxos.storage;

import static dev.multipaxos.storage.Fixture.FOUNDING;
import static dev.multipaxos.storage.Fixture.NODE;
import static dev.multipaxos.storage.Snapshots.commit;
import static dev.multipaxos.storage.Snapshots.content;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.crypto.ContentCipher;
import dev.multipaxos.storage.crypto.Keyring;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.directory.MemoryDisk.Survivors;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.format.SnapshotLayout;
import dev.multipaxos.storage.format.SnapshotName;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the lifecycle of a snapshot from creation to deletion, and which other snapshots are kept meanwhile. An
 * unverified snapshot is either promoted, which marks it as verified, or dismissed, which discards it.
 */
class SnapshotLifecycleTest {
    private final MemoryDisk disk = new MemoryDisk();
    private final FileStorage storage = Fixture.on(disk);

    @BeforeEach
    void open() throws StorageException {
        storage.open(NODE, FOUNDING);
    }

    @AfterEach
    void close() {
        storage.close();
    }

    private void restart() throws StorageException {
        close();
        open();
    }

    private SnapshotStore store() {
        return storage.snapshots();
    }

    private SnapshotStore.Id commitVerified(long slot) throws StorageException {
        return commit(storage, 1, slot, content(slot, 100));
    }

    private SnapshotStore.Id commitUnverified(long slot) throws StorageException {
        return store().createOnTrial(1, slot).commit();
    }

    private static List<String> files(MemoryDisk disk) {
        return disk.list().stream().filter(name -> name.startsWith("snapshot-")).toList();
    }

    /** {@return the slot and the suffix of each snapshot file} */
    private static List<String> kinds(MemoryDisk disk) {
        return files(disk).stream()
                .map(name -> name.replaceAll("snapshot-\\d+-|-[0-9a-f]{16}", ""))
                .toList();
    }

    private List<String> durable() {
        return kinds(disk.afterPowerLoss(Survivors.NOTHING, new SplittableRandom(1)));
    }

    @Test
    void committing_promoting_and_dismissing_a_snapshot_are_durable_when_the_call_returns() throws Exception {
        SnapshotStore.Id first = commitUnverified(10);
        assertThat(durable()).containsExactly("10.snap.trial");
        store().settle(first);
        assertThat(durable()).containsExactly("10.snap");
        assertThat(store().dismiss(commitUnverified(20), false)).isTrue();
        assertThat(durable()).containsExactly("10.snap", "20.snap.dismissed");
    }

    @Test
    void a_dismissal_that_could_not_be_made_durable_stays_in_effect_unless_the_power_fails() throws Exception {
        SnapshotStore.Id id = commitUnverified(10);
        disk.directorySyncsFail = true;
        assertThatThrownBy(() -> store().dismiss(id, true)).isInstanceOf(StorageException.class);
        disk.directorySyncsFail = false;
        assertThat(store().onTrial(1)).isNull();
        assertThat(store().hasFailed(1)).isTrue();
        assertThat(durable()).containsExactly("10.snap.trial");
    }

    @Test
    void a_replaced_snapshot_that_cannot_be_renamed_is_deleted_immediately_or_at_the_next_commit() throws Exception {
        commitVerified(10);
        disk.unrenamable = files(disk).get(0);
        disk.deletesFail = true;
        commitVerified(20);
        assertThat(kinds(disk)).containsExactly("10.snap", "20.snap");
        disk.deletesFail = false;
        commitVerified(30);
        assertThat(kinds(disk)).containsExactly("30.snap");
        commitVerified(40); // The disk would throw if a file were deleted twice.
        assertThat(kinds(disk)).containsExactly("40.snap");
    }

    @Test
    void a_promoted_snapshot_replaces_the_previous_one() throws Exception {
        commitVerified(10);
        store().settle(commitUnverified(20));
        assertThat(kinds(disk)).containsExactly("20.snap");
    }

    @Test
    void an_unverified_snapshot_replaces_earlier_unverified_ones_that_have_no_reader() throws Exception {
        SnapshotStore.Id first = commitUnverified(10);
        try (SnapshotStore.Reader reader = requireNonNull(store().open(first))) {
            commitUnverified(20);
            commitUnverified(20);
            assertThat(kinds(disk)).containsExactly("10.snap.trial", "20.snap.trial");
            SnapshotStore.verify(reader);
        }
    }

    @Test
    void an_unverified_snapshot_that_is_not_newer_than_a_verified_one_is_ignored() throws Exception {
        commitVerified(10);
        SnapshotStore.Id same = commitUnverified(10);
        assertThat(store().onTrial(1)).isNull();
        assertThat(store().dismiss(same, true)).isTrue();
        assertThat(store().hasDismissed(1)).isFalse();
        assertThat(store().hasFailed(1)).isFalse();
    }

    /**
     * Starting a new snapshot deletes an existing unverified snapshot to free space. That is safe only if a verified
     * snapshot remains as the fallback.
     */
    @Test
    void a_new_snapshot_replaces_an_unverified_snapshot_only_if_a_verified_snapshot_is_known_to_be_intact()
            throws Exception {
        SnapshotStore.Id counts = commitVerified(10);
        commitUnverified(20);
        restart();
        store().create(1, 30).close();
        assertThat(kinds(disk))
                .as("the verified snapshot has not been read since the restart")
                .containsExactly("10.snap", "20.snap.trial");

        Snapshots.read(storage, counts);
        disk.unreadable = files(disk).get(0);
        assertThatThrownBy(() -> store().open(counts)).hasMessageStartingWith("IO_FAILED");
        store().create(1, 30).close();
        assertThat(kinds(disk)).as("the verified snapshot is unreadable").containsExactly("10.snap", "20.snap.trial");

        disk.unreadable = "";
        assertThat(store().readAgain(1)).isEqualTo(counts);
        store().create(1, 30).close();
        assertThat(kinds(disk)).containsExactly("10.snap");
        assertThat(disk.openFiles).isZero();
    }

    /**
     * The newer snapshot ends at a chunk boundary, and no empty chunk marks its end. The store must still notice when
     * that snapshot has been read completely, and must then delete the older snapshot. The expected file sizes are from
     * "Snapshot file" in docs/internals/storage.md.
     */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void a_snapshot_that_ends_at_a_chunk_boundary_has_no_extra_chunk(int chunks) throws Exception {
        commitVerified(4);
        String older = files(disk).get(0);
        byte[] bytes = disk.bytes(older).clone();
        byte[] content = content(5, chunks * 65_536);
        SnapshotStore.Id newer = commit(storage, 1, 5, content);
        assertThat(disk.bytes(files(disk).get(0)).length).isEqualTo(64 + chunks * (65_536 + 4) + 24);

        disk.put(older, bytes);
        restart();
        assertThat(Snapshots.read(storage, newer)).isEqualTo(content);
        assertThat(kinds(disk)).containsExactly("5.snap");
    }

    @Test
    void a_snapshot_that_temporarily_cannot_be_opened_is_not_treated_as_missing() throws Exception {
        SnapshotStore.Id id = commitVerified(5);
        String file = files(disk).get(0);
        restart();
        disk.unopenable = file;
        assertThatThrownBy(() -> store().latest(1)).hasMessageContainingAll("IO_FAILED", file);
        disk.unopenable = "";
        assertThat(store().readAgain(1)).isEqualTo(id);

        disk.unopenable = file;
        assertThatThrownBy(() -> store().open(id)).hasMessageStartingWith("IO_FAILED");
        assertThatThrownBy(() -> store().readAgain(1)).hasMessageStartingWith("IO_FAILED");
        disk.unopenable = "";
        assertThat(store().readAgain(1)).isEqualTo(id);
    }

    /**
     * An attacker with write access to the disk can change a chunk and recompute its checksum, but the changed chunk
     * fails authentication.
     */
    @Test
    void a_chunk_that_was_modified_without_the_key_is_reported_as_corrupt() throws Exception {
        storage.close();
        try (FileStorage encrypted = storage.withKeys(new Keys("2025"))) {
            encrypted.open(NODE, FOUNDING);
            SnapshotStore.Id id = commit(encrypted, 1, 5, content(5, 100));
            SnapshotName name = requireNonNull(SnapshotName.parse(files(disk).get(0)));
            ByteBuffer chunk = SnapshotLayout.chunkBuffer().put(new byte[100 + ContentCipher.TAG_BYTES]);
            new SnapshotLayout(IdentityFile.cluster(FOUNDING), name, Keyring.NONE, null).finish(0, chunk);
            chunk.get(disk.bytes(name.file()), 4_096, chunk.remaining());
            assertThatThrownBy(() -> Snapshots.read(encrypted, id))
                    .hasMessageContainingAll("DAMAGED", "modified by a process that did not have the encryption key");
        }
    }

    @Test
    void the_snapshots_of_a_removed_group_are_deleted_once_they_have_no_reader() throws Exception {
        SnapshotStore.Reader reader = requireNonNull(store().open(commitVerified(10)));
        commitUnverified(20);
        commit(storage, 2, 7, content(7, 100));
        store().remove(1);
        assertThat(kinds(disk)).containsExactly("10.snap", "7.snap");
        reader.close();
        assertThat(kinds(disk)).containsExactly("7.snap");
    }

    @Test
    void a_closed_writer_leaves_no_file_and_rejects_writes() throws Exception {
        SnapshotStore.Writer writer = store().create(1, 5);
        writer.write(new byte[10], 3, 7);
        assertThat(writer.position()).isEqualTo(7);
        writer.close();
        assertThat(files(disk)).isEmpty();
        assertThatIllegalStateException().isThrownBy(() -> writer.write(new byte[1], 0, 1));
    }

    @Test
    void group_0_slot_0_and_a_read_of_zero_bytes_are_rejected() throws Exception {
        assertThatIllegalArgumentException().isThrownBy(() -> store().create(0, 1));
        assertThatIllegalArgumentException().isThrownBy(() -> store().create(1, 0));
        SnapshotStore.Reader reader = requireNonNull(store().open(commitVerified(1)));
        assertThatIllegalArgumentException().isThrownBy(() -> reader.read(0, 0));
    }

    @Test
    void a_closed_store_does_not_access_the_directory() throws Exception {
        SnapshotStore store = store();
        SnapshotStore.Reader reader = requireNonNull(store.open(commitVerified(10)));
        SnapshotStore.Id id = commitUnverified(20);
        SnapshotStore.Writer writer = store.create(2, 5);
        storage.close();
        int operations = disk.operations;
        List<ThrowingCallable> calls = List.of(
                () -> store.create(1, 30),
                () -> store.onTrial(1),
                () -> store.settle(id),
                () -> store.dismiss(id, true),
                () -> store.latest(1),
                () -> store.readAgain(1),
                () -> store.open(id),
                () -> store.remove(1),
                () -> reader.read(0, 1),
                () -> writer.write(new byte[1], 0, 1));
        for (ThrowingCallable call : calls) {
            assertThatThrownBy(call).isInstanceOf(StorageException.class).hasMessageContaining("closed");
        }
        assertThat(disk.operations).isEqualTo(operations);
    }

    @Test
    void a_commit_during_which_the_store_is_closed_fails_and_leaves_no_file() throws Exception {
        SnapshotStore.Writer writer = store().create(1, 5);
        disk.beforeNextForce = storage::close;
        assertThatThrownBy(writer::commit).isInstanceOf(StorageException.class).hasMessageContaining("closed");
        assertThat(files(disk)).isEmpty();
    }
}
