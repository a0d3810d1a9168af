package dev.multipaxos.testkit.contract;

import dev.multipaxos.storage.FileStorage;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the storage contract (the test suite that every storage must pass) on a {@code FileStorage} on a real disk. The
 * journal's segment files are small, which forces the journal to rotate to new files.
 */
class FileStorageContractTest extends DurableStorageContract {

    @SuppressWarnings("NullAway.Init") // set by JUnit
    @TempDir
    Path places;

    private int made;

    @Override
    protected StoragePlace newPlace() {
        Path directory = places.resolve("place-" + ++made);
        return () -> FileStorage.at(directory).withSegmentBytes(256 * 1024);
    }
}
