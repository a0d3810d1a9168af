package dev.multipaxos.rocksdb;

import dev.multipaxos.StoreFailedException;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.FileChanges;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The directory of a store. The database is the subdirectory {@code db-N} with the highest number, so one rename can
 * replace the database atomically. The database {@code db-0} was created empty. Every other database was created from a
 * checkpoint or by importing an existing database.
 */
record StoreDirectory(Path root) {
    private static final String PREFIX = "db-";

    static boolean isDatabase(Path directory) {
        return Files.exists(directory.resolve("CURRENT"));
    }

    static boolean isImmutable(Path file) {
        return file.toString().endsWith(".sst") || isBlob(file);
    }

    static boolean isBlob(Path file) {
        return file.toString().endsWith(".blob");
    }

    Path checkpoints() {
        return root.resolve("checkpoints");
    }

    /** {@return the databases, oldest first} */
    List<Path> databases() throws IOException {
        return Directories.list(root).stream()
                .filter(entry -> number(entry) >= 0)
                .sorted(Comparator.comparingLong(StoreDirectory::number))
                .toList();
    }

    private static long number(Path entry) {
        String name = String.valueOf(entry.getFileName());
        return name.matches(PREFIX + "[0-9]{1,18}") ? Long.parseLong(name.substring(PREFIX.length())) : -1;
    }

    /**
     * Returns the path of the current database, with symbolic links resolved. Within a process, RocksDB's lock compares
     * only path names. With unresolved links, the lock would not detect that one database is opened under two names.
     */
    Path current() throws IOException {
        List<Path> all = databases();
        Path newest = all.isEmpty() ? root.resolve(PREFIX + 0) : all.get(all.size() - 1);
        Directories.create(newest);
        return newest.toRealPath();
    }

    /** {@return the current database, without creating one; null if there is none} */
    @Nullable
    Path existing() throws IOException {
        List<Path> all = databases();
        return all.isEmpty() || !Files.isDirectory(all.get(all.size() - 1)) ? null : all.get(all.size() - 1);
    }

    /** {@return why a restart would not choose the open database, with the remedy; empty if it would} */
    String checkCurrent(Path open) {
        try {
            Path next = existing();
            return next != null && Files.isSameFile(next, open)
                    ? ""
                    : "a restart would not open " + open + ". Make " + root
                            + " lead to it again, and move any database with a higher number out of that directory";
        } catch (IOException e) {
            return root + " cannot be listed: " + e;
        }
    }

    boolean isInitial(Path database) {
        return number(database) == 0;
    }

    /**
     * {@return whether RocksDB may create the database} RocksDB must not create an empty database in place of an
     * existing one that has merely lost its {@code CURRENT} file.
     */
    boolean isNew(Path database) throws IOException {
        return isInitial(database) && Directories.list(database).stream().noneMatch(StoreDirectory::isImmutable);
    }

    /**
     * Makes a closed and durable database the current one, and returns its new path.
     *
     * @param replaced the open database, if any. Its path is deleted later, so it is not reused even if it has vanished
     */
    Path promote(Path staged, @Nullable Path replaced) throws IOException {
        long last = Stream.concat(databases().stream(), Stream.ofNullable(replaced))
                .mapToLong(StoreDirectory::number)
                .reduce(0, Math::max);
        Path target = FileChanges.move(staged, root.resolve(PREFIX + (last + 1)), StandardCopyOption.ATOMIC_MOVE);
        Directories.sync(root);
        return target.toRealPath();
    }

    /**
     * Refuses a store in which another database has a later slot than the current one. The numbers begin again in an
     * empty directory, so an old database that is put back can have the highest one.
     */
    void checkNewest(RocksStore store, Path current, long currentSlot) throws IOException {
        for (Path other : databases()) {
            if (number(other) < number(current) && isDatabase(other)) {
                long slot = ReadOnlyDatabase.measure(store, other, database -> new EntryLog(database).load());
                if (slot > currentSlot) {
                    throw new StoreFailedException(
                            current + " would replace " + other + ", but holds slot " + currentSlot
                                    + " instead of the later slot " + slot + ". Nothing was deleted. Move " + current
                                    + " out of the store, and restart this member",
                            null);
                }
            }
        }
    }

    /**
     * Deletes the databases that are older than the current one. Such databases are left over if the process crashed
     * just after it had installed a new database.
     */
    void deleteAllBut(Path current) throws IOException {
        if (!isInitial(current)) {
            Directories.sync(root); // The last run may have ended between the rename and its fsync.
        }
        for (Path database : databases()) {
            if (number(database) < number(current)) {
                Directories.delete(database);
            }
        }
    }
}
