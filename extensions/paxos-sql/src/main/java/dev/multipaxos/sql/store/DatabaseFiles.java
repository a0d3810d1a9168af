package dev.multipaxos.sql.store;

import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.DirectoryLock;
import dev.multipaxos.util.FileChanges;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.OwnerOnly;
import java.io.IOException;
import java.io.SyncFailedException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which file in a directory is the database. Another member's snapshot, or a rebuilt database, is a file with a
 * new name, and the small file {@code CURRENT} names the active one. Names are not reused, because SQLite would apply
 * an old file's leftover write-ahead log to a new file of the same name. A file gets its name {@code db-N} only when
 * it is complete and synced.
 */
public final class DatabaseFiles {
    private static final OneLineLog LOG = OneLineLog.of(DatabaseFiles.class);
    private static final String CURRENT = "CURRENT";
    private static final String NEXT = CURRENT + ".next";
    private static final String PREFIX = "db-";
    private static final String COPY_PREFIX = "copy-";
    private static final String UNFINISHED = ".tmp";
    private static final Pattern NUMBERED = Pattern.compile(PREFIX + "([0-9]{1,9})(-wal|-shm|-journal)?");
    // Optional work leaves this much free, or a quarter of a small volume. By default, a node stops with less.
    private static final long RESERVED_BYTES = 512 << 20;

    /** The open database, and the identities of its file and its write-ahead log. */
    private record InUse(Path file, List<Object> keys) {}

    private final AtomicLong copies = new AtomicLong();
    private final Path directory;
    private final CrashPoints crashPoints;
    private int number; // the highest number so far
    private volatile @Nullable InUse inUse; // null while the database is closed
    private volatile boolean isSwitching; // whether CURRENT may already name the next database

    public DatabaseFiles(Path directory, CrashPoints crashPoints) {
        this.directory = directory;
        this.crashPoints = crashPoints;
    }

    public Path directory() {
        return directory;
    }

    /** Creates the directory and its parents unless they exist, and makes their names durable. */
    public void createDirectory() throws IOException {
        createDurably(directory.toAbsolutePath());
    }

    private void createDurably(Path path) throws IOException {
        Path parent = path.getParent();
        if (parent != null && !Files.isDirectory(path)) {
            createDurably(parent);
            OwnerOnly.createDirectories(path);
            sync(parent);
            crashPoints.reached("a new directory is forced");
        }
    }

    /** {@return the free space that optional work may use; negative if space is scarce} Any thread may call this. */
    public long spareBytes() {
        return usableBytes() - reservedBytes();
    }

    /** Any thread may call this. */
    public long usableBytes() {
        return directory.toFile().getUsableSpace();
    }

    /** {@return the free space that optional work leaves} Any thread may call this. */
    public long reservedBytes() {
        return Math.min(RESERVED_BYTES, directory.toFile().getTotalSpace() / 4);
    }

    /**
     * Finds the database with the highest slot, and removes the obsolete files. Such files are left over after a crash,
     * or if a reader still had them open.
     * @return the file; null if there is none
     */
    @Nullable
    public Path open() throws IOException {
        createDirectory();
        try (DirectoryStream<Path> leftOver =
                Files.newDirectoryStream(directory, "{" + COPY_PREFIX + "*,*.tmp,*.tmp-*}")) {
            leftOver.forEach(this::discard);
        }
        Path named = named();
        List<Path> others = numbers()
                .mapToObj(other -> directory.resolve(PREFIX + other))
                .collect(Collectors.toCollection(ArrayList::new));
        others.remove(named);
        if (named != null && !Files.exists(named)) {
            LOG.warn("{} is missing, although {} names it", named, CURRENT);
            named = null;
        }
        FoundDatabases found = FoundDatabases.compare(named, others);
        Path file = found.newest();
        if (file != null && !file.equals(named)) {
            LOG.warn("{} was missing or outdated, and now names {}, which has the newest data", CURRENT, file);
            sync(file);
            if (Files.exists(WalFile.of(file))) {
                WalFile.sync(file);
            }
            become(file);
        }
        found.obsolete().forEach(this::discard);
        if (file != null) {
            restrictAccess();
        }
        return file;
    }

