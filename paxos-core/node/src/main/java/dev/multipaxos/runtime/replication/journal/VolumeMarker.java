package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.util.OneLineLog;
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
    private static final OneLineLog LOG = NodeLog.of(VolumeMarker.class);

    private final @Nullable Path file;
    private final AtomicBoolean isChecking = new AtomicBoolean();
    private volatile String missing = "";
    private volatile Runnable checkFiles = () -> {};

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
                if (!exists()) {
                    report(false);
                } else if (!missing.isEmpty()) {
                    checkFiles.run();
                }
                isChecking.set(false);
            });
        }
        return missing;
    }

    /**
     * Sets the action that starts {@link FileChecks}. Only those report that the file is back, because a volume returns
     * without the data that was written meanwhile.
     */
    public void onReturn(Runnable action) {
        checkFiles = action;
    }

    /** Looks for the file, which may block. */
    boolean exists() {
        return file == null || Files.exists(file);
    }

    synchronized void report(boolean exists) {
        if (exists || file == null) {
            missing = "";
        } else if (missing.isEmpty()) {
            missing = file.toAbsolutePath().toString();
            LOG.warn(
                    "the file {} of requireMarker is missing. Keep this member running, and check that its volume is mounted",
                    missing);
        }
    }
}
