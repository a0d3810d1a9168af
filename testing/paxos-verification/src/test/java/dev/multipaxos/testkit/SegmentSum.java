package dev.multipaxos.testkit;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import dev.multipaxos.DirectoryStateMachine;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A sum whose addends are appended to the file {@code active}, which is sealed under a new name when it is full. */
class SegmentSum implements DirectoryStateMachine<Long, Long> {
    static final String ACTIVE = "active";

    private static final int LINES_MAX = 4;

    final Path live;
    final List<Long> loadedSums = new CopyOnWriteArrayList<>();
    volatile long sum;
    volatile int saves;
    volatile boolean isClosed;

    private long lines;

    SegmentSum(Path live) {
        this.live = live;
    }

    @Override
    public Path storeDirectory() {
        return live;
    }

    @Override
    public Long apply(Context at, Long added) {
        try {
            Files.writeString(live.resolve(ACTIVE), added + "\n", CREATE, APPEND);
            if (++lines % LINES_MAX == 0) {
                Files.move(live.resolve(ACTIVE), live.resolve("sealed-" + lines), REPLACE_EXISTING);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        long next = sum + added;
        sum = next;
        return next;
    }

    @Override
    public void save(Path target) throws IOException {
        int before = saves;
        saves = before + 1;
        for (Path file : Directories.list(live)) {
            if (file.endsWith(ACTIVE)) {
                saveActive(file, target.resolve(ACTIVE));
            } else if (isData(file)) {
                Files.createLink(target.resolve(file.getFileName()), file);
            }
        }
    }

    void saveActive(Path active, Path target) throws IOException {
        Files.copy(active, target);
    }

    @Override
    public void load(Path source) throws IOException {
        clear();
        Files.createDirectories(live);
        for (Path file : Directories.list(source)) {
            if (file.endsWith(ACTIVE)) {
                loadActive(file, live.resolve(ACTIVE));
            } else {
                Files.move(file, live.resolve(file.getFileName()), REPLACE_EXISTING);
            }
        }
        open();
        loadedSums.add(sum);
    }

    void clear() throws IOException {
        Directories.delete(live);
    }

    void loadActive(Path source, Path active) throws IOException {
        Files.copy(source, active, REPLACE_EXISTING);
    }

    final void open() throws IOException {
        long total = 0;
        lines = 0;
        for (Path file : Directories.list(live)) {
            for (String line : isData(file) ? Files.readAllLines(file) : List.<String>of()) {
                total += Long.parseLong(line);
                lines++;
            }
        }
        sum = total;
    }

    private static boolean isData(Path file) {
        return file.endsWith(ACTIVE) || String.valueOf(file.getFileName()).startsWith("sealed-");
    }

    @Override
    public void close() {
        isClosed = true;
    }
}
