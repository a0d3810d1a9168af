package dev.multipaxos.testkit.contract;

import dev.multipaxos.storage.FileStorage;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/**
 * Runs the snapshot contract (the test suite that every snapshot store must pass) on an encrypted {@code FileStorage}.
 * This test is in the extended tier, because {@code EncryptionTest} covers most of the same behavior.
 */
@Tag("extended")
class EncryptedSnapshotContractTest extends FileSnapshotContractTest {

    @Override
    FileStorage at(Path directory) {
        return FileStorage.at(directory, EncryptedStorageContractTest.keys(places));
    }
}
