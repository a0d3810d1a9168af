package dev.multipaxos.examples.shards;

import dev.multipaxos.DirectoryStateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Stores each row in a new file, and returns the number of rows. It calls no fsync. */
final class Shard implements DirectoryStateMachine<String, Long> {
    private final Path live;
    private long rows;

    Shard(Path live) {
        this.live = live;
    }

    @Override
    public Long apply(Context at, String row) {
        try {
            Files.writeString(live.resolve("row-" + ++rows), row);
            return rows;
        } catch (IOException e) {
            throw new UncheckedIOException(e); // This replica stops, and the others continue.
        }
    }

    long rows() {
        return rows;
    }

    @Override
    public Path storeDirectory() {
        return live;
    }

    @Override
    public void save(Path target) throws IOException {
        for (Path file : list(live)) {
            Files.createLink(target.resolve(file.getFileName()), file); // This file never changes.
        }
    }

    @Override
    public void load(Path source) throws IOException {
        for (Path file : list(Files.createDirectories(live))) {
            Files.delete(file);
        }
        Files.delete(live);
        rows = list(Files.move(source, live)).size();
    }

    private static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.toList();
        }
    }
}
