package dev.multipaxos.drills.platform;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Holds all files of a tree open for half of the time, as a virus scanner or an indexer might. */
final class FileScanner implements AutoCloseable {
    private static final long HOLD_MILLIS = 50;

    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();

    FileScanner(Path root) {
        var unused = thread.scheduleWithFixedDelay(() -> scan(root.toFile()), 0, HOLD_MILLIS, TimeUnit.MILLISECONDS);
    }

    private static void scan(File root) {
        List<InputStream> held = new ArrayList<>();
        open(root, held);
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(HOLD_MILLIS));
        for (InputStream file : held) {
            try {
                file.close();
            } catch (IOException e) {
                System.err.println("the scanner cannot close a file: " + e);
            }
        }
    }

    private static void open(File directory, List<InputStream> held) {
        for (File file : Objects.requireNonNullElse(directory.listFiles(), new File[0])) {
            if (file.isDirectory()) {
                open(file, held);
            } else if (!file.getName().equals("LOCK")) { // Closing that file would release this process's lock.
                try {
                    held.add(Files.newInputStream(file.toPath()));
                } catch (IOException gone) {
                    // A member has just renamed or deleted the file.
                }
            }
        }
    }

    @Override
    public void close() {
        thread.shutdown();
        try {
            if (!thread.awaitTermination(1, TimeUnit.MINUTES)) {
                throw new IllegalStateException("the scanner has not stopped");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
