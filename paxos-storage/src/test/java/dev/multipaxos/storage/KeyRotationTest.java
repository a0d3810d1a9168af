package dev.multipaxos.storage;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.directory.MemoryDisk;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how the storage reports which encryption keys it uses, how it rewrites files that do not use the current key,
 * and how it refuses unencrypted files.
 */
class KeyRotationTest {
    private static final byte[] STATE = Snapshots.content(1, 70_000);

    private final MemoryDisk disk = new MemoryDisk();
    private final Keys keys = new Keys("2025");

    private static FileStorage started(FileStorage storage) throws StorageException {
        Fixture.start(storage);
        return storage;
    }

    private FileStorage withKeys() throws StorageException {
        return started(Fixture.on(disk).withKeys(keys));
    }

    private static SnapshotStore.Id write(FileStorage storage) throws StorageException {
        Stored.of(1, 1, 100).appendTo(storage);
        storage.sync();
        return Snapshots.commit(storage, 1, 1, STATE);
    }

    private static void rotate(FileStorage storage) throws StorageException {
        storage.reloadKeys();
        long below = storage.rollJournal();
        storage.trim(1, 1, storage.durablePosition(), storage.durablePosition() - below);
        storage.reencryptSnapshots();
    }

    @Test
    void files_under_an_old_key_are_reported_until_they_are_rewritten() throws Exception {
        SnapshotStore.Id id;
        try (FileStorage storage = withKeys()) {
            id = write(storage);
            keys.add("2026", 7);
            storage.reloadKeys();
            assertThat(storage.encryption()).isEqualTo(new EncryptionStatus("2026", 0, 2, List.of("2025"), ""));

            rotate(storage);
            assertThat(storage.encryption()).isEqualTo(new EncryptionStatus("2026", 0, 0, List.of("2026"), ""));
        }
        keys.keys.remove("2025");
        try (FileStorage storage = withKeys()) {
            assertThat(Snapshots.read(storage, id)).isEqualTo(STATE);
        }
    }

    /**
     * At startup, recovery copies the last records to a new segment, and they stay unencrypted there. A storage that
     * requires encryption must refuse that segment.
     */
    @Test
    void plaintext_copied_into_an_encrypted_segment_at_startup_is_reported_and_refused() throws Exception {
        try (FileStorage storage = started(Fixture.on(disk))) {
            write(storage);
        }
        try (FileStorage storage = withKeys()) {
            storage.trim(1, 1, storage.durablePosition(), 0);
            storage.reencryptSnapshots();
            assertThat(storage.encryption().unencryptedFiles()).isEqualTo(1);
        }
        assertThatThrownBy(this::requiringEncryption).hasMessageContainingAll("journal-", "is not encrypted");

        try (FileStorage storage = withKeys()) {
            rotate(storage);
        }
        requiringEncryption().close();
    }

    private FileStorage requiringEncryption() throws StorageException {
        return started(Fixture.on(disk).withKeys(keys).withEncryptionRequired());
    }

    @Test
    void the_key_of_a_segment_that_this_run_began_is_reported_as_needed() throws Exception {
        try (FileStorage storage = withKeys()) {
            keys.add("2026", 7);
            rotate(storage);
            keys.add("2027", 8);
            storage.reloadKeys();

            assertThat(storage.encryption()).isEqualTo(new EncryptionStatus("2027", 0, 1, List.of("2026"), ""));
        }
    }

    @Test
    void a_record_that_was_appended_before_a_rotation_stays_with_the_old_key() throws Exception {
        try (FileStorage storage = withKeys()) {
            long before = storage.durablePosition();
            Stored.of(1, 1, 100).appendTo(storage);
            keys.add("2026", 7);
            storage.reloadKeys();

            assertThat(storage.rollJournal()).isGreaterThan(before + 100);
        }
    }

    @Test
    void a_file_with_an_old_key_is_counted_until_it_is_deleted() throws Exception {
        Queue<Runnable> background = new ArrayDeque<>();
        try (FileStorage storage = started(FileStorage.on(disk, background::add, disk.ids::nextLong)
                .withSegmentBytes(Fixture.SEGMENT_BYTES)
                .withKeys(keys))) {
            write(storage);
            keys.add("2026", 7);
            rotate(storage);
            assertThat(storage.encryption().oldKeyFiles()).isEqualTo(2);
            while (!background.isEmpty()) {
                background.remove().run();
            }
            assertThat(storage.encryption().isRotationFinished()).isTrue();
        }
    }

