package dev.multipaxos.testkit.sim;

import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;
import java.util.TreeMap;

/**
 * Updates the file of recorded seeds. The file is saved after each bug, so an interrupted run loses only the searches
 * that were in progress. Several threads may record bugs at once; this object's lock guards the file.
 */
final class SeedRecorder {

    /** A recording searches longer than {@link PlantedBugs#SEEDS_MAX}, so that even a rare bug gets a row. */
    private static final long SEEDS_MAX = 10_000;

    private final Path file;
    private final PrintStream out;

    SeedRecorder(Path file, PrintStream out) {
        this.file = file;
        this.out = out;
    }

    /** Replaces the seeds that no longer catch a bug. If the search fails, the bug's row stays as it is. */
    BugSearch.Outcome record(Plant bug) {
        try {
            BugSearch.Outcome outcome = new BugSearch(bug, read().get(bug.name()), SEEDS_MAX, out).run();
            Catch caught = outcome.caught();
            if (caught != null) {
                save(caught);
            }
            return outcome;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot update " + file, e);
        }
    }

    private synchronized Map<String, Catch> read() throws IOException {
        return Files.exists(file) ? Catch.parse(Files.readString(file)) : Map.of();
    }

    private synchronized void save(Catch caught) throws IOException {
        Map<String, Catch> catches = new TreeMap<>(read());
        catches.put(caught.name(), caught);
        String page = Catch.print(catches);
        if (Files.exists(file) && Files.readString(file).replace("\r\n", "\n").equals(page)) {
            return;
        }
        Path next = file.resolveSibling(file.getFileName() + ".tmp");
        Files.writeString(next, page);
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    }
}
