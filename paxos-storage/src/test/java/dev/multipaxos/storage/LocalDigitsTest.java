package dev.multipaxos.storage;

import static dev.multipaxos.storage.Fixture.FOUNDING;
import static dev.multipaxos.storage.Fixture.NODE;
import static dev.multipaxos.storage.Snapshots.commit;
import static dev.multipaxos.storage.Snapshots.content;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.format.SnapshotName;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens snapshots that earlier versions have named with the digits of their default locale. */
class LocalDigitsTest {
    private final MemoryDisk disk = new MemoryDisk();
    private FileStorage storage = Fixture.on(disk);

    /** The files that {@link #restart} adds to the directory. */
    private final Map<String, byte[]> earlier = new HashMap<>();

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
        earlier.forEach(disk::put);
        earlier.clear();
        open();
    }

    private List<String> files() {
        return disk.list().stream().filter(name -> name.startsWith("snapshot-")).toList();
    }

    private static String spelled(String file, String locale) {
        String[] parts = file.split("-", 4);
        return String.format(
                Locale.forLanguageTag(locale),
                "snapshot-%d-%d-%s",
                Long.parseLong(parts[1]),
                Long.parseLong(parts[2]),
                parts[3]);
    }

    /** Removes the only snapshot from the directory. It returns at the next restart, with the digits of a locale. */
    private String setAside(String locale) {
        String file = files().get(0);
        String local = spelled(file, locale);
        assertThat(local).isNotEqualTo(file);
        earlier.put(local, disk.bytes(file));
        disk.remove(file);
        return local;
    }

    @Test
    void a_new_name_has_ascii_digits_under_any_locale() throws Exception {
        Locale before = Locale.getDefault(Locale.Category.FORMAT);
        Locale.setDefault(Locale.Category.FORMAT, Locale.forLanguageTag("ar-EG"));
        try {
            SnapshotStore.Id id = commit(storage, 12, 345, content(1, 100));
            restart();
            assertThat(storage.snapshots().latest(12)).isEqualTo(id);
            assertThat(files()).singleElement().asString().matches("snapshot-12-345-[0-9a-f]{16}\\.snap");
        } finally {
            Locale.setDefault(Locale.Category.FORMAT, before);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"fa-IR", "ar-EG", "mr-IN", "bn", "my", "ne", "dz", "th-u-nu-thai"})
    void the_newest_of_many_snapshots_is_read_and_then_replaces_the_others(String locale) throws Exception {
        commit(storage, 10, 9, content(9, 100));
        String oldest = setAside(locale);
        earlier.put(oldest + ".new", new byte[10]);
        storage.snapshots().createOnTrial(10, 99).commit();
        setAside("ar-EG");
        SnapshotStore.Id id = commit(storage, 10, 1_234_567_890, content(1, 100));
        String newest = setAside(locale);
        restart();

        assertThat(files()).hasSize(3);
        assertThat(storage.snapshots().latest(10)).isEqualTo(id);
        assertThat(Snapshots.read(storage, id)).isEqualTo(content(1, 100));
        assertThat(files()).containsExactly(newest);
    }

    @Test
    void a_snapshot_keeps_its_state_and_gets_an_ascii_name_with_the_next_state() throws Exception {
        SnapshotStore.Id failed = storage.snapshots().createOnTrial(1, 10).commit();
        storage.snapshots().dismiss(failed, true);
        setAside("fa-IR");
        SnapshotStore.Id dismissed = storage.snapshots().createOnTrial(2, 10).commit();
        storage.snapshots().dismiss(dismissed, false);
        setAside("fa-IR");
        SnapshotStore.Id unverified = storage.snapshots().createOnTrial(3, 10).commit();
        setAside("fa-IR");
        restart();

        assertThat(storage.snapshots().hasFailed(1)).isTrue();
        assertThat(storage.snapshots().hasDismissed(2)).isTrue();
        assertThat(storage.snapshots().onTrial(3)).isEqualTo(unverified);
        storage.snapshots().settle(unverified);
        assertThat(files()).hasSize(3).anyMatch(name -> name.matches("snapshot-3-10-[0-9a-f]{16}\\.snap"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_intact_one_of_two_spellings_is_kept_under_the_ascii_name(boolean isAsciiIntact) throws Exception {
        SnapshotStore.Id id = commit(storage, 1, 10, content(1, 100));
        String ascii = files().get(0);
        byte[] whole = disk.bytes(ascii);
        earlier.put(ascii, isAsciiIntact ? whole : new byte[10]);
        earlier.put(spelled(ascii, "fa-IR"), isAsciiIntact ? new byte[10] : whole);
        restart();

        assertThat(files()).containsExactly(ascii);
        assertThat(Snapshots.read(storage, id)).isEqualTo(content(1, 100));
    }

    @Test
    void a_name_with_mixed_digits_belongs_to_another_program() {
        assertThat(SnapshotName.parse("snapshot-۱-۲۰-0000000000000007.snap")).isNotNull();
        assertThat(SnapshotName.parse("snapshot-۱-20-0000000000000007.snap")).isNull();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_snapshot_that_a_key_rotation_has_overlooked_does_not_prevent_a_start(boolean wasEncrypted)
            throws IOException {
        MemoryDisk before = new MemoryDisk();
        try (FileStorage first = Fixture.with(wasEncrypted ? new Keys("2025") : null, Fixture.on(before))) {
            first.open(NODE, FOUNDING);
            commit(first, 1, 10, content(1, 100));
        }
        MemoryDisk rotated = new MemoryDisk();
        close();
        storage = Fixture.on(rotated).withKeys(new Keys("2026")).withEncryptionRequired();
        open();
        close();
        String file = before.list().get(before.list().size() - 1);
        rotated.put(spelled(file, "fa-IR"), before.bytes(file));

        open();

        assertThat(storage.snapshots().latest(1)).isNull();
        assertThat(rotated.list()).contains(spelled(file, "fa-IR"));
    }
}
