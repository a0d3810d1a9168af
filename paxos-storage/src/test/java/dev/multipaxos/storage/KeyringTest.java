package dev.multipaxos.storage;

import static dev.multipaxos.storage.Fixture.FOUNDING;
import static dev.multipaxos.storage.Fixture.NODE;
import static dev.multipaxos.storage.Fixture.SEGMENT_BYTES;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.crypto.Encryption;
import dev.multipaxos.storage.crypto.Keyring;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.inspect.DirectoryVisitor;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;

/** Tests which key a new file gets, and when the keyring requests keys from the application. */
class KeyringTest {
    private final MemoryDisk disk = new MemoryDisk();
    private final Keys keys = new Keys("2025");
    private final Queue<Runnable> background = new ArrayDeque<>();
    private final Keyring keyring = new Keyring(keys, "directory", background::add);

    private void runBackgroundTasks() {
        while (!background.isEmpty()) {
            background.remove().run();
        }
    }

    private Encryption begin() {
        return requireNonNull(keyring.begin());
    }

    private SegmentHeader header(String name) throws IOException {
        try (DiskFile file = disk.open(name, false)) {
            return requireNonNull(SegmentHeader.read(file, name));
        }
    }

    @Test
    void each_file_has_a_key_of_its_own() throws Exception {
        keyring.choose();
        assertThat(keyring.ofFile(begin())).isNotEqualTo(keyring.ofFile(begin()));
    }

    @Test
    void after_a_restart_the_key_of_a_file_is_found_and_a_different_key_is_rejected() throws Exception {
        keyring.choose();
        Encryption how = begin();
        assertThat(new Keyring(keys, "", Runnable::run).ofFile(how)).isEqualTo(keyring.ofFile(how));
        keys.add("2025", 99);
        assertThatThrownBy(() -> new Keyring(keys, "", Runnable::run).ofFile(how))
                .hasMessageContaining("a different key");
    }

    @Test
    void a_restart_never_appends_to_an_existing_encrypted_segment() throws Exception {
        for (int life = 1; life <= 2; life++) {
            try (FileStorage storage = Fixture.on(disk).withKeys(keys)) {
                Fixture.start(storage);
            }
            assertThat(disk.journals()).hasSize(life);
        }
    }

    @Test
    void new_files_may_go_back_to_an_earlier_key_or_to_none() throws Exception {
        keyring.choose();
        keys.add("2026", 7);
        keyring.choose();
        keys.current = "2025";
        keyring.choose();
        assertThat(keyring.newFiles()).isEqualTo("encrypted with key '2025'");
        keys.current = null;
        keyring.choose();
        assertThat(keyring.newFiles()).isEqualTo("not encrypted");
    }

    @Test
    void no_second_key_request_is_made_while_one_is_pending() {
        for (int i = 0; i < 3; i++) {
            keyring.reloadInBackground();
            assertThat(background).hasSize(1);
        }
    }

    @Test
    void the_key_for_the_next_segment_is_requested_before_that_segment_is_needed() throws Exception {
        try (FileStorage storage = FileStorage.on(disk, background::add, disk.ids::nextLong)
                .withSegmentBytes(SEGMENT_BYTES)
                .withKeys(keys)) {
            Fixture.start(storage);
            runBackgroundTasks();
            keys.add("2026", 7);
            Stored.of(1, 1, 5_000).appendTo(storage);
            storage.sync();
            runBackgroundTasks();
            String next = disk.spares().get(0);
            Stored.of(1, 2, 5_000).appendTo(storage);
            assertThat(requireNonNull(header(next).keys().own()).keyId()).isEqualTo("2026");
        }
    }

    /** A segment header has a second key id if recovery has copied encrypted records into the segment. */
    @Test
    void the_longest_key_id_fits_into_a_header_twice() throws Exception {
        Keys longest = new Keys("k".repeat(Encryption.ID_BYTES_MAX));
        for (int slot = 1; slot <= 3; slot++) {
            try (FileStorage storage = Fixture.on(disk).withKeys(longest)) {
                assertThat(Fixture.start(storage)).hasSize(slot - 1);
                Stored.of(1, slot, 10).appendTo(storage);
                storage.sync();
            }
        }
    }

    @Test
    void a_short_or_unavailable_key_is_rejected_with_a_clear_message() {
        keys.keys.put("2025", new SecretKeySpec(new byte[16], "AES"));
        assertThatThrownBy(keyring::choose).hasMessageContaining("key '2025' has 16 bytes, and must have 32");
        keys.failure = new IOException("the vault does not respond");
        assertThatThrownBy(keyring::choose)
                .hasMessageContaining("for new files cannot be determined: the vault does not respond.");
    }

    @Test
    void an_unverified_snapshot_needs_its_key_and_inspection_reports_that_key() throws Exception {
        assertThat(Fixture.contents(disk)).isEmpty();
        try (FileStorage storage = Fixture.on(disk).withKeys(keys)) {
            storage.open(NODE, FOUNDING);
            storage.snapshots().createOnTrial(1, 5).commit();
        }
        assertThatThrownBy(() -> Fixture.contents(disk)).hasMessageContainingAll(".snap.trial", "key '2025'");

        List<String> needed = new ArrayList<>();
        FileStorage.inspect(disk, new DirectoryVisitor() {
            @Override
            public void encrypted(String file, String keyId) {
                needed.add(keyId);
            }

            @Override
            public void damage(String file, long offset, String what) {
                throw new AssertionError(what);
            }
        });
        assertThat(needed).containsExactly("2025");
    }
}
