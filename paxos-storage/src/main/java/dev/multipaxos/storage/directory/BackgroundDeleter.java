package dev.multipaxos.storage.directory;

import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Deletes obsolete files in the background. Freeing tens of megabytes at once delays the journal's fsyncs for longer
 * than any other disk activity does. Each file is therefore truncated in steps before it is deleted. With these steps,
 * deleting gigabytes may take seconds, so callers must not wait for a deletion.
 */
public final class BackgroundDeleter {
    /** The maximum number of bytes that one step truncates. */
    static final int STEP_BYTES = 4 * 1024 * 1024;

    private static final OneLineLog LOG = OneLineLog.of(BackgroundDeleter.class);

    private final Disk disk;
    private final Executor background;
    private final Consumer<String> onGone;
    private volatile boolean closing;

    /** Creates a deleter. After a file has been deleted, or renamed for reuse, its name is passed to {@code onGone}. */
    public BackgroundDeleter(Disk disk, Executor background, Consumer<String> onGone) {
        this.onGone = onGone;
        this.disk = disk;
        this.background = background;
    }

    /**
     * Deletes files. A crash or {@link #close} can leave a file behind, either complete or truncated. At the next
     * start, the storage must be able to recognize such a file as obsolete.
     */
    public void remove(List<String> names) {
        background.execute(() -> {
            // Make the caller's renames durable before truncating the files. Otherwise a crash could leave a truncated
            // file under its original name.
            boolean named = syncDirectory();
            for (String name : names) {
                remove(name, named);
            }
            syncDirectory();
        });
    }

    /**
     * Deletes files whose current names are already durable, so the directory need not be fsynced first.
     *
     * @param names the files. At the next start, the storage must be able to recognize them as obsolete, even if they
     *     are truncated
     * @param takenOver called for each file; returns true if it has renamed the file for reuse
     */
    public void remove(List<String> names, Predicate<String> takenOver) {
        background.execute(() -> {
            boolean removed = false;
            for (String name : names) {
                if (takenOver.test(name)) {
                    onGone.accept(name);
                } else {
                    remove(name, true);
                    removed = true;
                }
            }
            if (removed) {
                syncDirectory();
            }
        });
    }

    private void remove(String name, boolean pieceByPiece) {
        if (pieceByPiece) {
            cut(name);
        }
        if (!closing && StorageDirectory.deleteIfPossible(disk, name)) {
            onGone.accept(name);
        }
    }

    private void cut(String name) {
        try (DiskFile file = disk.open(name, true)) {
            int step = SegmentHeader.roundUp(Math.max(1, Math.min(STEP_BYTES, file.size() / 16)));
            for (long size = file.size() - step; size > 0 && !closing; size -= step) {
                file.truncate(size);
                file.sync(true); // Without this fsync, the file system would merge the truncation steps.
            }
        } catch (IOException e) {
            LOG.debug("{}: could not be truncated in steps, and is deleted directly", disk.describe(name), e);
        }
    }

    private boolean syncDirectory() {
        try {
            disk.syncDirectory();
            return true;
        } catch (IOException e) {
            LOG.warn(
                    "{}: files that were removed may appear again after a crash; the next start removes them",
                    disk.describe(""),
                    e);
            return false;
        }
    }

    /** Stops deleting. The next start deletes the remaining files. */
    public void close() {
        closing = true;
    }
}
