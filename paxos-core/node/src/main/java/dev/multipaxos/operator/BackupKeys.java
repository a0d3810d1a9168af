package dev.multipaxos.operator;

import dev.multipaxos.operator.backup.ClearText;
import java.io.IOException;
import javax.crypto.SecretKey;
import org.jspecify.annotations.Nullable;

/**
 * Provides the keys that encrypt backups. The first two methods match those of {@code StorageKeys}, so the keys that
 * encrypt the members' data directories can also be used for backups. Any thread may call the methods.
 */
public interface BackupKeys {

    /**
     * {@return the explicit choice of an unencrypted backup} Pass it in place of keys. If a member encrypts its files,
     * a backup needs either keys or this value.
     */
    static BackupKeys clearText() {
        return ClearText.CHOSEN;
    }

    /**
     * Returns the id of the key for new files.
     *
     * @return the key id; if the result is null, the backup cannot be encrypted and fails
     * @throws IOException if the keys are not available
     */
    @Nullable
    String current() throws IOException;

    /**
     * Looks up a key.
     *
     * @param id the id that {@link #current} returned when the file was written
     * @return a key of 32 random bytes, or null if there is no such key
     * @throws IOException if the keys are not available
     */
    @Nullable
    SecretKey key(String id) throws IOException;

    /**
     * {@return whether unencrypted files are rejected} The reason to reject them is that an attacker with write access
     * to the backups could forge an unencrypted file.
     */
    default boolean requiresEncryption() {
        return false;
    }
}
