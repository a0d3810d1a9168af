package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.Requirement;
import dev.multipaxos.wire.WireException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The stores that a data directory depends on, by group type (decision 84). The record lets a start detect a store that
 * is missing from the configuration, and tells a recovery where the store is. Used by one thread, while no other thread
 * writes to the storage.
 */
public final class RecordedStores {
    /** The group type under which a node's store is recorded. The name of a real type is never empty. */
    public static final String NODE = "";

    private final DurableStorage storage;
    private final Map<String, String> directories;

    /** Reads the record of an open storage. */
    public RecordedStores(DurableStorage storage) throws StorageException {
        this.storage = storage;
        this.directories = new TreeMap<>(requirement().stores());
    }

    private Requirement requirement() throws StorageException {
        try {
            return Requirement.decode(storage.required());
        } catch (WireException e) {
            throw new StorageException(StorageException.Code.UNKNOWN_VERSION, storage + ": " + e.getMessage(), e);
        }
    }

    public boolean has(String type) {
        return directories.containsKey(type);
    }

    /** {@return the directory of a type's store; null if there is no store, or its directory is unknown} */
    public @Nullable Path directory(String type) {
        String directory = directories.getOrDefault(type, "");
        try {
            return directory.isEmpty() ? null : Path.of(directory);
        } catch (InvalidPathException otherSystem) {
            return null;
        }
    }

    public void put(String type, @Nullable Path directory) {
        directories.put(
                type, directory == null ? "" : directory.toAbsolutePath().toString());
    }

    public void remove(String type) {
        directories.remove(type);
    }

    /** Makes the changes durable, if there are any. */
    public void save() throws StorageException {
        Requirement before = requirement();
        if (!before.stores().equals(directories)) {
            storage.require(before.withStores(directories).encode());
        }
    }

    /**
     * {@return the error for a start without a recorded store}
     *
     * @param remedy how to configure the store
     */
    public StorageException forgotten(String type, String remedy) {
        Path directory = directory(type);
        return new StorageException(
                StorageException.Code.FOREIGN,
                (type.equals(NODE) ? "the state of this node" : "the state of the groups of type \"" + type + "\"")
                        + " is in a store" + (directory == null ? "" : " in " + directory) + ", not in " + storage
                        + ", but no store is configured. No data is lost: " + remedy
                        + ". To stop using the store, replace this member with one that has an empty data directory",
                null);
    }
}
