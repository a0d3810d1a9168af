package dev.multipaxos.storage.format;

import static dev.multipaxos.storage.Snapshots.commit;
import static dev.multipaxos.storage.Snapshots.content;
import static dev.multipaxos.storage.Snapshots.read;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.Fixture;
import dev.multipaxos.storage.crypto.ContentCipher;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.directory.MemoryDisk;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that reading a corrupted snapshot file either returns the original content or fails with {@code DAMAGED}. A
 * read must never return other bytes.
 */
@Tag("slow")
@Tag("search")
class SnapshotRotTest {
    private static final int BYTES = 2 * SnapshotLayout.CHUNK_BYTES + 1234;
    private static final byte[] CONTENT = content(1, BYTES);
    private static final int CHUNK = SnapshotLayout.CHUNK_BYTES + SnapshotLayout.CRC_BYTES;

    private final MemoryDisk disk = new MemoryDisk();
    private String file = "";
    private @Nullable Keys keys;

    @BeforeEach
    void write() throws StorageException {
        try (FileStorage storage = Fixture.with(keys, Fixture.on(disk))) {
            Fixture.start(storage);
            commit(storage, 1, 77, CONTENT);
        }
        file = snapshot(disk);
    }

    private static String snapshot(MemoryDisk disk) {
        return disk.list().stream()
                .filter(name -> name.endsWith(".snap"))
                .findFirst()
                .orElseThrow();
    }

    /** Asserts that a change to the file is detected. */
    private void assertDetected(String what, UnaryOperator<byte[]> change) throws StorageException {
        byte[] before = disk.bytes(file);
        byte[] after = change.apply(before.clone());
        assertThat(Arrays.equals(before, after))
                .as(what + " must change the file")
                .isFalse();
        disk.put(file, after);
        try (FileStorage storage = Fixture.with(keys, Fixture.on(disk))) {
            Fixture.start(storage);
            SnapshotStore.Id id = storage.snapshots().latest(1);
            throw new AssertionError(what + ": not detected, "
                    + (id == null ? "no snapshot found" : "read " + read(storage, id).length));
        } catch (StorageException e) {
            assertThat(e.code()).as(what).isEqualTo(Code.DAMAGED);
            assertThat(e).hasMessageContaining(file);
        } finally {
            disk.put(file, before);
        }
    }

    @Test
    void a_flipped_bit_at_any_offset_is_detected() throws Exception {
        int size = disk.bytes(file).length;
        for (int at = 0; at < size; at += isNearABorder(at, size) ? 1 : 397) {
            int place = at;
            assertDetected("bit of byte " + at, bytes -> {
                bytes[place] ^= (byte) (1 << place % 8);
                return bytes;
            });
        }
    }

    @Test
    @Tag("long")
    void a_flipped_bit_at_any_offset_of_an_encrypted_snapshot_is_detected() throws Exception {
        keys = new Keys("2025");
        disk.remove(file);
        write();
        int size = disk.bytes(file).length;
        int trailer = size - SnapshotLayout.TRAILER_BYTES - ContentCipher.TAG_BYTES;
        for (int at = 0; at < size; at += at < 160 || at >= trailer ? 1 : Math.min(397, trailer - at)) {
            int place = at;
            assertDetected("bit of byte " + at, bytes -> {
                bytes[place] ^= (byte) (1 << place % 8);
                return bytes;
            });
        }
    }

    private static boolean isNearABorder(int at, int size) {
        int inChunk = Math.floorMod(at - SnapshotLayout.HEADER_BYTES, CHUNK);
        return at < SnapshotLayout.HEADER_BYTES || inChunk > CHUNK - 10 || inChunk < 5 || at > size - 40;
    }

