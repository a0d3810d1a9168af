package dev.multipaxos.spring;

import dev.multipaxos.util.OwnerOnly;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.util.FileSystemUtils;

/** Creates temporary directories, and deletes them when the context closes. Thread-safe. */
final class TemporaryFiles implements DisposableBean {
    private final Queue<Path> directories = new ConcurrentLinkedQueue<>();

    /** {@return an empty directory that only this process's user can enter} */
    Path newDirectory() {
        try {
            Path directory = OwnerOnly.createTempDirectory("multipaxos-");
            directories.add(directory);
            return directory;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create a directory in java.io.tmpdir", e);
        }
    }

    @Override
    public void destroy() throws IOException {
        for (Path directory : directories) {
            FileSystemUtils.deleteRecursively(directory);
        }
    }
}
