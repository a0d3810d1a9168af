package dev.multipaxos.spi;

import java.util.List;
import java.util.Objects;

/**
 * The encryption status of a storage's files, as {@link DurableStorage#encryption} reports it. It covers the journal
 * and the snapshots in the data directory. It says nothing about a state machine's own store, such as a database.
 *
 * @param currentKey the id of the key for new files; empty if new files are not encrypted
 * @param unencryptedFiles the number of files that hold data in clear text although there is a current key; -1 if
 *     unknown
 * @param oldKeyFiles the number of files that need a key other than the current key; -1 if unknown
 * @param neededKeys the ids of the keys that the existing files need, in ascending order
 * @param problem a message that explains why a required key would be unavailable after a restart, and gives the key's
 *     id or the name of the key file; empty if all keys are available
 */
public record EncryptionStatus(
        String currentKey, int unencryptedFiles, int oldKeyFiles, List<String> neededKeys, String problem) {

    /** The status of a storage that uses no keys. */
    public static final EncryptionStatus NONE = new EncryptionStatus("", 0, 0, List.of(), "");

    /** The result of the default method. The storage may be a wrapper around an encrypted storage. */
    static final EncryptionStatus UNKNOWN = new EncryptionStatus("", -1, -1, List.of(), "");

    /** Copies the list. */
    public EncryptionStatus {
        Objects.requireNonNull(currentKey, "currentKey");
        neededKeys = List.copyOf(neededKeys);
        Objects.requireNonNull(problem, "problem");
    }

    /**
     * {@return whether old keys may be removed} They may be removed when every file uses the current key. If there is
     * no current key, they may be removed when no file is encrypted. The result is false if the numbers of files are
     * unknown.
     */
    public boolean isRotationFinished() {
        return unencryptedFiles == 0 && oldKeyFiles == 0;
    }

    /** {@return the status as one human-readable line, whose wording may change} */
    @Override
    public String toString() {
        if (oldKeyFiles < 0) {
            return "the storage does not report its encryption";
        }
        String written = currentKey.isEmpty() ? "not encrypted" : "encrypted with key '" + currentKey + "'";
        if (isRotationFinished()) {
            return "the journal and snapshot files are " + written;
        }
        return "new journal and snapshot files are " + written + "; files in clear text: " + unencryptedFiles
                + ", under an old key: " + oldKeyFiles + "; keys needed: " + neededKeys;
    }
}