    @Test
    void an_unverified_snapshot_stays_unverified_when_it_is_reencrypted() throws Exception {
        try (FileStorage storage = withKeys()) {
            SnapshotStore.Id counting = write(storage);
            SnapshotStore.Id onTrial = storage.snapshots().createOnTrial(1, 2).commit();
            keys.add("2026", 7);

            rotate(storage);

            assertThat(storage.encryption().isRotationFinished()).isTrue();
            assertThat(storage.snapshots().latest(1)).isEqualTo(counting);
            assertThat(storage.snapshots().onTrial(1)).isEqualTo(onTrial);
        }
    }

    @Test
    void a_needed_key_that_is_removed_changed_or_unreachable_is_reported_until_it_is_back() throws Exception {
        try (FileStorage storage = withKeys()) {
            write(storage);
            keys.add("2026", 7);
            var old = requireNonNull(keys.keys.remove("2025"));
            storage.reloadKeys();
            assertThat(storage.encryption().problem()).endsWith("'2025' is still needed, but is no longer supplied");

            keys.keys.put("2025", keys.keys.get("2026"));
            storage.reloadKeys();
            assertThat(storage.encryption().problem()).contains("a different key");

            keys.keys.put("2025", old);
            keys.failure = new IOException("the vault does not respond");
            assertThatThrownBy(storage::reloadKeys).isInstanceOf(StorageException.class);
            assertThat(storage.encryption().problem()).endsWith("the vault does not respond");

            keys.failure = null;
            storage.reloadKeys();
            assertThat(storage.encryption().problem()).isEmpty();
        }
    }

    @Test
    void required_encryption_refuses_a_plain_snapshot_and_changes_nothing() throws Exception {
        try (FileStorage storage = withKeys()) {
            keys.current = null;
            storage.reloadKeys();
            write(storage);
        }
        keys.current = "2025";
        List<String> before = disk.list();

        assertThatThrownBy(this::requiringEncryption).hasMessageContainingAll("snapshot-1-1-", "is not encrypted");
        assertThat(disk.list()).isEqualTo(before);
    }

    @Test
    void required_encryption_never_writes_clear_text() throws Exception {
        try (FileStorage storage = requiringEncryption()) {
            keys.current = null;
            write(storage);
            assertThat(storage.encryption().isRotationFinished()).isTrue();
            assertThat(storage.encryption().currentKey()).isEqualTo("2025");
            assertThat(storage.encryption().problem()).contains("withEncryptionRequired");
        }
        assertThatThrownBy(this::requiringEncryption).hasMessageContaining("no key is specified for new files");
        assertThatThrownBy(Fixture.on(disk)::withEncryptionRequired).isInstanceOf(IllegalStateException.class);
    }

    @Test
    @Tag("slow")
    void the_snapshot_survives_a_power_loss_at_any_step_of_a_key_rotation_and_the_rotation_can_be_repeated()
            throws Exception {
        SplittableRandom random = new SplittableRandom(1);
        boolean finished = false;
        for (int step = 0; !finished; step++) {
            MemoryDisk failing = new MemoryDisk();
            Keys changing = new Keys("2025");
            FileStorage storage = started(Fixture.on(failing).withKeys(changing));
            SnapshotStore.Id id = write(storage);
            changing.add("2026", 7);
            failing.powerFailsAt = failing.operations + step;
            try {
                rotate(storage);
                finished = true;
            } catch (MemoryDisk.PowerLoss | StorageException e) {
                assertThat(failing.operations).as("%s", e).isGreaterThan(failing.powerFailsAt);
            }
            MemoryDisk left = failing.afterPowerLoss(MemoryDisk.Survivors.ANYTHING, random);
            try (FileStorage again = started(Fixture.on(left).withKeys(changing))) {
                assertThat(Snapshots.read(again, id)).as("step %d", step).isEqualTo(STATE);
                rotate(again);
                assertThat(again.encryption().neededKeys()).as("step %d", step).containsExactly("2026");
            }
        }
    }
}
