package dev.multipaxos.spi;

import java.util.List;
import java.util.Objects;

/**
 * How the files of a storage are encrypted, as {@link DurableStorage#encryption} reports it.
 *
 * @param currentKey the id of the key for new files; empty if new files are not encrypted
 * @param unencryptedFiles how many files hold data in clear text although there is a current key
 * @param oldKeyFiles how many files need a key other than the current one
 * @param neededKeys the ids of the keys that the existing files need, ascending
 * @param problem why a restart would not get the keys that it needs, naming the key or the key file; empty if it would
 */
public record EncryptionStatus(
        String currentKey, int unencryptedFiles, int oldKeyFiles, List<String> neededKeys, String problem) {

    /** The status of a storage that uses no keys. */
    public static final EncryptionStatus NONE = new EncryptionStatus("", 0, 0, List.of(), "");

    /** Copies the list. */
    public EncryptionStatus {
        Objects.requireNonNull(currentKey, "currentKey");
        neededKeys = List.copyOf(neededKeys);
        Objects.requireNonNull(problem, "problem");
    }

    /** {@return whether every file uses the current key, or no key if there is none, so that old keys may be removed} */
    public boolean isRotationFinished() {
        return unencryptedFiles == 0 && oldKeyFiles == 0;
    }

    /** {@return one line for people; the wording may change} */
    @Override
    public String toString() {
        String written = currentKey.isEmpty() ? "not encrypted" : "encrypted with key '" + currentKey + "'";
        if (isRotationFinished()) {
            return "all files are " + written;
        }
        return "new files are " + written + "; files in clear text: " + unencryptedFiles + ", under an old key: "
                + oldKeyFiles + "; keys needed: " + neededKeys;
    }
}