    /** {@return the file that {@code CURRENT} names; null if there is no {@code CURRENT}} Reserves its number. */
    private @Nullable Path named() throws IOException {
        String current;
        try {
            current = Files.readString(directory.resolve(CURRENT)).strip();
        } catch (NoSuchFileException e) {
            return null;
        }
        if (!current.matches(PREFIX + "[0-9]{1,9}")) {
            throw new IOException(directory.resolve(CURRENT) + " should name a file such as " + PREFIX
                    + "1, but contains '" + SqlText.shown(current) + "'. " + remedy());
        }
        number = Integer.parseInt(current.substring(PREFIX.length()));
        return directory.resolve(current);
    }

    /** {@return the numbers of the databases of which any file exists} */
    private IntStream numbers() throws IOException {
        return Directories.list(directory).stream()
                .map(file -> NUMBERED.matcher(String.valueOf(file.getFileName())))
                .filter(Matcher::matches)
                .mapToInt(name -> Integer.parseInt(name.group(1)))
                .distinct();
    }

    /** Notes the current database, after it was opened. */
    public void opened(Path file) {
        inUse = new InUse(file, keys(file));
        isSwitching = false;
    }

    /** Notes that the database is about to be closed. */
    public void closing() {
        inUse = null;
    }

    /** {@return whether a file of the open database was deleted, moved or replaced} Any thread may call this. */
    public boolean isLost() {
        InUse open = inUse;
        return open != null && (isDetached(open.file()) || !isNamed(open.file())) && !isSwitching && open.equals(inUse);
    }

    /** {@return whether a file is the open database, but a new connection would not reach it} Any thread. */
    public boolean isDetached(Path file) {
        InUse open = inUse;
        return open != null
                && open.file().equals(file)
                && (open.keys().isEmpty() || !open.keys().equals(keys(file)));
    }

    private boolean isNamed(Path file) {
        Path current = directory.resolve(CURRENT);
        try {
            return new String(Files.readAllBytes(current), StandardCharsets.UTF_8)
                    .strip()
                    .equals(String.valueOf(file.getFileName()));
        } catch (IOException e) {
            return Files.exists(current); // A lack of file descriptors is no loss.
        }
    }

    /** {@return the identities of a database's file and write-ahead log; empty if one of them is missing} */
    private static List<Object> keys(Path database) {
        try {
            Object ofFile = DirectoryLock.fileKey(database);
            Object ofLog = DirectoryLock.fileKey(WalFile.of(database));
            return ofFile == null || ofLog == null ? List.of() : List.of(ofFile, ofLog);
        } catch (IOException e) {
            return List.of();
        }
    }

    /**
     * Leaves an empty write-ahead log beside a closed database, whose log SQLite has deleted. A copy of the directory
     * then overwrites the log of an earlier copy, which SQLite would apply to the newer file.
     */
    public void leaveEmptyLog(Path file) {
        try {
            create(WalFile.of(file));
        } catch (FileAlreadyExistsException e) {
            // Another connection keeps the current log.
        } catch (IOException e) {
            LOG.warn("cannot create {}. Copy {} only to an empty directory", WalFile.of(file), directory, e);
        }
    }

    /** An existing directory and its files may have been created with the default permissions. */
    private void restrictAccess() {
        try {
            OwnerOnly.restrict(directory);
            for (Path file : Directories.list(directory)) {
                OwnerOnly.restrict(file);
            }
        } catch (IOException e) {
            LOG.warn("other users may be able to read the database in {}: {}", directory, e.toString());
        }
    }

    /**
     * {@return advice to the operator about an error} It suggests deletion only for a corrupt database, because an
     * intact database might be the last copy.
     */
    public String advice(SQLException e) {
        if (Connections.isCorruption(e)) {
            return remedy();
        } else if (Connections.isOutOfMemory(e)) {
            return "Raise the memory limit of the container or the machine. Then start the member again";
        } else if (Connections.isNotOpened(e)) {
            return "The process may have reached its limit on open files (ulimit -n). Check the disk's free space and"
                    + " permissions if it has not. Then start the member again";
        }
        return Connections.isStatementError(e)
                ? "Check that this member has the same sqlite-jdbc as the others, and that no other program has"
                        + " written to the database. Then start it again"
                : "Check the disk's free space and permissions, and the machine's memory. Then start the member again";
    }

