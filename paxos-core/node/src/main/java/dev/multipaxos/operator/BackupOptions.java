package dev.multipaxos.operator;

import dev.multipaxos.operator.backup.BackupSettings;
import dev.multipaxos.operator.backup.BackupSettings.Moment;
import java.util.function.Consumer;

/** The options for taking a backup. Instances are immutable. */
public final class BackupOptions {
    private final BackupSettings settings;

    private BackupOptions(BackupSettings settings) {
        this.settings = settings;
    }

    /**
     * {@return the default options} A quorum must confirm that the backup is up to date. The backup is not encrypted,
     * and is therefore refused with {@link dev.multipaxos.PaxosException.NotExecuted} if a member reports at
     * its start that it encrypts its files. A backup of hosts {@linkplain #withConsistentGroups tries} to capture all
     * groups at the same moment.
     */
    public static BackupOptions defaults() {
        return new BackupOptions(new BackupSettings(null, false, Moment.ATTEMPTED, report -> {}));
    }

    /**
     * Encrypts the backup with AES-256-GCM. A reader with the key rejects a file that was modified or truncated, or
     * whose blocks were reordered. Member addresses, the bootstrap record, slot numbers, timestamps and the key id are
     * authenticated but not encrypted. {@link Restoration#ofEncryptedBackup(java.nio.file.Path, BackupKeys)} reads such
     * a backup.
     *
     * @param with the encryption keys, or {@link BackupKeys#clearText} for an unencrypted backup of any cluster
     */
    public BackupOptions withKeys(BackupKeys with) {
        return new BackupOptions(settings.withKeys(with));
    }

    /**
     * Sets whether a stale backup is allowed. Normally a quorum confirms that the member to be copied is up to date.
     * This option applies if no such confirmation arrives within the timeout.
     *
     * @param allowed if true, the member with the highest applied slot is copied and the backup is marked as stale; if
     *     false, the backup fails
     */
    public BackupOptions withStaleAllowed(boolean allowed) {
        return new BackupOptions(settings.withStaleAllowed(allowed));
    }

    /**
     * Sets whether a full backup of a cluster of hosts, which runs many groups, must capture all groups at the same
     * moment. To achieve this, the hosts pause the commands of all groups. A cluster that runs {@code paxos-ranges} is
     * always backed up as with true, and a stale backup as with false. The option has no effect on a single group.
     *
     * <p>Without this option, {@link Operator#backUp} tries with up to four pauses of at most 0.6 s, and {@link
     * Operator#follow} behaves as with false.
     *
     * @param wanted if true, the pauses grow to several seconds if necessary, and no backup is written if they fail
     *     too. If false, nothing is paused, and a restore of all groups needs {@link Restoration#allowDifferentMoments}
     */
    public BackupOptions withConsistentGroups(boolean wanted) {
        return new BackupOptions(settings.withMoment(wanted ? Moment.REQUIRED : Moment.IGNORED));
    }

    /**
     * Reports the progress of each full backup.
     *
     * @param listener receives a line of text for people, such as "copied 120 of 4096 MiB from db3:7001". It is called
     *     often, on the thread that copies, which waits for it
     */
    public BackupOptions withProgress(Consumer<String> listener) {
        return new BackupOptions(settings.withProgress(listener));
    }

    BackupSettings settings() {
        return settings;
    }
}