    @Test
    void a_truncated_or_extended_file_is_detected() throws Exception {
        int size = disk.bytes(file).length;
        for (int left = 0; left < size; left += isNearABorder(left, size) ? 1 : 997) {
            int length = left;
            assertDetected("cut at " + left, bytes -> Arrays.copyOf(bytes, length));
        }
        assertDetected("one extra byte", bytes -> Arrays.copyOf(bytes, size + 1));
        assertDetected("one extra page", bytes -> Arrays.copyOf(bytes, size + 4096));
        assertDetected("twice", bytes -> {
            byte[] twice = Arrays.copyOf(bytes, 2 * size);
            System.arraycopy(bytes, 0, twice, size, size);
            return twice;
        });
    }

    @Tag("long")
    @Test
    void a_zeroed_or_misdirected_sector_is_detected() throws Exception {
        int size = disk.bytes(file).length;
        for (int sector = 0; sector + 512 <= size; sector += 512) {
            int from = sector;
            assertDetected("sector at " + sector + " zeroed", bytes -> {
                Arrays.fill(bytes, from, from + 512, (byte) 0);
                return bytes;
            });
            assertDetected("sector at " + sector + " from elsewhere", bytes -> {
                System.arraycopy(bytes, (from + 7 * 512) % (size - 512), bytes, from, 512);
                return bytes;
            });
        }
    }

    @Test
    void swapped_chunks_and_parts_of_another_snapshot_are_detected() throws Exception {
        assertDetected("swapped chunks", bytes -> {
            byte[] first = Arrays.copyOfRange(bytes, SnapshotLayout.HEADER_BYTES, SnapshotLayout.HEADER_BYTES + CHUNK);
            System.arraycopy(bytes, SnapshotLayout.HEADER_BYTES + CHUNK, bytes, SnapshotLayout.HEADER_BYTES, CHUNK);
            System.arraycopy(first, 0, bytes, SnapshotLayout.HEADER_BYTES + CHUNK, CHUNK);
            return bytes;
        });

        MemoryDisk again = disk.copy(); // the same group and slot, with different content
        try (FileStorage storage = Fixture.on(again)) {
            Fixture.start(storage);
            commit(storage, 1, 77, content(2, BYTES));
        }
        byte[] other = again.bytes(snapshot(again));
        for (int chunk = 0; chunk < 2; chunk++) {
            int place = SnapshotLayout.HEADER_BYTES + chunk * CHUNK;
            assertDetected("chunk " + chunk + " of another snapshot", bytes -> {
                System.arraycopy(other, place, bytes, place, CHUNK);
                return bytes;
            });
        }
        assertDetected("all of another snapshot under this name", bytes -> other.clone());
        assertDetected("the header of this snapshot with the rest of another", bytes -> {
            byte[] mixed = other.clone();
            System.arraycopy(bytes, 0, mixed, 0, SnapshotLayout.HEADER_BYTES);
            return mixed;
        });
        assertDetected("the trailer of another snapshot", bytes -> {
            int trailer = bytes.length - SnapshotLayout.TRAILER_BYTES;
            System.arraycopy(other, trailer, bytes, trailer, SnapshotLayout.TRAILER_BYTES);
            return bytes;
        });
    }

    @Test
    void a_file_renamed_to_another_group_or_slot_is_detected() throws Exception {
        byte[] bytes = disk.bytes(file);
        for (String name : new String[] {file.replace("snapshot-1-", "snapshot-2-"), file.replace("-77-", "-78-")}) {
            MemoryDisk renamed = disk.copy();
            renamed.remove(file);
            renamed.put(name, bytes.clone());
            try (FileStorage storage = Fixture.on(renamed)) {
                Fixture.start(storage);
                int group = name.startsWith("snapshot-2-") ? 2 : 1;
                assertThat(catchDamage(storage, group)).contains(name);
            }
        }
    }

    private static String catchDamage(FileStorage storage, int group) {
        try {
            return "found " + storage.snapshots().latest(group);
        } catch (StorageException e) {
            assertThat(e.code()).isEqualTo(Code.DAMAGED);
            return String.valueOf(e.getMessage());
        }
    }
}
