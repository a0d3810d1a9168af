package dev.multipaxos.runtime.journal;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Watches the file of {@code requireMarker}. Without that file the member cannot restart, and may be writing to the
 * wrong volume. Thread-safe.
 */
public final class VolumeMarker {
    private final @Nullable Path file;
    private final AtomicBoolean isChecking = new AtomicBoolean();
    private volatile String missing = "";

    /** Creates a watcher, which finds nothing if the member requires no file. */
    public VolumeMarker(@Nullable Path file) {
        this.file = file;
    }

    /**
     * {@return the file if the last check has missed it; otherwise empty} A status must not block, so this only starts
     * the next check. The periodic health check keeps the result current.
     */
    public String missing(Executor background) {
        if (file != null && !isChecking.getAndSet(true)) {
            background.execute(() -> {
                check();
                isChecking.set(false);
            });
        }
        return missing;
    }

    /** Looks for the file, which may block. */
    synchronized void check() {
        missing =
                file == null || Files.exists(file) ? "" : file.toAbsolutePath().toString();
    }
}
