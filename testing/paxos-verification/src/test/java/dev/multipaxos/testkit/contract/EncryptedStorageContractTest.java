package dev.multipaxos.testkit.contract;

import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the storage contract (the test suite that every storage must pass) on an encrypted {@code FileStorage}. This
 * test is in the extended tier, because {@code EncryptionTest} covers most of the same behavior.
 */
@Tag("extended")
class EncryptedStorageContractTest extends DurableStorageContract {

    @SuppressWarnings("NullAway.Init") // set by JUnit
    @TempDir
    Path places;

    private int made;

    /** {@return a key file with a key that is only for tests} */
    static StorageKeys keys(Path directory) {
        try {
            return StorageKeys.file(
                    Files.writeString(directory.resolve("keys"), "test " + "0123456789abcdef".repeat(4)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    protected StoragePlace newPlace() {
        StorageKeys keys = keys(places);
        Path directory = places.resolve("place-" + ++made);
        return () -> FileStorage.at(directory, keys).withSegmentBytes(256 * 1024);
    }
}
