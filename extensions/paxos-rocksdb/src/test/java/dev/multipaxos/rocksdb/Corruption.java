package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.GrownCluster.files;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Damages the files of a {@link Machine}. */
final class Corruption {
    private Corruption() {}

    /** Corrupts the first record with a text in each segment of a stopped machine's journal. */
    static void corruptRecords(Machine machine, String text) throws IOException {
        int damaged = 0;
        for (Path segment : files(machine.data, "journal-")) {
            int command = Files.readString(segment, StandardCharsets.ISO_8859_1).indexOf(text);
            if (command >= 0) {
                flipBit(segment, command + text.length() / 2);
                damaged++;
            }
        }
        assertThat(damaged).isPositive();
    }

    /** Corrupts every intact record with a text, while the machine may append, copy and delete records. */
    static void corruptRecordsWhileRunning(Machine machine, String text) throws IOException {
        for (Path segment : Directories.list(machine.data)) {
            if (String.valueOf(segment.getFileName()).startsWith("journal-")) {
                try (FileChannel open = FileChannel.open(segment, StandardOpenOption.WRITE)) {
                    String content = Files.readString(segment, StandardCharsets.ISO_8859_1);
                    for (int at = content.indexOf(text); at >= 0; at = content.indexOf(text, at + 1)) {
                        open.write(ByteBuffer.allocate(1), at);
                    }
                } catch (NoSuchFileException e) {
                    // The machine has deleted this segment.
                }
            }
        }
    }

    static void flipBit(Path file, long offset) throws IOException {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            open.seek(offset);
            int old = open.read();
            open.seek(offset);
            open.write(old ^ 1);
        }
    }
}