    /** {@return the advice for an unusable database} */
    public String remedy() {
        return "Move the directory " + directory
                + " away and restart: the database is rebuilt from the log and the other members. Keep those running,"
                + " and delete nothing until this member is ready. If this is the only member, restore a backup";
    }

    /** {@return an empty file for the next database} The next start removes it, unless {@link #finish} follows. */
    public Path next() throws IOException {
        number = numbers().reduce(number, Math::max) + 1;
        return create(directory.resolve(PREFIX + number + UNFINISHED));
    }

    /** Syncs a file from {@link #next}, which must be complete and closed, and returns its final name. */
    public Path finish(Path unfinished) throws IOException {
        sync(unfinished);
        return FileChanges.move(
                unfinished,
                directory.resolve(String.valueOf(unfinished.getFileName()).replace(UNFINISHED, "")));
    }

    /** {@return an empty file for a copy of the database} The next start removes it. Any thread may call this. */
    public Path temporary() throws IOException {
        return create(directory.resolve(COPY_PREFIX + copies.incrementAndGet()));
    }

    /**
     * Creates an empty file that only its owner can access. SQLite would create a database with the default
     * permissions, and gives the permissions of a database to its write-ahead log and shared-memory file.
     */
    private static Path create(Path file) throws IOException {
        return OwnerOnly.createFile(file);
    }

    /** Removes a file that is incomplete or superseded, with SQLite's files beside it. Any thread may call this. */
    public void discard(Path file) {
        for (String suffix : List.of("", "-wal", "-shm", "-journal")) {
            delete(Path.of(file + suffix));
        }
    }

    private static void delete(Path file) {
        try {
            FileChanges.deleteOnce(file);
        } catch (IOException e) {
            LOG.debug("cannot delete {}; it will be deleted at the next start", file, e);
        }
    }

    /** Durably makes a {@linkplain #finish finished} file the current database. */
    public void become(Path file) throws IOException {
        prepare(file);
        commit();
    }

    /** Does the part of {@link #become} whose failure leaves the current database in place. */
    public void prepare(Path file) throws IOException {
        sync(directory);
        crashPoints.reached("the new file is forced");
        Path next = directory.resolve(NEXT);
        FileChanges.deleteIfExists(next);
        OwnerOnly.writeString(next, file.getFileName() + "\n");
        sync(next);
        crashPoints.reached("the new name is forced");
    }

    /** Makes the prepared file the current database. After a failure, either file may be current at the next start. */
    public void commit() throws IOException {
        isSwitching = true;
        FileChanges.move(directory.resolve(NEXT), directory.resolve(CURRENT), StandardCopyOption.ATOMIC_MOVE);
        crashPoints.reached("the new file counts");
        sync(directory);
    }

    /** Removes the superseded files. Called once no new connection will open them. */
    public void removeOld() throws IOException {
        removeAllBut(PREFIX + number);
    }

    /**
     * Syncs a file or a directory. A failure to open it is not a {@link SyncFailedException}. On macOS, the JDK uses
     * {@code F_FULLFSYNC}. The call releases this process's locks on the file, so two connections must not share it.
     */
    public static void sync(Path path) throws IOException {
        try {
            Directories.sync(path);
        } catch (FileSystemException e) {
            throw e; // Only opening throws this type. No write was lost, so the caller may try again.
        } catch (IOException e) {
            SyncFailedException failure = new SyncFailedException("fsync of " + path + " failed (" + e + ")");
            failure.initCause(e);
            throw failure;
        }
    }

    /**
     * Removes all other database files. If a file cannot be deleted because a reader has it open, it is removed at the
     * next start.
     */
    private void removeAllBut(String name) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, PREFIX + "*")) {
            for (Path file : files) {
                String other = String.valueOf(file.getFileName());
                if (!(other.equals(name) || other.startsWith(name + "-"))) {
                    try {
                        FileChanges.deleteOnce(file);
                    } catch (IOException e) {
                        LOG.debug("{} is still in use", file, e);
                    }
                }
            }
        }
    }
}
