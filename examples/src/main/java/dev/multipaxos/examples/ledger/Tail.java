package dev.multipaxos.examples.ledger;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reads a file that grows, each line once. Used by one thread at a time. */
final class Tail {
    private final Path file;
    private long takenBytes; // always behind the end of a line

    Tail(Path file) {
        this.file = file;
    }

    /** {@return the whole lines that were added since the last call} */
    List<String> newLines() {
        try (InputStream in = Files.newInputStream(file)) {
            in.skipNBytes(takenBytes);
            String added = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1); // a character is a byte
            int whole = added.lastIndexOf('\n') + 1;
            takenBytes += whole;
            return added.substring(0, whole).lines().toList();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }
}
