package dev.multipaxos.tools;

import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/** What happens to the store of a running member. Tables are RocksDB's table files, or SQLite's database file. */
enum StoreDamage {
    TABLES_DELETED,
    TABLES_MOVED,
    FILES_DELETED,
    FILES_MOVED,
    FILES_MOVED_AND_BACK,
    FILES_MOVED_AND_BACK_AFTER_THE_STOP,
    EMPTY_DIRECTORY,
    EARLIER_COPY;

    private static final String TABLES = ".*\\.sst|db-[0-9]+";
    private static final String ALL = ".*";

    private interface Transfer {
        void run(Path from, Path to) throws IOException;
    }

    boolean deletes() {
        return this == TABLES_DELETED || this == FILES_DELETED;
    }

    void applyTo(Path store) throws IOException {
        switch (this) {
            case TABLES_DELETED, TABLES_MOVED -> transfer(store, away(store), TABLES, Files::move);
            case FILES_DELETED, FILES_MOVED, FILES_MOVED_AND_BACK, FILES_MOVED_AND_BACK_AFTER_THE_STOP ->
                transfer(store, away(store), ALL, Files::move);
            case EMPTY_DIRECTORY -> {
                Files.move(store, away(store));
                Files.createDirectories(store);
            }
            case EARLIER_COPY -> {
                Files.move(store, away(store));
                moveOver(store.resolveSibling("earlier"), store);
            }
        }
        if (deletes()) {
            Directories.delete(away(store));
        }
    }

    static void keepEarlierCopy(Path store) throws IOException {
        transfer(store, store.resolveSibling("earlier"), ALL, Files::copy);
    }

    static void moveBack(Path store) throws IOException {
        moveOver(away(store), store);
    }

    private static Path away(Path store) {
        return store.resolveSibling("away");
    }

    private static void moveOver(Path source, Path target) throws IOException {
        transfer(source, target, ALL, (from, to) -> Files.move(from, to, StandardCopyOption.ATOMIC_MOVE));
    }

    private static void transfer(Path source, Path target, String names, Transfer transfer) throws IOException {
        for (Path file : Directories.files(source)) {
            if (String.valueOf(file.getFileName()).matches(names)) {
                Path to = target.resolve(source.relativize(file));
                Files.createDirectories(to.resolveSibling(""));
                try {
                    transfer.run(file, to);
                } catch (NoSuchFileException e) {
                    // The running member has just deleted the file.
                }
            }
        }
    }
}
