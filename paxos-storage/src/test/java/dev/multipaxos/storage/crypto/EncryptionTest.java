package dev.multipaxos.storage.crypto;

import static dev.multipaxos.storage.Fixture.FOUNDING;
import static dev.multipaxos.storage.Fixture.NODE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.Fixture;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.Snapshots;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.ChainedCrc;
import dev.multipaxos.storage.format.RecordLayout;
import dev.multipaxos.storage.format.SegmentHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import javax.crypto.SecretKey;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that encrypted data is unreadable without its key. Also tests which keys the files need, and which errors a
 * missing key causes.
 */
class EncryptionTest {
    private static final String SECRET = "a secret of the application";

    private final MemoryDisk disk = new MemoryDisk();
    private final Keys keys = new Keys("2025");
    private final List<Stored> written = new ArrayList<>();

    private static FileStorage on(MemoryDisk disk, @Nullable Keys keys) {
        return Fixture.with(keys, Fixture.on(disk));
    }

    /** Starts a storage, checks the recovered records, and appends more records. */
    private void startAndAppend(@Nullable Keys with, int records) throws StorageException {
        try (FileStorage storage = on(disk, with)) {
            assertThat(Fixture.start(storage)).isEqualTo(written);
            for (int i = 0; i < records; i++) {
                append(storage);
            }
        }
    }

    private void append(FileStorage storage) throws StorageException {
        long slot = written.size() + 1L;
        Stored record = new Stored(1, 2, slot, slot, Bytes.utf8(SECRET.repeat(100) + slot));
        record.appendTo(storage);
        storage.sync();
        written.add(record);
    }

