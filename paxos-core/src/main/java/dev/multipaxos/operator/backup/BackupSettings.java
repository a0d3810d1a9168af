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
        @Nullable BackupKeys choice, boolean allowsStale, boolean isConsistent, Consumer<String> progress) {

    /** {@return the keys that encrypt the backup; null if it is written in clear text} */
    public @Nullable BackupKeys keys() {
        return ClearText.toNull(choice);
    }

    public BackupSettings withKeys(BackupKeys with) {
        return new BackupSettings(with, allowsStale, isConsistent, progress);
    }

    public BackupSettings withStaleAllowed(boolean allowed) {
        return new BackupSettings(choice, allowed, isConsistent, progress);
    }

    public BackupSettings withConsistentGroups(boolean wanted) {
        return new BackupSettings(choice, allowsStale, wanted, progress);
    }

    public BackupSettings withProgress(Consumer<String> listener) {
        return new BackupSettings(choice, allowsStale, isConsistent, listener);
    }
}
