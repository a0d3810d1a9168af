package dev.multipaxos.operator;

import java.io.IOException;
import javax.crypto.SecretKey;
import org.jspecify.annotations.Nullable;

/**
 * The keys that encrypt backups. The first two methods are those of {@code StorageKeys}, so the keys of the members'
 * storage can serve here too. Any thread may call them.
 */
public interface BackupKeys {

    /**
     * Names the key for new files.
     *
     * @return its id; null makes the backup fail, since it could not be encrypted
     * @throws IOException if the keys are not available
     */
    @Nullable
    String current() throws IOException;

    /**
     * Finds a key.
     *
     * @param id what {@link #current} returned when the file was written
     * @return 32 random bytes; null if there is no such key
     * @throws IOException if the keys are not available
     */
    @Nullable
    SecretKey key(String id) throws IOException;

    /** {@return whether unencrypted files are refused, which anybody who can write to the backups could forge} */
    default boolean requiresEncryption() {
        return false;
    }
}