    private static boolean holdsSecret(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1).contains(SECRET);
    }

    private List<String> readable() {
        return disk.list().stream()
                .filter(name -> holdsSecret(disk.bytes(name)))
                .toList();
    }

    private SegmentHeader header(String name) {
        try (DiskFile file = disk.open(name, false)) {
            return Objects.requireNonNull(SegmentHeader.read(file, name));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** {@return the ids of the keys that the files need} */
    private List<String> needed() throws IOException {
        List<String> needed = new ArrayList<>();
        FileStorage.inspect(disk, new InspectionResults() {
            @Override
            public void encrypted(String file, String keyId) {
                needed.add(keyId);
            }
        });
        return needed.stream().distinct().sorted().toList();
    }

    @Test
    void records_and_snapshots_leave_no_plaintext_on_the_disk() throws Exception {
        startAndAppend(keys, 12);
        byte[] state = SECRET.repeat(10_000).getBytes(StandardCharsets.UTF_8);
        for (int life = 0; life < 3; life++) { // each start copies the tail of the journal
            startAndAppend(keys, 2);
            try (FileStorage storage = on(disk, keys)) {
                storage.open(NODE, FOUNDING);
                SnapshotStore.Id id = Snapshots.commit(storage, 1, 5 + life, state);
                assertThat(Snapshots.read(storage, id)).isEqualTo(state);
            }
        }
        assertThat(readable()).isEmpty();
        startAndAppend(keys, 0);
        try (FileStorage storage = on(disk, keys)) {
            storage.open(NODE, FOUNDING);
            assertThat(Snapshots.read(
                            storage, Objects.requireNonNull(storage.snapshots().latest(1))))
                    .isEqualTo(state);
        }
    }

    @Test
    void reading_old_slots_returns_the_decrypted_records() throws Exception {
        startAndAppend(keys, 9);
        try (FileStorage storage = on(disk, keys)) {
            Fixture.start(storage);
            append(storage);
            List<Bytes> read = new ArrayList<>();
            for (long slot = 1; slot <= written.size(); ) {
                slot = 1
                        + storage.read(1, slot, Long.MAX_VALUE, 5_000, (group, kind, from, to, body) -> read.add(body));
            }
            assertThat(read).isEqualTo(written.stream().map(Stored::body).toList());
        }
    }

    @Test
    void encryption_can_be_enabled_and_disabled_on_an_existing_directory() throws Exception {
        startAndAppend(null, 7);
        int plain = readable().size();
        startAndAppend(keys, 7);
        assertThat(readable())
                .as("the last plaintext record was copied unchanged")
                .hasSize(plain);
        assertThat(needed()).containsExactly("2025");

        keys.current = null;
        startAndAppend(keys, 7);
        try (FileStorage storage = on(disk, keys)) {
            Fixture.start(storage);
            for (int group = 1; group <= 3; group++) {
                storage.trim(group, written.size() - 2, storage.durablePosition(), 0);
            }
            written.subList(0, written.size() - Fixture.contents(disk.copy()).size())
                    .clear();
        }
        assertThat(needed()).isEmpty();
        startAndAppend(null, 3);
    }

    @Test
    void a_new_key_applies_from_the_next_segment_and_the_old_key_is_needed_until_its_files_are_deleted()
            throws Exception {
        try (FileStorage storage = on(disk, keys)) {
            Fixture.start(storage);
            append(storage);
            keys.add("2026", 7);
            for (int i = 0; i < 8; i++) {
                append(storage);
            }
            assertThat(needed()).containsExactly("2025", "2026");
            Snapshots.commit(storage, 1, 8, new byte[10]);
            storage.trim(1, 8, storage.durablePosition(), 0);
            assertThat(needed()).containsExactly("2026");
        }
        written.clear();
        keys.keys.remove("2025");
        try (FileStorage storage = on(disk, keys)) {
            assertThat(Fixture.start(storage)).isNotEmpty();
        }
    }

    private void assertRefused(@Nullable Keys with, String... words) throws StorageException {
        Map<String, byte[]> before = new TreeMap<>();
        disk.list().forEach(name -> before.put(name, disk.bytes(name).clone()));
        try (FileStorage storage = on(disk, with)) {
            assertThatThrownBy(() -> storage.open(NODE, FOUNDING))
                    .isInstanceOfSatisfying(
                            StorageException.class, e -> assertThat(e.code()).isEqualTo(Code.MISSING_FILE))
                    .hasMessageContainingAll(words)
                    .hasMessageContaining("Nothing was changed");
        }
        assertThat(disk.list()).containsExactlyElementsOf(before.keySet());
        before.forEach((name, bytes) -> assertThat(disk.bytes(name)).as(name).isEqualTo(bytes));
    }

    @Test
    void a_missing_or_wrong_key_is_named_in_the_error_and_no_file_is_changed() throws Exception {
        startAndAppend(keys, 5);
        assertRefused(
                null,
                "journal-",
                "encrypted with key '2025'",
                "opened without keys",
                "FileStorage.at(directory, keys)");
        assertRefused(new Keys("2026"), "journal-", "encrypted with key '2025'", "not among the keys");
        Keys wrong = new Keys();
        wrong.add("2025", 99);
        assertRefused(wrong, "journal-", "a different key than the one that now has the id '2025'");
        startAndAppend(keys, 1);
    }

    @Test
    void a_snapshot_whose_key_is_missing_is_not_treated_as_corrupt() throws Exception {
        startAndAppend(null, 1);
        keys.current = null;
        try (FileStorage storage = on(disk, keys)) {
            Fixture.start(storage);
            keys.current = "2025";
            Snapshots.commit(storage, 1, 1, new byte[70_000]);
            keys.current = null;
        }
        assertRefused(null, "snapshot-1-1-", "encrypted with key '2025'");
        startAndAppend(keys, 1);
    }

    @Test
    void unusable_keys_are_reported_before_any_file_is_written() throws Exception {
        Keys none = new Keys();
        none.current = "2026";
        assertUnusable(none, "key '2026' is to be used for new files, but is not supplied");
        none.current = " \n".repeat(600);
        assertUnusable(none, "the id of the key for new files has 1200 bytes");
        none.failure = new IOException("the vault does not respond");
        assertUnusable(none, "the vault does not respond");
    }

    private void assertUnusable(Keys with, String what) {
        try (FileStorage storage = on(disk, with)) {
            assertThatThrownBy(() -> storage.open(NODE, FOUNDING)).hasMessageContaining(what);
        }
        assertThat(disk.list()).isEmpty();
    }

    @Test
    void a_storage_keeps_its_current_key_while_the_key_source_fails() throws Exception {
        try (FileStorage storage = on(disk, keys)) {
            Fixture.start(storage);
            append(storage);
            keys.failure = new IOException("the vault does not respond");
            for (int i = 0; i < 9; i++) {
                append(storage);
            }
            Snapshots.commit(storage, 1, 1, SECRET.getBytes(StandardCharsets.UTF_8));
        }
        assertThat(readable()).isEmpty();
        keys.failure = null;
        startAndAppend(keys, 0);
    }

    @Test
    void a_different_key_under_the_same_id_is_not_used() throws Exception {
        SecretKey before = Objects.requireNonNull(keys.key("2025"));
        try (FileStorage storage = on(disk, keys)) {
            Fixture.start(storage);
            append(storage);
            keys.add("2025", 99);
            for (int i = 0; i < 9; i++) {
                append(storage);
            }
        }
        assertRefused(keys, "a different key than the one that now has the id '2025'");
        keys.keys.put("2025", before);
        startAndAppend(keys, 1);
    }

    /** The header of an encrypted segment is too large for a disk to write atomically. */
    @Test
    @Tag("long")
    @Tag("slow")
    void recovers_from_a_power_loss_while_a_reused_file_gets_its_header() throws Exception {
        int operations = reuseSegment(new MemoryDisk());
        SplittableRandom random = new SplittableRandom(1);
        for (int back = 1; back <= 24; back++) {
            MemoryDisk failing = new MemoryDisk();
            failing.powerFailsAt = operations - back;
            int done = reuseSegment(failing);
            for (int i = 0; i < 30; i++) {
                MemoryDisk left = failing.afterPowerLoss(MemoryDisk.Survivors.ANYTHING, random);
                try (FileStorage storage = on(left, keys)) {
                    assertThat(Fixture.start(storage))
                            .as("without the last %d operations", back)
                            .hasSizeBetween(1, done);
                }
            }
        }
    }

    /**
     * Writes and trims until a trimmed segment is reused, and returns the number of disk operations. If the power
     * fails, the result is instead the number of attempted appends.
     */
    private int reuseSegment(MemoryDisk used) throws StorageException {
        FileStorage storage = on(used, keys);
        int slot = 0;
        try {
            Fixture.start(storage);
            while (slot < 9) {
                Stored.of(1, ++slot, 3_000).appendTo(storage);
                storage.sync();
            }
            storage.trim(1, 7, storage.durablePosition(), 0);
            int segments = used.journals().size() - used.spares().size();
            // Write until two more segments have begun. The first is a new file, and the second is a reused one.
            while (used.journals().size() - used.spares().size() < segments + 2) {
                Stored.of(1, ++slot, 3_000).appendTo(storage);
                storage.sync();
            }
            return used.operations;
        } catch (MemoryDisk.PowerLoss | StorageException e) {
            assertThat(used.operations).as("%s", e).isGreaterThan(used.powerFailsAt);
            return slot;
        }
    }

    @Test
    void a_file_that_held_plaintext_is_not_reused_for_encrypted_records() throws Exception {
        keys.current = null;
        try (FileStorage storage = on(disk, keys)) {
            Fixture.start(storage);
            for (int i = 0; i < 9; i++) {
                append(storage);
            }
            keys.current = "2025";
            for (int i = 0; i < 9; i++) {
                append(storage);
            }
            assertThat(readable()).isNotEmpty();
            storage.trim(1, 16, storage.durablePosition(), 0);
            assertThat(readable()).isEmpty();
            storage.trim(1, 18, storage.durablePosition(), 0);
            assertThat(disk.spares()).as("files that were encrypted").isNotEmpty();
        }
    }

    @Test
    void inspection_detects_corruption_without_the_key() throws Exception {
        startAndAppend(keys, 9);
        try (FileStorage storage = on(disk, keys)) {
            Fixture.start(storage);
            Snapshots.commit(storage, 1, 5, new byte[100_000]);
            storage.idle(); // marks all records as durable
        }
        InspectionResults results = new InspectionResults();
        assertThat(FileStorage.inspect(disk, results)).isTrue();
        assertThat(results.damage).isEmpty();
        assertThat(results.records).isEmpty();
        assertThat(results.encrypted).hasSize(9);

        InspectionResults withKeys = new InspectionResults();
        FileStorage.inspect(disk, keys, withKeys);
        assertThat(withKeys.damage).isEmpty();
        assertThat(withKeys.records)
                .isEqualTo(written.stream().map(Stored::body).toList());

        List<String> places = new ArrayList<>(results.encrypted);
        disk.list().stream().filter(name -> name.startsWith("snapshot-")).forEach(name -> places.add(name + ":70000"));
        for (String place : places) {
            String[] parts = place.split(":", -1);
            MemoryDisk rotten = disk.copy();
            rotten.bytes(parts[0])[Integer.parseInt(parts[1]) + 60] ^= 1;
            InspectionResults of = new InspectionResults();
            FileStorage.inspect(rotten, of);
            assertThat(of.damage).as(place).isNotEmpty();
        }
        assertThat(places).hasSize(10);
    }

    /** Records the results of an inspection. */
    private static class InspectionResults implements dev.multipaxos.storage.inspect.DirectoryVisitor {
        final List<String> damage = new ArrayList<>();
        final List<Bytes> records = new ArrayList<>();
        final List<String> encrypted = new ArrayList<>();

        @Override
        public void record(String file, long offset, int group, int kind, long slotFrom, long slotTo, Bytes body) {
            records.add(body);
        }

        @Override
        public void encryptedRecord(
                String file, long offset, int group, int kind, long slotFrom, long slotTo, int bytes, String keyId) {
            assertThat(keyId).startsWith("202");
            assertThat(bytes).isGreaterThan(SECRET.length());
            encrypted.add(file + ":" + offset);
        }

        @Override
        public void damage(String file, long offset, String what) {
            damage.add(file + ": " + what);
        }
    }

    /**
     * An attacker with write access to the disk can change a record and recompute its checksum, but the changed record
     * fails authentication.
     */
    @ParameterizedTest
    @ValueSource(
            ints = {RecordLayout.SLOT_TO, RecordLayout.BODY_LENGTH, RecordLayout.BODY_LENGTH + 3, RecordLayout.BODY})
    void a_tampered_encrypted_record_is_reported_as_corrupt(int place) throws Exception {
        startAndAppend(keys, 2);
        try (FileStorage storage = on(disk, keys)) { // this restart marks the record as durable
            Fixture.start(storage);
            storage.idle();
        }
        String name = disk.journals().stream()
                .filter(journal -> header(journal).logicalStart() == 0)
                .findFirst()
                .orElseThrow();
        SegmentHeader header = header(name);
        ByteBuffer bytes = ByteBuffer.wrap(disk.bytes(name)).order(ByteOrder.LITTLE_ENDIAN);
        int at = SegmentHeader.BYTES;
        while (bytes.getShort(at + RecordLayout.FLAGS) == RecordLayout.OWN) {
            at += bytes.getInt(at);
        }
        int length = bytes.getInt(at);
        int crcBefore = bytes.getInt(at - RecordLayout.CRC_BYTES);
        ChainedCrc chainedCrc = new ChainedCrc(header.cluster(), header.storageId());
        assertThat(chainedCrc.crc(header.segment(), at, crcBefore, bytes, at, length))
                .isEqualTo(bytes.clear().getInt(at + length - RecordLayout.CRC_BYTES));
        bytes.put(at + place, (byte) (bytes.get(at + place) ^ 0x80));
        int crc = chainedCrc.crc(header.segment(), at, crcBefore, bytes, at, length);
        bytes.clear().putInt(at + length - RecordLayout.CRC_BYTES, crc);

        try (FileStorage storage = on(disk, keys)) {
            Fixture.TolerantVisitor tolerantVisitor = Fixture.startToleratingCorruption(storage);
            assertThat(tolerantVisitor.lost).isNotEmpty().allMatch(lost -> lost.covers(written.get(0)));
            assertThat(tolerantVisitor.found).doesNotContain(written.get(0)).allMatch(written::contains);
        }
    }
}
