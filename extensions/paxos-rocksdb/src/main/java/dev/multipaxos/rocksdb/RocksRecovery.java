package dev.multipaxos.rocksdb;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.ranges.RangeStore;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads the stores of a stopped member for a {@linkplain dev.multipaxos.operator.SurvivingStores recovery}. It changes
 * no file, and needs neither the application's state machine nor its RocksDB options. The command {@code paxos recover}
 * uses this class.
 */
@SuppressWarnings("exports") // A module that calls ranges(…) requires dev.multipaxos.ranges itself.
public final class RocksRecovery {

    private RocksRecovery() {}

    /**
     * Finds the database of a {@link RocksStateMachine}, without opening it.
     *
     * @param directory the directory that was passed to {@link RocksStore#at}, or a copy of it
     * @param store the number of a hosted group's store; 0 for a node
     * @return a state machine that can only be opened and write its snapshot; null if there is no such database
     * @throws IOException if the directory cannot be listed
     */
    public static @Nullable DurableStateMachine<?, ?> stateMachine(Path directory, int store) throws IOException {
        Path root = store == 0 ? directory : GroupStores.directoryOf(directory, store);
        Path database = new StoreDirectory(root).existing();
        return database == null ? null : new ReadOnlyMachine(root, database);
    }

    /**
     * Opens the database of a {@link RocksRangeStore}.
     *
     * @param directory the directory of the store, or a copy of it
     * @return the store, which refuses writes and which the caller closes; null if there is no database
     * @throws IOException if the database is in use or cannot be read
     */
    public static RangeStore.@Nullable Open ranges(Path directory) throws IOException {
        Path database = new StoreDirectory(directory).existing();
        return database == null ? null : ReadOnlyRanges.open(directory, database);
    }
}
