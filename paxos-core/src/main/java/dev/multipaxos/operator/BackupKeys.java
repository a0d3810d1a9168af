package dev.multipaxos.operator;

import java.io.IOException;
import javax.crypto.SecretKey;
import org.jspecify.annotations.Nullable;

/**
 * Provides the keys that encrypt backups. The first two methods match those of {@code StorageKeys}, so the members'
 * storage keys can also be used for backups. Any thread may call the methods.
 */
public interface BackupKeys {

    /**
     * Returns the id of the key for new files.
     *
     * @return the key id; null makes the backup fail, because it cannot be encrypted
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
     * {@return whether unencrypted files are rejected} An attacker with write access to the backups could forge such
     * files.
     */
    default boolean requiresEncryption() {
        return false;
    }
}
