package dev.multipaxos.operator;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The options for taking a backup. Instances are immutable. */
public final class BackupOptions {
    private final @Nullable BackupKeys keys;
    private final boolean allowsStale;
    private final boolean isConsistent;
    private final Consumer<String> progress;

    private BackupOptions(
            @Nullable BackupKeys keys, boolean allowsStale, boolean isConsistent, Consumer<String> progress) {
        this.progress = progress;
        this.isConsistent = isConsistent;
        this.keys = keys;
        this.allowsStale = allowsStale;
    }

    /** {@return the default options} The backup is not encrypted, and a quorum must confirm that it is up to date. */
    public static BackupOptions defaults() {
        return new BackupOptions(null, false, false, report -> {});
    }

    /**
     * Encrypts the backup with AES-256-GCM.
     *
     * @param with the encryption keys
     */
    public BackupOptions withKeys(BackupKeys with) {
        return new BackupOptions(with, allowsStale, isConsistent, progress);
    }

    /**
     * Sets whether a stale backup is allowed. Normally a quorum confirms that the member to be copied is up to date.
     * This option applies if no such confirmation arrives within the timeout.
     *
     * @param allowed if true, the member with the highest applied slot is copied and the backup is marked as stale; if
     *     false, the backup fails
     */
    public BackupOptions withStaleAllowed(boolean allowed) {
        return new BackupOptions(keys, allowed, isConsistent, progress);
    }

    /**
     * Sets whether a full backup of a cluster of hosts, which runs many groups, must capture all groups at the same
     * moment. To achieve this, the hosts pause the commands of all groups briefly. A cluster that runs
     * {@code paxos-ranges} is always backed up in this way, and a stale backup never is. The option has no effect on a
     * single group.
     *
     * @param wanted if false, each group is copied at a slightly different moment
     */
    public BackupOptions withConsistentGroups(boolean wanted) {
        return new BackupOptions(keys, allowsStale, wanted, progress);
    }

    /**
     * Reports the progress of each full backup.
     *
     * @param listener receives a line of text for people, such as "copied 120 of 4096 MiB from db3:7001". It is called
     *     often, on the thread that copies, which waits for it
     */
    public BackupOptions withProgress(Consumer<String> listener) {
        return new BackupOptions(keys, allowsStale, isConsistent, listener);
    }

    Consumer<String> progress() {
        return progress;
    }

    boolean isConsistent() {
        return isConsistent;
    }

    @Nullable
    BackupKeys keys() {
        return keys;
    }

    boolean allowsStale() {
        return allowsStale;
    }
}
