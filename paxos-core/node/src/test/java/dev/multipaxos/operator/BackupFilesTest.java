package dev.multipaxos.operator;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Limits;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Value;
import dev.multipaxos.core.Voter;
import dev.multipaxos.operator.BackupReport.Slots;
import dev.multipaxos.operator.SampleBackups.OneKey;
import dev.multipaxos.operator.format.BackupDirectory;
import dev.multipaxos.operator.format.BackupInput;
import dev.multipaxos.operator.restore.BackupSource;
import dev.multipaxos.operator.restore.RestoredMembership;
import dev.multipaxos.runtime.replication.peer.BootstrapCheck;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies and opens backups whose files are corrupt, truncated, missing or forged. A shortfall is a reason why a
 * restore would be incomplete.
 */
class BackupFilesTest {
    private static final BackupKeys KEYS = new OneKey("2026", 7, false);

    @TempDir
    private Path backupPath;

    private SampleBackups samples(boolean encrypted) {
        return new SampleBackups(new BackupDirectory(backupPath), encrypted ? KEYS : null);
    }

    private static void flip(Path file, int offset) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[Math.floorMod(offset, bytes.length)] ^= 1;
        Files.write(file, bytes);
    }

    private Restoration open() throws IOException {
        return Restoration.ofEncryptedBackup(backupPath, KEYS);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(booleans = {false, true})
    void a_backup_with_any_flipped_bit_or_any_other_length_fails_verification(boolean encrypted) throws IOException {
        Path file = samples(encrypted).backup(10);
        byte[] whole = Files.readAllBytes(file);
        assertThat(new String(whole, ISO_8859_1).contains(SampleBackups.SECRET)).isEqualTo(!encrypted);
        assertThat(BackupReport.verify(file, KEYS).restorable()).containsExactly(new Slots(10, 10));
        for (int at = 0; at < whole.length; at++) {
            Files.write(file, whole);
            flip(file, at);
            assertRefused(file);
            Files.write(file, Arrays.copyOf(whole, at));
            assertRefused(file);
        }
        Files.write(file, Arrays.copyOf(whole, whole.length + 1));
        assertRefused(file);
    }

    /** The URI gives the file a UTF-8 name, whatever the charset of this process is. */
    private void renameToPersian(Path file, String kind, long slot) throws IOException {
        String name = String.format(Locale.forLanguageTag("fa-IR"), "%s-%019d.paxos", kind, slot);
        Files.move(file, Path.of(URI.create(backupPath.toUri() + URLEncoder.encode(name, UTF_8))));
    }

    @Test
    void files_with_the_digits_of_a_locale_are_ordered_by_their_slots() throws IOException {
        samples(false).all();
        BackupDirectory directory = new BackupDirectory(backupPath);
        renameToPersian(directory.backup(10), "backup", 10);
        renameToPersian(directory.log(11), "log", 11);
        renameToPersian(samples(false).log(21, 22), "log", 21);
        samples(false).log(21, 30);

        assertThat(directory.backups()).map(BackupDirectory::slotOf).containsExactly(10L, 20L);
        assertThat(directory.lastSlot()).isEqualTo(30);
        assertThat(directory.hasBackup(10)).isTrue();
        assertThat(directory.hasBackup(11)).isFalse();
        assertThat(BackupReport.verify(backupPath, null).restorable()).containsExactly(new Slots(10, 30));
        assertThat(Restoration.ofBackup(backupPath, 15).slot()).isEqualTo(15);
        assertThat(Restoration.ofBackup(backupPath).slot()).isEqualTo(30);
    }

    private static void assertRefused(Path file) throws IOException {
        assertThat(BackupReport.verify(file, null).problems())
                .singleElement()
                .asString()
                .startsWith(file.toString());
        assertThatThrownBy(() -> Restoration.ofEncryptedBackup(file, KEYS)).hasMessageStartingWith(file.toString());
    }

    /** Edits the parts of a file and computes their checksums again, as a forger would. */
    private static void forge(Path file, byte[] original, Consumer<List<byte[]>> edit) throws IOException {
        ByteBuffer in = ByteBuffer.wrap(original);
        ByteBuffer out = ByteBuffer.allocate(2 * original.length).putLong(in.getLong());
        List<byte[]> parts = new ArrayList<>();
        while (in.hasRemaining()) {
            byte[] part = new byte[in.getInt()];
            in.get(part).getInt();
            parts.add(part);
        }
        edit.accept(parts);
        int checksum = BackupInput.NO_CHECKSUM;
        for (byte[] part : parts) {
            checksum = BackupInput.checksum(checksum, Bytes.wrap(part));
            out.putInt(part.length).put(part).putInt(checksum);
        }
        Files.write(file, Arrays.copyOf(out.array(), out.position()));
    }

    @Test
    void an_encrypted_backup_that_is_edited_and_given_valid_checksums_is_refused() throws IOException {
        Path file = samples(true).backup(10);
        // The file has a header, three data parts, and two end markers: one authenticated and one plain.
        byte[] original = Files.readAllBytes(file);
        forge(file, original, parts -> {});
        assertThat(BackupReport.verify(file, KEYS).isIntact()).isTrue();
        List<Consumer<List<byte[]>>> edits = List.of(
                parts -> parts.get(3)[10] ^= 1,
                parts -> parts.get(3)[0] ^= 1,
                parts -> parts.remove(3),
                parts -> parts.remove(4),
                parts -> parts.subList(3, 5).clear(),
                parts -> Collections.swap(parts, 2, 3),
                parts -> parts.add(5, parts.get(3)),
                parts -> parts.set(
                        0,
                        new String(parts.get(0), ISO_8859_1)
                                .replace("db1", "db2")
                                .getBytes(ISO_8859_1)));
        for (Consumer<List<byte[]>> edit : edits) {
            forge(file, original, edit);
            assertThatThrownBy(() -> Restoration.ofEncryptedBackup(file, KEYS)).hasMessageContaining("is damaged");
        }
    }

    @Test
    void a_missing_or_wrong_key_is_reported_by_name_and_not_as_corruption() throws IOException {
        Path file = samples(true).backup(10);
        assertThatThrownBy(() -> Restoration.ofBackup(file)).hasMessageContaining("is encrypted with key '2026'");
        assertThatThrownBy(() -> Restoration.ofEncryptedBackup(file, new OneKey("2027", 7, false)))
                .hasMessageContaining("needs key '2026'");
        assertThatThrownBy(() -> Restoration.ofEncryptedBackup(file, new OneKey("2026", 8, false)))
                .hasMessageContaining("a different key '2026'");
        assertThat(BackupReport.verify(file, null).notes())
                .singleElement()
                .asString()
                .contains("only the checksums of encrypted files");
    }

    @Test
    void unencrypted_files_do_not_extend_an_encrypted_backup_and_are_refused_if_encryption_is_required()
            throws IOException {
        samples(true).all();
        samples(false).log(31, 35);
        assertThat(open().slot()).isEqualTo(30);
        assertThat(open().shortfall()).contains("is not encrypted");
        assertThat(BackupReport.verify(backupPath, KEYS).isIntact()).isFalse();

        Path plain = samples(false).backup(40);
        assertThatThrownBy(() -> Restoration.ofEncryptedBackup(plain, new OneKey("2026", 7, true)))
                .hasMessageContaining("encryption is required");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void a_corrupt_truncated_or_deleted_last_log_is_reported_as_a_shortfall(boolean encrypted) throws IOException {
        samples(encrypted).all();
        assertThat(open().trouble()).isEmpty();
        assertThat(BackupReport.verify(backupPath, null).problems()).isEmpty();
        assertThat(BackupReport.verify(backupPath, null).restorable()).containsExactly(new Slots(10, 30));
        Path log = new BackupDirectory(backupPath).log(21);
        byte[] whole = Files.readAllBytes(log);
        for (int at = 0; at < whole.length; at += 7) {
            Files.write(log, whole);
            flip(log, at);
            assertShortfall();
            Files.write(log, Arrays.copyOf(whole, at));
            assertShortfall();
        }
        samples(encrypted).log(21, 29); // Truncated at a part boundary.
        assertShortfall();
        Files.delete(log);
        assertShortfall();
    }

    private void assertShortfall() throws IOException {
        assertThat(open().shortfall()).isNotEmpty();
        assertThat(BackupReport.verify(backupPath, null).isIntact()).isFalse();
        assertThat(Restoration.ofEncryptedBackup(backupPath, KEYS, 20).shortfall())
                .isEmpty();
    }

    @Test
    void a_missing_progress_file_is_a_shortfall_only_for_an_encrypted_log() throws IOException {
        samples(false).all();
        Files.delete(backupPath.resolve("PROGRESS"));
        assertThat(open().trouble()).isEmpty();
        assertThat(BackupReport.verify(backupPath, null).isIntact()).isTrue();

        samples(true).all();
        Files.delete(backupPath.resolve("PROGRESS"));
        assertThat(open().shortfall()).contains("PROGRESS is missing");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20, -20})
    void one_corrupt_file_does_not_hide_the_intact_files(int offset) throws IOException {
        BackupDirectory directory = new BackupDirectory(backupPath);
        for (Path file : List.of(directory.backup(10), directory.log(11), directory.backup(20))) {
            samples(false).all();
            flip(file, offset);
            assertThat(open().slot()).isEqualTo(30);
            assertThat(open().shortfall()).isEmpty();
            BackupReport report = BackupReport.verify(backupPath, null);
            assertThat(report.problems()).first().asString().startsWith(file.toString());
            assertThat(report.files())
                    .filteredOn(each -> each.problem().isEmpty())
                    .hasSize(3);
        }
        assertThat(open().warnings()).singleElement().asString().contains("An older backup is used");
    }

    @Test
    void a_slot_or_time_in_a_gap_cannot_be_restored() throws IOException {
        samples(false).all();
        samples(false).log(11, 14);
        assertThat(BackupReport.verify(backupPath, null).problems())
                .containsExactly(backupPath + " lacks slots 15 to 19");
        assertThatThrownBy(() -> Restoration.ofBackup(backupPath, 16)).hasMessageContaining("ends with slot 14");
        assertThat(at(16_000).shortfall()).contains("the log lacks slots 15");
        assertThat(at(13_500).shortfall()).isEmpty();
        assertThat(at(13_500).slot()).isEqualTo(13);
    }

    private Restoration at(long millis) throws IOException {
        return Restoration.ofBackup(backupPath, Instant.ofEpochMilli(millis));
    }

    @Test
    void restoring_to_a_time_after_the_log_was_last_known_to_be_complete_is_a_shortfall() throws IOException {
        samples(false).all();
        assertThat(at(60_000).shortfall()).isEmpty();
        assertThat(at(60_001).shortfall()).contains("complete only up to 1970-01-01T00:01:00Z");
        Path file = new BackupDirectory(backupPath).backup(10);
        assertThat(Restoration.ofBackup(file, Instant.ofEpochMilli(10_500)).shortfall())
                .isEmpty();
        assertThat(Restoration.ofBackup(file, Instant.ofEpochMilli(10_501)).shortfall())
                .isNotEmpty();
    }

    /** The old membership is the membership of the cluster from which the backup was taken. */
    @Test
    void the_old_membership_is_that_of_the_last_restored_slot() throws IOException {
        Configuration zoned = new Configuration(
                new Quorums(3, 3, 1),
                List.of(new Voter(1, 5, "east"), new Voter(2, 6, "north"), new Voter(4, 7, "west")));
        samples(false).backup(10);
        samples(false).log(11, 12, slot -> slot == 11 ? Value.NO_OP : new Value.Reconfigure(9, 0, zoned));
        assertThat(Restoration.ofBackup(backupPath, 11).oldMembership())
                .isEqualTo(Membership.of(List.of(new Member(1, ""))));
        assertThat(open().oldMembership())
                .isEqualTo(Membership.of(List.of(
                                new Member(1, "", "east"), new Member(2, "", "north"), new Member(4, "", "west")))
                        .withQuorums(3, 1));
    }

    @Test
    void the_old_membership_reproduces_the_quorum_system_of_the_bootstrap_configuration() {
        Membership three = Membership.of(List.of(new Member(1, ""), new Member(2, ""), new Member(3, "")));
        Membership zoned = three.withZones("a=1", "b=2", "c=3");
        for (Membership founders : List.of(three, three.withQuorums(2, 2), zoned, zoned.withQuorums(3, 1))) {
            assertThat(new RestoredMembership(BootstrapCheck.record(1, founders, Limits.defaults()), null).membership())
                    .isEqualTo(founders);
        }
    }

    /** The files of format 1 were written by commit e922fe5f. */
    @ParameterizedTest
    @ValueSource(strings = {"format-1", "format-2"})
    void golden_files_of_each_format_can_be_read(String format) throws IOException {
        BackupDirectory directory = new BackupDirectory(backupPath);
        copy(format + "-backup", directory.backup(10));
        copy(format + "-log", directory.log(11));
        if (format.equals("format-2")) {
            copy(format + "-progress", directory.progress());
        }
        assertThat(BackupReport.verify(backupPath, KEYS).problems()).isEmpty();
        assertThat(open().slot()).isEqualTo(12);
        assertThat(open().trouble()).isEmpty();
        try (InputStream in =
                BackupSource.open(backupPath, 12, Long.MAX_VALUE, KEYS).snapshot()) {
            assertThat(new String(in.readAllBytes(), ISO_8859_1)).endsWith(SampleBackups.SECRET);
        }
    }

    private static void copy(String name, Path file) throws IOException {
        try (InputStream in = Objects.requireNonNull(BackupFilesTest.class.getResourceAsStream(name + ".paxos"))) {
            Files.copy(in, file);
        }
    }
}
