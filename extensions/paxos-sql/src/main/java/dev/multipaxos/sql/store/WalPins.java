package dev.multipaxos.sql.store;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Deals with readers that keep SQLite's write-ahead log (WAL) from being truncated. Thread-safe.
 *
 * <p>A truncation needs a moment without readers, which overlapping readers never leave. Once a minute, and whenever
 * the WAL has grown by {@link #WAL_BYTES_MAX}, a truncation is therefore <i>overdue</i>: new readers are held back
 * until the open ones have ended. The apply thread must not wait for that, because it passes on the requests that end
 * remote readers. If a reader outlasts the wait, the WAL is <i>pinned</i>.
 */
public final class WalPins {
    static final long WAL_BYTES_MAX = 64 << 20; // the size above which the WAL is truncated
    private static final long STALE_NANOS = 60_000_000_000L; // how long old frames stay in a short WAL
    private static final Duration HOLD_BACK = Duration.ofMillis(500);

    private record PinnedWal(Path file, long bytes) {}

    private final Readers readers;
    private final Supplier<Path> file;
    private volatile boolean isPinned;
    private volatile long truncatedNanos = System.nanoTime(); // the time of the last success or overdue attempt
    private volatile long truncatedBytes; // the size of the WAL at that time
    private volatile @Nullable PinnedWal replaced; // the pinned WAL of the previous file, which its readers still keep

    WalPins(Readers readers, Supplier<Path> file) {
        this.readers = readers;
        this.file = file;
    }

    boolean isOverdue() {
        long bytes = WalFile.bytes(file.get());
        return bytes > truncatedBytes + WAL_BYTES_MAX
                || (bytes > 0 && System.nanoTime() - truncatedNanos > STALE_NANOS);
    }

    boolean isPinned() {
        return isPinned;
    }

    /** {@return whether a reader has already been open for longer than new ones would be held back} */
    boolean hasLongReader() {
        return readers.oldest(file.get()).orElse(Duration.ZERO).compareTo(HOLD_BACK) >= 0;
    }

    private boolean hasReader() {
        return readers.oldest(file.get()).isPresent();
    }

    /** Counts the WAL as pinned without holding readers back. */
    void pin() {
        isPinned = true;
    }

    /** Holds new readers back, and runs an action when the open ones have ended. Returns whether none is open. */
    boolean holdBackReaders(Runnable drained) {
        if (hasReader()) {
            readers.holdBack(HOLD_BACK, drained, () -> onAttempt(hasReader()));
            return !hasReader();
        }
        return true;
    }

    void onTruncated() {
        onAttempt(false);
        readers.admit();
    }

    void onBlocked() {
        if (isOverdue() && !hasReader() && readers.admission().isDone()) {
            onAttempt(true); // The reader belongs to another process, or to a rebuild.
        }
    }

    private void onAttempt(boolean isStillPinned) {
        isPinned = isStillPinned;
        truncatedNanos = System.nanoTime();
        truncatedBytes = WalFile.bytes(file.get());
    }

    /** Remembers a pinned WAL before the database switches to another file. */
    void beforeReplacement() {
        long bytes = pinnedBytes();
        replaced = bytes > 0 ? new PinnedWal(file.get(), bytes) : replaced;
    }

    /** {@return the size of the WAL if it is long, and readers keep it from being truncated; otherwise 0} */
    public long pinnedBytes() {
        long bytes = isPinned ? WalFile.bytes(file.get()) : 0;
        return bytes > WAL_BYTES_MAX ? bytes : 0;
    }

    /** {@return a description of the long WAL that readers keep from shrinking; empty if there is none} */
    public Optional<String> blocker() {
        PinnedWal wal = new PinnedWal(file.get(), pinnedBytes());
        PinnedWal earlier = replaced;
        if (wal.bytes() == 0
                && earlier != null
                && readers.oldest(earlier.file()).isPresent()) {
            wal = earlier;
        }
        return wal.bytes() == 0
                ? Optional.empty()
                : Optional.of("SQLite's write-ahead log (WAL) " + wal.file() + "-wal has " + (wal.bytes() >> 20)
                        + " MiB and cannot shrink, because "
                        + readers.oldest(wal.file())
                                .map(age ->
                                        "reads keep using it; the oldest has been open for " + age.toSeconds() + " s")
                                .orElse("a read of the library or of another process uses it"));
    }
}
