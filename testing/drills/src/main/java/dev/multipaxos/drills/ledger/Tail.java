package dev.multipaxos.drills.ledger;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Follows a growing file and returns each line once. Used by one thread at a time. */
final class Tail {
    private final Path file;
    private long takenBytes; // Always just after a line break.

    Tail(Path file) {
        this.file = file;
    }

    /** {@return the complete lines that were appended since the last call} */
    List<String> newLines() {
        try (InputStream in = Files.newInputStream(file)) {
            in.skipNBytes(takenBytes);
            String added = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1); // One char per byte.
            int whole = added.lastIndexOf('\n') + 1;
            takenBytes += whole;
            return added.substring(0, whole).lines().toList();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }
}
