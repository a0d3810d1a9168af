package dev.multipaxos.storage.format;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.io.ReadBuffer;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests that a scan which skips zeros never skips data. */
class SkipZerosTest {
    private static final int FILE_BYTES = 9_003; // more than two pages, and not a multiple of 8

    private static long skip(byte[] content, int bufferBytes, long from) throws IOException {
        MemoryDisk disk = new MemoryDisk();
        disk.put("file", content);
        try (DiskFile file = disk.open("file", false)) {
            ReadBuffer buffer = new ReadBuffer(file, bufferBytes);
            assertThat(buffer.holds(from, 8)).isTrue();
            return buffer.skipZeroWords(from);
        }
    }

    @Test
    void skipping_stops_at_the_word_that_contains_the_first_nonzero_byte() throws IOException {
        for (int nonzero = 16; nonzero < FILE_BYTES; nonzero++) {
            byte[] content = new byte[FILE_BYTES];
            content[nonzero] = 1;

            assertThat(skip(content, FILE_BYTES, 16)).isEqualTo(nonzero - nonzero % 8);
        }
    }

    @Test
    void skipping_stops_after_the_last_complete_word_of_the_buffer_or_file() throws IOException {
        assertThat(skip(new byte[FILE_BYTES], 100, 16)).isEqualTo(16 + 96);
        assertThat(skip(new byte[FILE_BYTES], 1 << 20, 16)).isEqualTo(9_000);
    }
}
