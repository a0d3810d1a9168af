package dev.multipaxos.rocksdb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Compares the files that an open database uses with those that a restart would find. RocksDB itself does not notice a
 * loss, because it reads its tables and appends to its manifest through open handles. Thread-safe.
 */
final class LiveFiles {
    private static final String REMEDY = "Keep this member running. If the files were moved, move them back, and keep"
            + " those that are there now. If they are gone, and other members with this data are ready and undamaged,"
            + " stop this member, move its store away, and start it. If all members with this data report"
            + " STORAGE_DAMAGED, stop none: pause the writes, and read the data out through the application";

    /** What the path of the manifest leads to. */
    private enum Manifest {
        OPEN_FILE,
        COMPLETE_COPY,
        LOST
    }

    private record Listing(String manifest, long manifestBytes, List<String> data) {}

    private final Database database;
    private final Path path;
    private final LockFile lock;
    private final TableRepair repair;

    // These fields change only under this object's lock.
    private String manifestName = "";
    private @Nullable Object manifestKey; // the identity of the file when it was first seen under that name
    // This future is incomplete while the manifest is lost.
    private volatile CompletableFuture<Boolean> returned = CompletableFuture.completedFuture(true);

    LiveFiles(Database database, TableRepair repair) {
        this.database = database;
        this.path = database.path();
        this.lock = new LockFile(path);
        this.repair = repair;
    }

    /** Notes the identity of the manifest of a database that was just opened. */
    synchronized void noteManifest() {
        checkManifest();
    }

    /** {@return what is lost, with the remedy; empty if nothing is} Starts the repair of lost tables. */
    synchronized String check() {
        Manifest manifest = checkManifest();
        List<String> missing = missingData();
        if (manifest == Manifest.COMPLETE_COPY && missing.isEmpty()) {
            return path + " was replaced by a complete copy, to which the running member cannot write. Restart this"
                    + " member now, although it is not reported as safe to stop";
        } else if (manifest != Manifest.OPEN_FILE) {
            return path.resolve(manifestName) + " was deleted, moved or replaced. " + REMEDY;
        } else if (!lock.ensureHeld()) {
            return "the file LOCK in " + path + " was deleted or replaced, and cannot be locked again. Stop any other"
                    + " process that uses the directory, and check its permissions";
        } else if (!missing.isEmpty()) {
            repair.schedule();
            return path + " lacks " + missing.size() + " of its files, such as " + missing.get(0)
                    + ". The member writes table files again if it has them open, and has the space. " + REMEDY;
        }
        String named = CurrentFile.read(path);
        if (named != null && CurrentFile.number(named) < CurrentFile.number(manifestName)) {
            return "the file CURRENT is missing or outdated. " + CurrentFile.remedy(path, manifestName);
        }
        return "";
    }

    /** {@return whether a restart would find what RocksDB records now} If not, a flush makes nothing durable. */
    synchronized boolean hasManifest() {
        return checkManifest() == Manifest.OPEN_FILE;
    }

    /**
     * Starts a flush. If that finds the manifest lost, it is repeated when a check has found the manifest in place, or
     * the database is closed. The journal keeps the commands meanwhile, whereas a failure would stop the member.
     */
    CompletableFuture<Boolean> untilDurable(Supplier<CompletableFuture<Boolean>> flush) {
        return flush.get()
                .thenCompose(isDurable -> isDurable
                        ? CompletableFuture.completedFuture(true)
                        : returned.thenCompose(isBack -> untilDurable(flush)));
    }

    private Manifest checkManifest() {
        Listing listing = list();
        Manifest found = find(listing);
        if (found != Manifest.OPEN_FILE && !list().manifest().equals(listing.manifest())) {
            return checkManifest(); // RocksDB has just begun a new manifest.
        }
        try {
            if (found != Manifest.OPEN_FILE && returned.isDone()) {
                database.db().disableFileDeletions(); // A copy of the manifest needs the tables that it names.
                returned = new CompletableFuture<>();
            } else if (found == Manifest.OPEN_FILE && !returned.isDone()) {
                database.db().enableFileDeletions();
                returned.complete(true);
            }
        } catch (RocksDBException e) {
            throw database.failed(e);
        }
        return found;
    }

    private Manifest find(Listing listing) {
        if (!listing.manifest().equals(manifestName)) {
            manifestName = listing.manifest();
            manifestKey = null;
        }
        BasicFileAttributes file;
        try {
            file = Files.readAttributes(path.resolve(manifestName), BasicFileAttributes.class);
        } catch (IOException e) {
            return Manifest.LOST; // A restart could not read it either.
        }
        if (file.size() < listing.manifestBytes()) {
            return Manifest.LOST;
        }
        manifestKey = manifestKey == null ? file.fileKey() : manifestKey;
        if (Objects.equals(manifestKey, file.fileKey())) {
            return Manifest.OPEN_FILE;
        }
        return file.size() == listing.manifestBytes() ? Manifest.COMPLETE_COPY : Manifest.LOST;
    }

    /** {@return the names of the missing table files and blob files} */
    List<String> missingData() {
        List<String> missing = list().data().stream()
                .filter(name -> !Files.exists(path.resolve(name)))
                .toList();
        // A compaction may have deleted a file since the first listing.
        return missing.isEmpty()
                ? missing
                : missing.stream()
                        .filter(Set.copyOf(list().data())::contains)
                        .sorted()
                        .toList();
    }

    private Listing list() {
        try {
            RocksDB.LiveFiles live = database.db().getLiveFiles(false);
            List<String> names = live.files.stream().map(LiveFiles::name).toList();
            return new Listing(
                    names.stream()
                            .filter(name -> CurrentFile.number(name) >= 0)
                            .findAny()
                            .orElseThrow(),
                    live.manifestFileSize,
                    names.stream()
                            .filter(name -> StoreDirectory.isImmutable(Path.of(name)))
                            .toList());
        } catch (RocksDBException e) {
            throw database.failed(e);
        }
    }

    /** {@return a file's name without the slash that RocksDB puts before it} */
    static String name(String listed) {
        return listed.substring(listed.lastIndexOf('/') + 1);
    }

    /** Called after the database was closed. */
    synchronized void close() {
        lock.close();
        returned.complete(true);
    }
}
