package dev.multipaxos.storage.crypto;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.Fixture;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.Snapshots;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.directory.MemoryDisk.Survivors;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.format.JournalFiles;
import dev.multipaxos.storage.format.RecordLayout;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.io.ReadBuffer;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests segment headers, the limits of records, and unreadable pages. */
class SegmentFormatTest {
    private static final int PAGE_BYTES = 4096;

    @Test
    void a_power_loss_while_an_encrypted_header_is_written_leaves_the_old_or_the_new_header() throws Exception {
        Keyring keyring = new Keyring(new Keys("2026"), "", Runnable::run);
        keyring.choose();
        SegmentKeys keys = new SegmentKeys(SegmentHeader.BYTES + 64, keyring.begin(), keyring.begin());
        SegmentHeader before = SegmentHeader.waiting(new IdentityFile(2, 7, Fixture.FOUNDING), 9, 1 << 16);
        SegmentHeader after = new SegmentHeader(2, 3, 7, 9, 1 << 16, 0, 0, 0, 0, 1, true, keys);
        SplittableRandom random = new SplittableRandom(1);
        boolean done = false;
        for (int operation = 1; !done; operation++) {
            MemoryDisk disk = new MemoryDisk();
            disk.put("file", before.encode().array());
            disk.powerFailsAt = operation;
            try (DiskFile file = disk.open("file", true)) {
                after.write(file);
                done = true;
                MemoryDisk left = disk.afterPowerLoss(Survivors.NOTHING, random);
                assertThat(left.bytes("file")).isEqualTo(after.encode().array());
            } catch (MemoryDisk.PowerLoss e) {
                for (int i = 0; i < 200; i++) {
                    SegmentHeader found = JournalFiles.header(disk.afterPowerLoss(Survivors.ANYTHING, random), "file");
                    assertThat(found).as("seed 1, operation %d", operation).isIn(before, after);
                }
            }
        }
    }

    @Test
    void the_lowest_and_highest_record_kinds_are_not_mistaken_for_internal_records() throws Exception {
        List<Stored> batch = List.of(new Stored(1, 1, 1, 1, Bytes.EMPTY), new Stored(1, 255, 2, 2, Bytes.EMPTY));
        assertThat(Fixture.contents(Fixture.written(List.of(batch)))).isEqualTo(batch);
    }

    @Test
    void a_record_of_group_0_or_above_the_largest_size_is_refused() {
        long most = FileStorage.RECORD_BYTES_MAX;
        assertThatCode(() -> RecordLayout.check(1, 1, 0, 0, most)).doesNotThrowAnyException();
        assertThatIllegalArgumentException().isThrownBy(() -> RecordLayout.check(1, 1, 0, 0, most + 1));
        assertThatIllegalArgumentException().isThrownBy(() -> RecordLayout.check(0, 1, 0, 0, 1));
    }

    @Test
    void an_unreadable_page_does_not_affect_the_neighboring_pages() throws Exception {
        MemoryDisk disk = new MemoryDisk();
        byte[] bytes = Snapshots.content(1, 3 * PAGE_BYTES);
        disk.put("file", bytes.clone());
        disk.unreadable = "file";
        disk.unreadableAt = PAGE_BYTES;
        Arrays.fill(bytes, PAGE_BYTES, 2 * PAGE_BYTES, (byte) 0);
        int length = bytes.length - 100;
        try (DiskFile file = disk.open("file", false)) {
            ReadBuffer readBuffer = ReadBuffer.overUnreadable(file);
            assertThat(readBuffer.holds(100, length)).isTrue();
            assertThat(readBuffer.buffer().slice(readBuffer.index(100), length))
                    .isEqualTo(ByteBuffer.wrap(bytes, 100, length));
            assertThatCode(() -> readBuffer.mustHaveRead(2 * PAGE_BYTES)).doesNotThrowAnyException();
            assertThatThrownBy(() -> readBuffer.mustHaveRead(2 * PAGE_BYTES - 1))
                    .hasMessage("input/output error");
        }
    }
}
