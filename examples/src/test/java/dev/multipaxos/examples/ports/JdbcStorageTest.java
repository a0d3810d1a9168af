package dev.multipaxos.examples.ports;

import dev.multipaxos.testkit.contract.DurableStorageContract;
import dev.multipaxos.testkit.contract.SnapshotStoreContract;
import dev.multipaxos.testkit.contract.StoragePlace;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Runs the contract tests on the journal and the snapshots of {@link JdbcStorage}. */
@Tag("extended")
class JdbcStorageTest extends DurableStorageContract {
    private final List<JdbcStorage> created = new ArrayList<>();

    @SuppressWarnings("NullAway.Init") // set by JUnit
    @TempDir
    Path places;

    @Override
    protected StoragePlace newPlace() throws IOException {
        return new JdbcPlace(places, created);
    }

    @AfterEach
    void close_the_storages_that_were_never_opened() {
        created.forEach(JdbcStorage::close);
    }

    @Nested
    class Snapshots extends SnapshotStoreContract {
        @Override
        protected StoragePlace newPlace() throws IOException {
            return new JdbcPlace(places, created);
        }
    }
}
