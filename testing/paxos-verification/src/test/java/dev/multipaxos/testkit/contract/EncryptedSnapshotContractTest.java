package dev.multipaxos.testkit.contract;

import dev.multipaxos.storage.FileStorage;
import java.nio.file.Path;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Runs the snapshot contract (the test suite that every snapshot store must pass) on an encrypted {@code FileStorage}.
 * This test runs only nightly, because {@code EncryptionTest} covers most of the same behavior.
 */
@EnabledIfSystemProperty(named = "storage.enumeration", matches = "full")
class EncryptedSnapshotContractTest extends FileSnapshotContractTest {

    @Override
    FileStorage at(Path directory) {
        return FileStorage.at(directory, EncryptedStorageContractTest.keys(places));
    }
}
