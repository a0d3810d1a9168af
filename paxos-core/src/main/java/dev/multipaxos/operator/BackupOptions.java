package dev.multipaxos.operator;

import org.jspecify.annotations.Nullable;

/** The options for taking a backup. Instances are immutable. */
public final class BackupOptions {
    private final @Nullable BackupKeys keys;
    private final boolean allowsStale;

    private BackupOptions(@Nullable BackupKeys keys, boolean allowsStale) {
        this.keys = keys;
        this.allowsStale = allowsStale;
    }

    /** {@return the default options} The backup is not encrypted, and a quorum must confirm that it is up to date. */
    public static BackupOptions defaults() {
        return new BackupOptions(null, false);
    }

    /**
     * Encrypts the backup with AES-256-GCM.
     *
     * @param with the encryption keys
     * @return the modified copy
     */
    public BackupOptions withKeys(BackupKeys with) {
        return new BackupOptions(with, allowsStale);
    }

    /**
     * Sets whether a stale backup is allowed. Normally a quorum confirms that the member to be copied is up to date.
     * This option applies if no such confirmation arrives within the timeout.
     *
     * @param allowed if true, the member with the highest applied slot is copied and the backup is marked as stale; if
     *     false, the backup fails
     * @return the modified copy
     */
    public BackupOptions withStaleAllowed(boolean allowed) {
        return new BackupOptions(keys, allowed);
    }

    @Nullable
    BackupKeys keys() {
        return keys;
    }

    boolean allowsStale() {
        return allowsStale;
    }
}
