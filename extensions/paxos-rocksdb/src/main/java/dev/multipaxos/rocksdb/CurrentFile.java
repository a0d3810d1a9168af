package dev.multipaxos.rocksdb;

import dev.multipaxos.StoreFailedException;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.DirectoryLock;
import dev.multipaxos.util.FileChanges;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.OwnerOnly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks RocksDB's file {@code CURRENT} before a database is opened. That file names a manifest, and RocksDB deletes
 * all other manifests and their table files. If earlier files were put back over later ones, those are the newest data.
 */
final class CurrentFile {
    private static final OneLineLog LOG = OneLineLog.of(CurrentFile.class);
    private static final String NAME = "CURRENT";
    private static final String PREFIX = "MANIFEST-";

    private CurrentFile() {}

    /** {@return the number of a manifest; negative for any other name} */
    static long number(String name) {
        return name.startsWith(PREFIX) && name.matches(PREFIX + "[0-9]{1,18}")
                ? Long.parseLong(name.substring(PREFIX.length()))
                : -1;
    }

    /** {@return the name of the current manifest; empty if the file is at fault, and null if the process is} */
    static @Nullable String read(Path database) {
        try {
            return Files.readString(database.resolve(NAME)).strip();
        } catch (IOException e) {
            LOG.debug("{} cannot be read", database.resolve(NAME), e);
            return FileErrors.lack(e) == null ? "" : null;
        }
    }

    static String remedy(Path database, String manifest) {
        return "Write the line " + manifest + " to " + database.resolve(NAME);
    }

    /**
     * Makes {@code CURRENT} name the manifest that has the most writes.
     *
     * @throws StoreFailedException if the database is in use, or has lost that file
     */
    static void pointAtNewest(RocksStore store, Path database) throws IOException {
        // RocksDB writes the first manifest before CURRENT, and replaces it before it stores any data.
        List<String> manifests = Directories.list(database).stream()
                .map(file -> String.valueOf(file.getFileName()))
                .filter(name -> number(name) > 1)
                .sorted(Comparator.comparingLong(CurrentFile::number).reversed())
                .toList();
        String named = read(database);
        if (!manifests.isEmpty() && Files.notExists(database.resolve(NAME))) {
            throw new StoreFailedException(
                    store + " is corrupt: it lacks the file CURRENT. Nothing was changed. "
                            + remedy(database, manifests.get(0)) + ", and restart this member",
                    null);
        } else if (named == null || manifests.stream().allMatch(named::equals)) {
            return; // If this process cannot read the file, RocksDB reports why.
        }
        try (DirectoryLock lock = DirectoryLock.exclusive(database, LockFile.NAME)) {
            if (lock == null) {
                throw StoreErrors.inUse(store);
            }
            Path trial = database.resolveSibling("trial");
            try {
                linkFiles(database, trial);
                choose(store, database, trial, manifests);
            } finally {
                Directories.delete(trial);
            }
        }
    }

    private static void linkFiles(Path database, Path trial) throws IOException {
        Directories.delete(trial);
        StorePermissions.restrictDirectory(trial);
        for (Path file : Directories.list(database)) {
            String name = String.valueOf(file.getFileName());
            if (StoreDirectory.isImmutable(file) || name.matches("(MANIFEST|OPTIONS)-[0-9]+")) {
                Directories.linkOrCopy(file, trial.resolve(name));
            }
        }
    }

    private static void choose(RocksStore store, Path database, Path trial, List<String> manifests) throws IOException {
        String named = read(database); // again, now that no other process can change it
        if (named == null) {
            return;
        }
        String newest = named;
        long mostWrites = writes(store, trial, named);
        for (String manifest : manifests) {
            // If the named manifest is unreadable, it may still be the newest, so no earlier one replaces it.
            if (!manifest.equals(named) && (mostWrites >= 0 || number(manifest) > number(named))) {
                long writes = writes(store, trial, manifest);
                if (writes > Math.max(0, mostWrites)) {
                    newest = manifest;
                    mostWrites = writes;
                }
            }
        }
        if (!newest.equals(named)) {
            Directories.sync(database.resolve(newest));
            Directories.sync(OwnerOnly.writeString(trial.resolve(NAME), newest + "\n"));
            FileChanges.move(trial.resolve(NAME), database.resolve(NAME), StandardCopyOption.ATOMIC_MOVE);
            Directories.sync(database);
            LOG.warn("{} was outdated, and now names {}, which has the newest data", database.resolve(NAME), newest);
        }
    }

    /** {@return the sequence number of a manifest's last write; negative if the manifest is incomplete} */
    private static long writes(RocksStore store, Path trial, String manifest) throws IOException {
        OwnerOnly.writeString(trial.resolve(NAME), manifest + "\n");
        return ReadOnlyDatabase.measure(store, trial, database -> database.db().getLatestSequenceNumber());
    }
}
