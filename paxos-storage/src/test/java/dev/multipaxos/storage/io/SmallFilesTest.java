package dev.multipaxos.storage.io;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.Fixture;
import dev.multipaxos.storage.Snapshots;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.format.Manifest;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the contents and the two copies of {@code IDENTITY} and {@code MANIFEST}. */
class SmallFilesTest {
    private static final int PAGE_BYTES = 4096;
    private static final int PAYLOAD_BYTES_IN_A_PAGE = PAGE_BYTES - 20;

    private final MemoryDisk disk = new MemoryDisk();
    private final RedundantFile file = new RedundantFile(disk, "file", Manifest.MAGIC, 1);

    @ParameterizedTest
    @ValueSource(ints = {0, PAYLOAD_BYTES_IN_A_PAGE, PAYLOAD_BYTES_IN_A_PAGE + 1})
    void a_copy_uses_the_minimum_number_of_pages_and_is_read_back(int bytes) throws Exception {
        byte[] payload = Snapshots.content(1, bytes);
        file.write(ByteBuffer.wrap(payload));
        assertThat(disk.bytes("file")).hasSize((bytes > PAYLOAD_BYTES_IN_A_PAGE ? 4 : 2) * PAGE_BYTES);
        assertThat(file.read().whole()).isTrue();
        assertThat(file.read().payload()).isEqualTo(ByteBuffer.wrap(payload));
    }

    @Test
    void a_copy_whose_length_exceeds_the_file_is_corrupt_and_the_other_copy_is_used() throws Exception {
        byte[] payload = Snapshots.content(1, 100);
        file.write(ByteBuffer.wrap(payload));
        ByteBuffer pages = ByteBuffer.wrap(disk.bytes("file")).order(ByteOrder.LITTLE_ENDIAN);
        pages.putInt(PAGE_BYTES + 12, PAYLOAD_BYTES_IN_A_PAGE + 1);
        assertThat(file.read().whole()).isFalse();
        assertThat(file.read().payload()).isEqualTo(ByteBuffer.wrap(payload));
    }

    @Test
    void a_replacement_that_was_not_finished_does_not_hinder_the_next() throws Exception {
        disk.put("file.new", new byte[5 * PAGE_BYTES]);
        file.write(ByteBuffer.allocate(10));
        assertThat(disk.list()).containsExactly("file");
        assertThat(file.read().whole()).isTrue();
    }

    @Test
    void an_identity_is_written_in_the_lowest_sufficient_format_and_is_read_back() throws Exception {
        Bytes anew = Bytes.utf8("anew");
        Bytes levels = Bytes.utf8("levels");
        assertRoundTrip(new IdentityFile(2, 7, Fixture.FOUNDING), 1);
        assertRoundTrip(new IdentityFile(2, 7, Bytes.EMPTY), 1);
        assertRoundTrip(new IdentityFile(2, 7, Fixture.FOUNDING, anew, Bytes.EMPTY), 2);
        assertRoundTrip(new IdentityFile(2, 7, Fixture.FOUNDING, null, levels), 3);
        assertRoundTrip(new IdentityFile(2, 7, Fixture.FOUNDING, anew, levels), 3);
    }

    private static void assertRoundTrip(IdentityFile identityFile, int format) throws StorageException {
        assertThat(identityFile.format()).isEqualTo(format);
        RedundantFile.Content content = new RedundantFile.Content("file", identityFile.encode(), true, format);
        assertThat(IdentityFile.decode(content)).isEqualTo(identityFile);
    }

    @Test
    void a_manifest_counts_its_replacements() {
        Manifest manifest = Manifest.first(7, 8).booted(1).with(9, 100).durableTo(200);
        assertThat(manifest.without(1, 100, Map.of(), 200).sequence()).isEqualTo(5);
    }
}
