package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.FileChanges;
import dev.multipaxos.util.OwnerOnly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The replica that a {@link StoreDirectory} belongs to. The name of an empty file among the saves records it. The
 * library replaces or deletes live data only after that file is durable, and only for its owner.
 *
 * @param storageId identifies the member's data directory
 * @param store the number of the replica on its host; 0 for a node
 */
public record StoreOwner(long storageId, int store) {
    static final String EXISTING_DATA = "existing-data";

    private static final String PREFIX = "owner-";

    private String name() {
        return PREFIX + Long.toHexString(storageId) + "-" + store;
    }

    /** {@return the owner of a directory of live data; null if it has none} */
    public static @Nullable StoreOwner of(Path live) throws IOException {
        for (Path entry : Directories.list(StoreDirectory.savesOf(live))) {
            String name = String.valueOf(entry.getFileName());
            if (name.matches(PREFIX + "[0-9a-f]{1,16}-[0-9]{1,10}")) {
                String[] parts = name.split("-", -1);
                return new StoreOwner(Long.parseUnsignedLong(parts[1], 16), Integer.parseUnsignedInt(parts[2]));
            }
        }
        return null;
    }

    /**
     * Checks that this replica may take a directory that it does not own yet.
     *
     * @param hasExistingData what the state machine declares
     * @param isInUse whether the host still has the replica with a given number
     * @throws StorageException {@code FOREIGN} if {@code load} could erase data that is needed
     */
    void checkMayClaim(StoreDirectory directory, boolean hasExistingData, IntPredicate isInUse) throws IOException {
        Path live = directory.live();
        StoreOwner other = of(live);
        String toImport = "To make its data the initial state of a new group, ";
        checkIsOutermost(live);
        if (other == null && !hasExistingData && !Directories.files(live).isEmpty()) {
            throw foreign(
                    live,
                    "has files that `load` would replace, but " + directory.saves()
                            + " does not show that they are this"
                            + " replica's. If the saves were lost and other members have the state, move the files away"
                            + " and restart. If the state machine creates them itself, open its engine in `load`. "
                            + toImport + "return true from hasExistingData()");
        } else if (other != null && other.storageId == storageId && isInUse.test(other.store)) {
            throw foreign(live, "belongs to another group of this host: give each group its own storeDirectory()");
        } else if (other != null && (other.storageId != storageId || hasExistingData)) {
            throw foreign(
                    live,
                    "was used "
                            + (other.storageId == storageId ? "by an earlier replica" : "with another data directory")
                            + ". Check the paths. If it is a leftover, move it and " + directory.saves() + " away. "
                            + toImport + "move only the latter away, and return true from hasExistingData()");
        }
        Path parent = live.getParent();
        if (Files.exists(live) && (parent == null || !Files.getFileStore(live).equals(Files.getFileStore(parent)))) {
            throw foreign(
                    live,
                    "is on another volume than " + directory.saves() + ", where its saves would be kept. Use a"
                            + " subdirectory of that volume as storeDirectory()");
        }
    }

    /** A directory inside that of another replica would be replaced or deleted with it. */
    private static void checkIsOutermost(Path live) throws IOException {
        for (Path outer = live; outer != null; outer = outer.getParent()) {
            if (String.valueOf(outer.getFileName()).endsWith(StoreDirectory.SUFFIX)) {
                throw foreign(
                        live,
                        "cannot be used, because names that end with " + StoreDirectory.SUFFIX
                                + " are reserved for saves");
            } else if (!outer.equals(live) && Files.isDirectory(StoreDirectory.savesOf(outer)) && of(outer) != null) {
                throw foreign(
                        live,
                        "is inside " + outer
                                + ", which belongs to another replica: give each its own storeDirectory()");
            }
        }
    }

    private static StorageException foreign(Path live, String problem) {
        return new StorageException(
                StorageException.Code.FOREIGN, "the directory " + live + " " + problem + ". Nothing was changed", null);
    }

    /** Durably takes a directory. A crash can leave that of a replica that has left the host. */
    void claim(StoreDirectory directory) throws IOException {
        Path marker = directory.saves().resolve(name());
        if (Files.exists(marker)) {
            return;
        }
        Directories.create(directory.saves());
        StoreOwner earlier = of(directory.live());
        if (earlier == null) {
            OwnerOnly.createFile(marker);
        } else {
            FileChanges.move(directory.saves().resolve(earlier.name()), marker);
        }
        Directories.sync(directory.saves());
    }

    /** Deletes a directory of live data and its saves, if they belong to this replica. Original data stays. */
    public void delete(Path live) throws IOException {
        if (equals(of(live))) {
            Path saves = StoreDirectory.savesOf(live);
            List<Path> entries = Directories.list(saves);
            Directories.delete(live);
            boolean hasOriginals = false;
            for (Path entry : entries) {
                if (String.valueOf(entry.getFileName()).startsWith(EXISTING_DATA)) {
                    hasOriginals = true;
                } else if (!entry.endsWith(name())) {
                    Directories.delete(entry);
                }
            }
            Directories.sync(saves.resolve(".."));
            // The marker goes last, so that a crash leaves a known leftover.
            Directories.delete(hasOriginals ? saves.resolve(name()) : saves);
        }
    }
}
