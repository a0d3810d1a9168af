package dev.multipaxos.operator.backup;

import dev.multipaxos.operator.BackupKeys;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The values of the public {@code BackupOptions}, which has no accessors.
 *
 * @param choice the caller's keys or {@link ClearText}; null if the caller has chosen neither
 */
public record BackupSettings(
        @Nullable BackupKeys choice, boolean allowsStale, Moment moment, Consumer<String> progress) {

    /** How a full backup of hosts seeks one moment for all groups. A backup of ranges always requires one. */
    public enum Moment {
        /** The hosts are not paused. */
        IGNORED,
        /** The hosts are paused only briefly. A backup without a common moment is finished, but counts as failed. */
        ATTEMPTED,
        /** The pauses grow if necessary. A backup without a common moment is discarded. */
        REQUIRED
    }

    /** {@return the keys that encrypt the backup; null if it is written in clear text} */
    public @Nullable BackupKeys keys() {
        return ClearText.toNull(choice);
    }

    public BackupSettings withKeys(BackupKeys with) {
        return new BackupSettings(with, allowsStale, moment, progress);
    }

    public BackupSettings withStaleAllowed(boolean allowed) {
        return new BackupSettings(choice, allowed, moment, progress);
    }

    public BackupSettings withMoment(Moment wanted) {
        return new BackupSettings(choice, allowsStale, wanted, progress);
    }

    public BackupSettings withProgress(Consumer<String> listener) {
        return new BackupSettings(choice, allowsStale, moment, listener);
    }
}
