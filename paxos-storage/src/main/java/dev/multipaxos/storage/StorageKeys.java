package dev.multipaxos.storage;

import java.io.IOException;
import java.nio.file.Path;
import javax.crypto.SecretKey;
import org.jspecify.annotations.Nullable;

/**
 * The keys with which a {@link FileStorage} encrypts what it writes. Each has an id, which the files name; the keys
 * themselves are never written. {@link #file} reads them from a file; a service that keeps keys is put behind the same
 * two methods. {@code docs/guide/encryption.md} says how keys are made, changed and given up.
 *
 * <p>Both are called when the storage is opened, which waits for the answers, and then every ten seconds by the
 * thread {@code paxos-storage-keys}, for which nothing waits. That checks that a restart would get the current key and
 * all keys that the files need. A key that was given once is remembered until the storage is closed.
 */
public interface StorageKeys {

    /**
     * Says with which key new files are encrypted. Another answer than before holds for files that are begun after it
     * was given.
     *
     * @return its id, 1 to 1,024 bytes in UTF-8 without control characters, which stand in the files and in the log;
     *     null to write new files without encryption
     * @throws IOException if that cannot be told now. A storage that is being opened is not opened then; one that is
     *     open reports it in {@link FileStorage#encryption} and goes on with the key that it has
     */
    @Nullable
    String current() throws IOException;

    /**
     * Finds a key. It must be there as long as a file needs it.
     *
     * @param id what {@link #current} said when the file was written
     * @return 32 random bytes; null if there is no such key
     * @throws IOException if it cannot be got now
     */
    @Nullable
    SecretKey key(String id) throws IOException;

    /**
     * Reads keys from a text file in UTF-8, one a line: an id, then 32 random bytes in Base64 or as 64 hexadecimal
     * digits. Between them stand spaces, {@code =} or {@code :}. The last line names the key for new files; if it says
     * {@code plain} they are not encrypted. What follows {@code #} is a comment.
     *
     * <p>The file is read every second, so a line that is added holds without a restart.
     *
     * @param file the file, which nobody but the owner of this process should be able to read
     * @return its keys
     */
    static StorageKeys file(Path file) {
        return new KeyFile(file);
    }
}
