package dev.multipaxos.storage;

import static dev.multipaxos.storage.Fixture.FOUNDING;
import static dev.multipaxos.storage.Fixture.NODE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.directory.MemoryDisk.Survivors;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.format.JournalFiles;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.inspect.DirectoryVisitor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the behaviour of the storage before its first record is written: the settings, formatting, and errors that
 * concern the data directory.
 */
class OpeningTest {
    private final MemoryDisk disk = new MemoryDisk();
    private final FileStorage storage = Fixture.on(disk);

    @AfterEach
    void close() {
        storage.close();
    }

    private FileStorage afterPowerLoss() {
        return Fixture.on(disk.afterPowerLoss(Survivors.NOTHING, new SplittableRandom(1)));
    }

    @Test
    void a_formatted_directory_survives_a_power_loss() throws Exception {
        long id = storage.open(NODE, FOUNDING).storageId();
        try (FileStorage next = afterPowerLoss()) {
            assertThat(next.node()).isEqualTo(NODE);
            assertThat(next.open(NODE, FOUNDING).storageId()).isEqualTo(id);
            assertThat(Fixture.replay(next)).isEmpty();
        }
    }

    @Test
    void formatting_that_crashed_before_writing_the_identity_is_repeated() throws Exception {
        List<MemoryDisk> left = new ArrayList<>();
        Runnable beforeTheIdentity = () -> left.add(disk.copy());
        disk.beforeNextRename = () -> disk.beforeNextRename = beforeTheIdentity;
        storage.open(NODE, FOUNDING);
        assertThat(left.get(0).list()).contains(Manifest.FILE).doesNotContain(IdentityFile.FILE);
        assertThat(Fixture.contents(left.get(0))).isEmpty();
    }

    @Test
    void required_feature_levels_survive_a_power_loss() throws Exception {
        Fixture.start(storage);
        storage.require(Bytes.utf8("level 2"));
        try (FileStorage next = afterPowerLoss()) {
            next.open(NODE, FOUNDING);
            assertThat(next.required()).isEqualTo(Bytes.utf8("level 2"));
        }
    }

    @Test
    void a_refused_open_names_the_directory_and_releases_the_lock() throws Exception {
        assertThat(Fixture.contents(disk)).isEmpty();
        assertThatThrownBy(() -> storage.open(NODE + 1, FOUNDING)).hasMessageContaining("memory/ belongs to node");
        assertThat(FileStorage.isInUse(disk)).isFalse();
    }

    /**
     * If the last segment is encrypted, a restart always continues in a new segment. Here the old segment is empty, so
     * both segments start at the same journal position.
     */
    @Test
    void a_stale_manifest_is_detected_even_if_the_omitted_segment_starts_at_the_same_position() throws Exception {
        Keys keys = new Keys("2025");
        try (FileStorage first = storage.withKeys(keys)) {
            first.open(NODE, FOUNDING);
        }
        byte[] old = disk.bytes(Manifest.FILE).clone();
        try (FileStorage second = storage.withKeys(keys)) {
            Fixture.start(second);
            Stored.of(1, 1, 10).appendTo(second);
            second.sync();
        }
        disk.put(Manifest.FILE, old);
        assertThatThrownBy(() -> storage.withKeys(keys).open(NODE, FOUNDING)).hasMessageContaining("is an old copy");
    }

    @Test
    void flipped_bits_in_an_unused_spare_do_not_fail_the_start() throws Exception {
        Fixture.start(storage);
        storage.close();
        byte[] spare = new byte[Fixture.SEGMENT_BYTES];
        spare[SegmentHeader.BYTES] = 1;
        spare[SegmentHeader.BYTES + 100] = 8;
        disk.put(Segment.name(77), spare);

        assertThat(Fixture.contents(disk)).isEmpty();
    }

    @Test
    void an_unlisted_segment_with_a_record_fails_the_start_even_if_its_header_is_lost() throws Exception {
        Fixture.start(storage);
        Stored.of(1, 1, 1).appendTo(storage);
        storage.sync();
        storage.close();
        byte[] omitted = disk.bytes(JournalFiles.segment(disk, 0)).clone();
        Arrays.fill(omitted, 0, SegmentHeader.BYTES, (byte) 0);
        disk.put(Segment.name(77), omitted);

        assertThatThrownBy(() -> Fixture.contents(disk)).hasMessageContaining("MANIFEST does not list it");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_storage_reports_whether_the_journal_was_read_with_direct_io(boolean past) throws Exception {
        disk.readsPastCache = past;
        Fixture.start(storage);
        assertThat(storage.readsPastCache()).isEqualTo(past);
    }

    @Test
    void a_call_in_the_wrong_state_fails_with_a_clear_message() throws Exception {
        assertThatIllegalStateException()
                .isThrownBy(() -> Fixture.replay(storage))
                .withMessage("not opened");
        assertThatIllegalStateException().isThrownBy(storage::scrubStep).withMessage("not replayed");
        Fixture.start(storage);
        assertThatIllegalStateException()
                .isThrownBy(() -> Fixture.replay(storage))
                .withMessage("replayed already");
    }

    @Test
    void settings_are_accepted_up_to_their_limits_and_rejected_beyond_them() {
        int largest = FileStorage.SEGMENT_BYTES_MAX;
        Duration day = Duration.ofDays(1);
        assertThat(storage.withSegmentBytes(largest).withScrub(0, day).takesTwoThreads())
                .isTrue();
        assertThatIllegalArgumentException().isThrownBy(() -> storage.withSegmentBytes(largest + 4096));
        assertThatIllegalArgumentException().isThrownBy(() -> storage.withScrub(-1, day));
        assertThatIllegalArgumentException().isThrownBy(() -> storage.withScrub(1, Duration.ZERO));
        assertThatIllegalArgumentException().isThrownBy(() -> storage.withScrub(1, day.negated()));
    }

    @Test
    void inspect_returns_whether_a_directory_contains_a_storage() throws Exception {
        DirectoryVisitor visitor = (file, offset, what) -> {};
        assertThat(FileStorage.inspect(disk, visitor)).isFalse();
        assertThat(FileStorage.inspect(disk, new Keys(), visitor)).isFalse();
        Fixture.start(storage);
        assertThat(FileStorage.inspect(disk, new Keys(), visitor)).isTrue();
    }
}
