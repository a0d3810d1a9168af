package dev.multipaxos.runtime.state.store;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/**
 * One measurement of the file system that holds a directory.
 *
 * @param id equal for all directories on the same file system
 */
record Volume(Object id, long totalBytes, long usableBytes) {

    /** Measures volumes. This may block. */
    @FunctionalInterface
    interface Gauge {
        Volume measure(Path directory) throws IOException;
    }

    /**
     * Measures the volume of a directory. If the directory does not exist yet, the nearest parent that exists counts.
     * {@code Files.getFileStore} would parse the mount table for each of a host's thousands of stores.
     */
    static Volume of(Path directory) throws IOException {
        Path path = directory.toAbsolutePath();
        while (Files.notExists(path) && path.getParent() != null) {
            path = path.getParent();
        }
        Object id = path.getFileSystem().supportedFileAttributeViews().contains("unix")
                ? Files.getAttribute(path, "unix:dev")
                : Objects.requireNonNull(path.getRoot());
        long usableBytes = path.toFile().getUsableSpace();
        long totalBytes = path.toFile().getTotalSpace();
        if (totalBytes == 0) {
            throw new IOException("the file system of " + path + " does not report its size");
        }
        return new Volume(id, totalBytes, usableBytes);
    }
}
