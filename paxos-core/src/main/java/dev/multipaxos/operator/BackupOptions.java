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

    /** {@return options for an unencrypted backup that a quorum must confirm} */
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
     * Sets whether a stale backup is allowed. This applies if no quorum confirms within the timeout that a member is up
     * to date.
     *
     * @param allowed true to copy the member with the highest applied slot and mark the backup as stale; false to fail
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
