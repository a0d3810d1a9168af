package dev.multipaxos.operator.backup;

import dev.multipaxos.operator.BackupKeys;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The values of the public {@code BackupOptions}, which has no accessors. */
public record BackupSettings(
        @Nullable BackupKeys keys, boolean allowsStale, boolean isConsistent, Consumer<String> progress) {

    public BackupSettings withKeys(BackupKeys with) {
        return new BackupSettings(with, allowsStale, isConsistent, progress);
    }

    public BackupSettings withStaleAllowed(boolean allowed) {
        return new BackupSettings(keys, allowed, isConsistent, progress);
    }

    public BackupSettings withConsistentGroups(boolean wanted) {
        return new BackupSettings(keys, allowsStale, wanted, progress);
    }

    public BackupSettings withProgress(Consumer<String> listener) {
        return new BackupSettings(keys, allowsStale, isConsistent, listener);
    }
}
