package dev.multipaxos.storage;

import dev.multipaxos.storage.crypto.KeyFile;
import java.io.IOException;
import java.nio.file.Path;
import javax.crypto.SecretKey;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the keys with which a {@link FileStorage} encrypts its files. Each key has an id, which is stored in the
 * encrypted files. The storage never writes the keys themselves to disk. {@link #file} reads keys from a file. To use a
 * key management service, implement the two methods of this interface. {@code docs/guide/encryption.md} describes how
 * to create, rotate and retire keys.
 *
 * <p>The storage calls both methods while it is being opened, and waits for their results. After that, the thread
 * {@code paxos-storage-keys} calls the methods every ten seconds, without blocking the storage. These calls check that
 * a restart would find the current key and every key that the files need. The storage caches each key that it receives
 * until the storage is closed.
 */
public interface StorageKeys {

    /**
     * Returns the id of the key for new files. If the id changes, the new key applies to the files that are created
     * afterwards.
     *
     * @return the id, or null to write new files without encryption. The id is written to the files and appears in log
     *     messages. It must be 1 to 1,024 bytes of UTF-8 without control characters
     * @throws IOException if the id cannot be determined now. If the storage is being opened, opening fails. If the
     *     storage is already open, it reports the error in {@link FileStorage#encryption} and continues with its
     *     current key
     */
    @Nullable
    String current() throws IOException;

    /**
     * Returns the key with the given id. A key must remain available as long as any file needs it.
     *
     * @param id the id that {@link #current} returned when the file was written
     * @return a key of 32 random bytes; null if there is no such key
     * @throws IOException if the key cannot be fetched now
     */
    @Nullable
    SecretKey key(String id) throws IOException;

    /**
     * Reads keys from a UTF-8 text file with one key per line. A line has an id, followed by 32 random bytes in Base64
     * or as 64 hexadecimal digits. The id and the key are separated by spaces, {@code =} or {@code :}. The last line
     * specifies the key for new files. If that line is {@code plain}, new files are not encrypted. A {@code #} starts a
     * comment. The key may be quoted. The file may begin with a byte order mark, and may have any line endings.
     *
     * <p>The file is read every second, so an added line takes effect without a restart.
     *
     * @param file the file, which should be readable only by the user that runs this process
     * @return the keys in the file
     */
    static StorageKeys file(Path file) {
        return new KeyFile(file);
    }
}
