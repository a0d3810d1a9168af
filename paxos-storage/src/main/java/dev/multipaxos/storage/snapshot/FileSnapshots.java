package dev.multipaxos.storage.snapshot;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.storage.crypto.Encryption;
import dev.multipaxos.storage.crypto.Keyring;
import dev.multipaxos.storage.directory.BackgroundDeleter;
import dev.multipaxos.storage.directory.KeyCheck;
import dev.multipaxos.storage.directory.StorageDirectory;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.SnapshotLayout;
import dev.multipaxos.storage.format.SnapshotName;
import dev.multipaxos.storage.format.SnapshotName.Kind;
import dev.multipaxos.storage.io.StorageErrors;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots in the directory of a {@code FileStorage}, one per file. A file has a temporary name until all of it is
 * durable. An older snapshot is deleted only when the newer snapshot meets two conditions: its final name is durable,
 * and all of its content has been written or read since the storage was opened. Until then, the older snapshot is the
 * fallback in case the newer snapshot turns out to be corrupt.
 *
 * <p>A snapshot that is known to be corrupt is never returned as the latest, and is deleted when the next snapshot is
 * committed. A missing file counts as corrupt. An unreadable snapshot is not returned as the latest until it can be
 * read again. A snapshot from another cluster or from a later library version is never deleted.
 *
 * <p>The file name records the state of a snapshot. A snapshot is unverified until a state machine has been restored
 * from it. The snapshot is then promoted, and replaces the journal up to its slot. If the verification does not
 * succeed, the snapshot is discarded. Changing the state needs only a rename, which succeeds even on a full disk.
 *
 * <p>Thread-safe. Every method may block on the disk. Writing and reading a snapshot's content do not wait for other
 * threads.
 */
public final class FileSnapshots implements SnapshotStore {
    private static final OneLineLog LOG = OneLineLog.of(FileSnapshots.class);

    /**
     * Used instead of a chunk number when the header or the trailer could not be read, or when the file could not be
     * opened.
     */
    static final long NO_CHUNK = -1;

    /** A snapshot file in the directory. Guarded by the lock of the enclosing {@code FileSnapshots}. */
    static final class Stored {
        volatile SnapshotName name; // Only the kind and the digits change.
        private @Nullable Id id; // Set once the header and the trailer have been read.
        private long fileBytes; // The size of the file when the id was set.
        private boolean isReported; // Whether the watcher knows that the snapshot is lost.
        private @Nullable StorageException problem; // Why the snapshot is unusable, if it is.
        private @Nullable StorageException unread; // The error of the last read attempt, if that failed.
        private long unreadChunk; // The number of the unreadable chunk, or NO_CHUNK.
        private boolean proven; // Whether the file was written or read completely since startup.
        private int readers;
        private boolean unwanted; // Whether the snapshot is obsolete, or a copy has replaced it.

        Stored(SnapshotName name) {
            this.name = name;
        }
    }

    private final Disk disk;
    private final long cluster;
    private final Keyring keys;
    private final LongSupplier random;
    private final BackgroundDeleter backgroundDeleter;
    private final List<Stored> all = new ArrayList<>(); // For equal slots, the later element is newer.
    private final Set<SnapshotWriter> writers = new LinkedHashSet<>();
    private final Set<SnapshotReader> readers = new LinkedHashSet<>();
    private Consumer<Id> watcher = id -> {};
    private int lastChecked; // The index in all.
    private boolean closed;

    /**
     * Lists the snapshots in a locked directory, and deletes unfinished files and second copies.
     *
     * @param disk the directory
     * @param cluster the cluster id
     * @param keys the keys that encrypt new snapshots, if encryption is enabled
     * @param random generates the ids of files
     * @param backgroundDeleter deletes replaced snapshots
     * @throws IOException if the directory cannot be listed; problems with individual snapshots are detected later
     */
    public FileSnapshots(
            Disk disk, long cluster, Keyring keys, LongSupplier random, BackgroundDeleter backgroundDeleter)
            throws IOException {
        this.disk = disk;
        this.cluster = cluster;
        this.keys = keys;
        this.random = random;
        this.backgroundDeleter = backgroundDeleter;
        Map<String, List<SnapshotName>> copies = new LinkedHashMap<>();
        for (String file : disk.list()) {
            SnapshotName name = SnapshotName.parse(file);
            if (name != null && KeyCheck.ignores(disk, keys, name, cluster)) {
                LOG.warn(
                        "{}: is ignored, because it is not encrypted with any key of this storage. An earlier version"
                                + " overlooked it in a key rotation. Delete it once this member is healthy",
                        disk.describe(file));
            } else if (name != null) {
                copies.computeIfAbsent(name.unfinishedFile(), same -> new ArrayList<>())
                        .add(name);
            } else if (SnapshotName.isUnfinished(file)) {
                delete(file);
            }
        }
        for (List<SnapshotName> names : copies.values()) {
            SnapshotCopies.merge(disk, cluster, names).forEach(name -> all.add(new Stored(name)));
        }
    }

    String path(String file) {
        return disk.describe(file);
    }

    SnapshotLayout layout(SnapshotName name) {
        return new SnapshotLayout(cluster, name, keys, null);
    }

    /** {@return the layout of a file that is yet to be written} */
    SnapshotLayout newLayout(SnapshotName name) {
        Encryption how = keys.begin();
        keys.files().addSnapshot(name.unfinishedFile(), how);
        return new SnapshotLayout(cluster, name, keys, how);
    }

    // ---- writing ----

    @Override
    public Writer create(int group, long slot) throws StorageException {
        return create(group, slot, Kind.COUNTS);
    }

    @Override
    public Writer createOnTrial(int group, long slot) throws StorageException {
        return create(group, slot, Kind.UNVERIFIED);
    }

    private Writer create(int group, long slot, Kind kind) throws StorageException {
        if (group <= 0 || slot <= 0) {
            throw new IllegalArgumentException("group " + group + " and slot " + slot + " must be positive");
        }
        return create(group, slot, kind, null);
    }

    private Writer create(int group, long slot, Kind kind, @Nullable Stored original) throws StorageException {
        SnapshotWriter writer;
        synchronized (this) {
            checkOpen();
            if (original == null) {
                freeSpace(group, slot);
            }
            SnapshotName name = new SnapshotName(group, slot, StorageDirectory.nonZero(random), kind);
            try {
                writer = new SnapshotWriter(this, name, original, disk.create(name.unfinishedFile()));
            } catch (IOException e) {
                throw StorageErrors.failedSnapshot(disk.describe(name.unfinishedFile()), e);
            }
            writers.add(writer);
        }
        writer.begin();
        return writer;
    }

    /** Renames a durable file to its final name, which makes it a snapshot. */
    synchronized void publish(SnapshotWriter writer, Id id, long fileBytes) throws IOException {
        checkOpen();
        SnapshotName name = writer.name();
        Stored original = writer.original();
        if (original != null && (original.unwanted || original.name.kind() != name.kind() || !id.equals(original.id))) {
            // The writer made a re-encrypted copy, but the original became obsolete or changed its state meanwhile.
            discard(writer);
            return;
        }
        disk.rename(name.unfinishedFile(), name.file());
        try {
            disk.syncDirectory();
        } catch (IOException e) {
            delete(name);
            throw e;
        }
        writers.remove(writer);
        Stored stored = new Stored(name);
        stored.id = id;
        stored.fileBytes = fileBytes;
        stored.proven = true;
        all.add(stored);
        if (original != null) {
            original.unwanted = true;
        }
        if (name.kind() == Kind.UNVERIFIED) {
            removeUnverified(name.group(), name.slot(), stored);
        } else {
            removeOld(name.group());
        }
    }

    /** Deletes the unfinished file of a writer. */
    synchronized void discard(SnapshotWriter writer) {
        if (writers.remove(writer)) {
            writer.closeFile();
            if (delete(writer.name().unfinishedFile())) {
                keys.files().remove(writer.name().unfinishedFile());
            }
        }
    }

    /**
     * Copies every usable snapshot that was not written with the current encryption key. The copy is written with the
     * current key and replaces the original.
     */
    public void reencrypt() throws StorageException {
        for (Stored original : outdated()) {
            SnapshotName name = original.name;
            try (Reader reader = openOriginal(original)) {
                if (reader != null) {
                    copy(reader, create(name.group(), name.slot(), name.kind(), original));
                }
            }
        }
    }

    private synchronized List<Stored> outdated() {
        return all.stream()
                .filter(stored -> keys.isOutdated(stored.name.unfinishedFile()))
                .toList();
    }

    private synchronized @Nullable Reader openOriginal(Stored stored) throws StorageException {
        checkOpen();
        Id id = all.contains(stored) && isInUse(stored) ? identify(stored) : null;
        return id == null ? null : open(stored, id);
    }

    private static boolean isInUse(Stored stored) {
        return !stored.unwanted && (stored.name.kind() == Kind.COUNTS || stored.name.kind() == Kind.UNVERIFIED);
    }

    private static void copy(Reader from, Writer to) throws StorageException {
        try (to) {
            while (to.position() < from.id().bytes()) {
                Bytes part = from.read(to.position(), VERIFY_BYTES);
                to.write(part.array(), part.offset(), part.length());
            }
            to.commit();
        }
    }

    // ---- unverified snapshots ----

    @Override
    public synchronized @Nullable Id onTrial(int group) throws StorageException {
        checkOpen();
        for (Stored stored : newestFirst(group, Kind.UNVERIFIED)) {
            Id id = isNewerThanAllVerified(stored) ? identify(stored) : null;
            if (id != null) {
                return id;
            }
        }
        return null;
    }

    private boolean isNewerThanAllVerified(Stored stored) {
        List<Stored> counting = newestFirst(stored.name.group(), Kind.COUNTS);
        return counting.isEmpty() || counting.get(0).name.slot() < stored.name.slot();
    }

    @Override
    public synchronized void settle(Id id) throws StorageException {
        checkOpen();
        Stored stored = find(id);
        if (stored == null) {
            throw new StorageException(
                    Code.MISSING_FILE,
                    disk.describe("") + " no longer holds the snapshot of slot " + id.slot()
                            + ", or cannot read it now. The journal is not affected: take another snapshot.",
                    null);
        }
        rename(stored, Kind.COUNTS);
        removeOld(id.group());
    }

    @Override
    public synchronized boolean dismiss(Id id, boolean failed) throws StorageException {
        checkOpen();
        Stored stored = find(id);
        if (stored == null || stored.name.kind() != Kind.UNVERIFIED) {
            return false;
        }
        rename(stored, failed ? Kind.FAILED : Kind.DISMISSED);
        return true;
    }

    /**
     * Durably records a snapshot's kind. The directory is synced even if the name is unchanged, because an earlier
     * attempt may have failed halfway.
     */
    private void rename(Stored stored, Kind kind) throws StorageException {
        SnapshotName next = stored.name.as(kind);
        try {
            if (!next.equals(stored.name)) {
                disk.rename(stored.name.file(), next.file());
                all.removeIf(copy -> copy.name.equals(next)); // The rename has replaced that copy.
                stored.name = next;
            }
            disk.syncDirectory();
        } catch (IOException e) {
            throw StorageErrors.failedSnapshot(disk.describe(next.file()), e);
        }
    }

    @Override
    public synchronized boolean hasDismissed(int group) {
        return dismissed(group).stream().anyMatch(this::isNewerThanAllVerified);
    }

    @Override
    public synchronized boolean hasFailed(int group) {
        return newestFirst(group, Kind.FAILED).stream().anyMatch(this::isNewerThanAllVerified);
    }

    private List<Stored> dismissed(int group) {
        List<Stored> found = new ArrayList<>(newestFirst(group, Kind.DISMISSED));
        found.addAll(newestFirst(group, Kind.FAILED));
        return found;
    }

    /**
     * Frees space before the next snapshot is written, so that there are never more than two complete snapshots. An
     * unverified snapshot is deleted if an intact verified snapshot exists, because the verified snapshot and the
     * journal are enough for a restart. Discarded snapshots are truncated so that only their names remain. Their
     * content is not needed, because the node has already started successfully without them.
     */
    private void freeSpace(int group, long slot) {
        if (newestFirst(group, Kind.COUNTS).stream().anyMatch(stored -> stored.proven && identify(stored) != null)) {
            removeUnverified(group, slot, null);
        }
        for (Stored dismissed : dismissed(group)) {
            try (DiskFile file = disk.open(dismissed.name.file(), true)) {
                if (file.size() > 0) {
                    file.truncate(0);
                }
                keys.files().remove(dismissed.name.unfinishedFile());
            } catch (IOException e) {
                LOG.debug(
                        "{}: could not be truncated, and still occupies its space",
                        disk.describe(dismissed.name.file()),
                        e);
            }
        }
    }

    /**
     * Deletes the unverified snapshots up to a slot. An unverified snapshot of a later slot is kept, because it came
     * from another member and is about to be restored.
     */
    private void removeUnverified(int group, long upTo, @Nullable Stored but) {
        for (Stored stored : newestFirst(group, Kind.UNVERIFIED)) {
            boolean replaced = stored != but && stored.name.slot() <= upTo;
            if (replaced && stored.readers == 0 && takeOut(stored.name)) {
                all.remove(stored);
            }
        }
    }

    // ---- lookup ----

    @Override
    public synchronized @Nullable Id latest(int group) throws StorageException {
        checkOpen();
        StorageException problem = null;
        for (Stored stored : newestFirst(group, Kind.COUNTS)) {
            Id id = identify(stored);
            if (id != null) {
                return id;
            }
            StorageException its = stored.problem != null ? stored.problem : stored.unread;
            problem = problem == null ? its : problem;
        }
        if (problem != null) {
            throw problem;
        }
        return null;
    }

    @Override
    public synchronized @Nullable Id readAgain(int group) throws StorageException {
        checkOpen();
        StorageException unread = null;
        for (Stored stored : newestFirst(group, Kind.COUNTS)) {
            if (stored.unread != null) {
                readAgain(stored);
                if (stored.unread == null && stored.problem == null) {
                    return stored.id;
                }
                unread = unread == null ? stored.unread : unread;
            }
        }
        if (unread != null) {
            throw unread;
        }
        return null;
    }

    /** Retries reading the header, the trailer and the chunk that was unreadable. */
    private void readAgain(Stored stored) {
        String path = disk.describe(stored.name.file());
        try (DiskFile file = disk.open(stored.name.file(), false)) {
            SnapshotLayout layout = layout(stored.name);
            stored.fileBytes = file.size();
            stored.id = layout.read(file, path);
            if (stored.unreadChunk >= 0) {
                SnapshotLayout.fill(file, SnapshotLayout.chunkBuffer(), layout.place(stored.unreadChunk), path);
            }
            stored.unread = null;
            stored.unreadChunk = 0;
        } catch (StorageException e) {
            failed(stored, e, stored.unreadChunk);
        } catch (IOException e) {
            failed(stored, notOpened(path, e), stored.unreadChunk);
        }
    }

    private List<Stored> newestFirst(int group, Kind... kinds) {
        List<Stored> found = new ArrayList<>();
        for (int i = all.size() - 1; i >= 0; i--) {
            SnapshotName name = all.get(i).name;
            if (name.group() == group && List.of(kinds).contains(name.kind())) {
                found.add(all.get(i));
            }
        }
        found.sort((a, b) -> Long.compare(b.name.slot(), a.name.slot()));
        return found;
    }

    /** {@return the snapshot's id; null if the snapshot is unusable or currently unreadable} */
    private @Nullable Id identify(Stored stored) {
        if (stored.id == null && stored.problem == null && stored.unread == null) {
            String path = disk.describe(stored.name.file());
            try (DiskFile file = disk.open(stored.name.file(), false)) {
                stored.fileBytes = file.size();
                stored.id = layout(stored.name).read(file, path);
            } catch (StorageException e) {
                failed(stored, e, NO_CHUNK);
            } catch (IOException e) {
                failed(stored, notOpened(path, e), NO_CHUNK);
            }
        } else if (stored.id != null && stored.problem == null) {
            checkSize(stored);
        }
        return stored.problem == null && stored.unread == null ? stored.id : null;
    }

    /** Detects that another program has removed or shortened a file since it was written or read. */
    private void checkSize(Stored stored) {
        String name = stored.name.file();
        try (DiskFile file = disk.open(name, false)) {
            long bytes = file.size();
            if (bytes != stored.fileBytes) {
                failed(
                        stored,
                        StorageErrors.damagedSnapshot(path(name), bytes, "its size has changed", null),
                        NO_CHUNK);
            }
        } catch (NoSuchFileException e) {
            failed(stored, notOpened(path(name), e), NO_CHUNK);
        } catch (IOException e) {
            LOG.debug("{}: its size is unknown", path(name), e); // This proves no loss. A read reports the error.
        }
    }

    private static StorageException notOpened(String path, IOException cause) {
        return cause instanceof NoSuchFileException
                ? StorageErrors.damagedSnapshot(path, 0, "the file is missing", cause)
                : StorageErrors.failedSnapshot(path, cause);
    }

    /**
     * Marks a snapshot as unreadable after an I/O error, or as unusable after any other error. The two cases are kept
     * apart, because a failed read does not prove that the data on the disk is wrong.
     */
    synchronized void failed(Stored stored, StorageException why, long chunk) {
        if (closed) {
            return;
        }
        if (why.code() == Code.IO_FAILED) {
            if (stored.unread == null) {
                LOG.warn("{}", why.getMessage());
            }
            stored.unread = why;
            stored.unreadChunk = chunk;
        } else {
            stored.unread = null;
            stored.unreadChunk = 0;
            markUnusable(stored, why);
        }
    }

    private void markUnusable(Stored stored, StorageException problem) {
        if (stored.problem == null) {
            LOG.warn("{}", problem.getMessage());
            stored.problem = problem;
        }
    }

    // ---- reading ----

    @Override
    public synchronized @Nullable Reader open(Id id) throws StorageException {
        checkOpen();
        Stored stored = find(id);
        return stored == null ? null : open(stored, id);
    }

    private @Nullable Stored find(Id id) {
        for (Stored stored : newestFirst(id.group(), Kind.COUNTS, Kind.UNVERIFIED)) {
            if (stored.name.slot() == id.slot() && id.equals(identify(stored))) {
                return stored;
            }
        }
        return null;
    }

    private @Nullable Reader open(Stored stored, Id id) throws StorageException {
        String path = disk.describe(stored.name.file());
        SnapshotReader reader;
        try {
            reader = new SnapshotReader(this, stored, id, disk.open(stored.name.file(), false));
        } catch (IOException e) {
            StorageException failure = notOpened(path, e);
            if (!FileErrors.isProcessLimit(e)) {
                failed(stored, failure, NO_CHUNK);
            }
            throw failure;
        }
        stored.readers++;
        readers.add(reader);
        try {
            reader.check();
        } catch (StorageException e) {
            reader.close();
            throw e;
        }
        return reader;
    }

    /** Sets the receiver of the reports of {@link #checkFiles}. It must not block. */
    public synchronized void watch(Consumer<Id> lost) {
        watcher = lost;
    }

    /**
     * Compares the size of each snapshot's file with the expected size, without reading the file. A snapshot that was
     * usable, and is now missing or known to be corrupt, is reported to the watcher once.
     *
     * @param filesMax how many files to check, unless one of them is lost. The next call continues after them
     */
    public synchronized void checkFiles(int filesMax) {
        int count = Math.min(filesMax, all.size());
        for (int i = 0; i < count; i++) {
            lastChecked = (lastChecked + 1) % all.size();
            Stored stored = all.get(lastChecked);
            Id id = stored.id;
            boolean isUnchecked = !closed && isInUse(stored) && !stored.isReported;
            if (id != null && isUnchecked && identify(stored) == null && stored.problem != null) {
                stored.isReported = true;
                watcher.accept(id);
                count = all.size();
            }
        }
    }

    /** {@return the usable snapshots of all groups} */
    public synchronized List<Id> whole() {
        List<Id> ids = new ArrayList<>();
        for (Stored stored : all) {
            if (stored.id != null && stored.problem == null && isInUse(stored)) {
                ids.add(stored.id);
            }
        }
        return ids;
    }

    /** Records that a snapshot was read completely and is intact. */
    synchronized void proven(Stored stored) {
        stored.proven = true;
    }

    synchronized void release(SnapshotReader reader, Stored stored) {
        if (readers.remove(reader)) {
            reader.closeFile();
            stored.readers--;
            removeOld(stored.name.group());
        }
    }

    // ---- removing ----

    /**
     * Finds the newest verified snapshot that is known to be intact, and deletes all older snapshots. A newer snapshot
     * is kept even if it appears corrupt or unreadable: its state exists nowhere else on this node, and the next read
     * may succeed.
     */
    private void removeOld(int group) {
        Stored newest = null;
        for (Stored stored : newestFirst(group, Kind.COUNTS)) {
            if (newest == null && stored.proven && identify(stored) != null) {
                newest = stored;
            }
        }
        for (Stored stored : newestFirst(group, Kind.values())) {
            boolean ours = stored.problem == null || stored.problem.code() == Code.DAMAGED;
            boolean replaced = newest != null && stored != newest && stored.name.slot() <= newest.name.slot() && ours;
            if ((replaced || stored.unwanted) && stored.readers == 0 && takeOut(stored.name)) {
                all.remove(stored);
            }
        }
    }

    @Override
    public synchronized void remove(int group) throws StorageException {
        checkOpen();
        newestFirst(group, Kind.values()).forEach(stored -> stored.unwanted = true);
        removeOld(group);
    }

    @Override
    public synchronized void discardBefore(int group, long slot) throws StorageException {
        checkOpen();
        for (Stored stored : newestFirst(group, Kind.values())) {
            if (stored.name.slot() < slot) {
                identify(stored); // This detects a file of another cluster or a later version, which must stay.
                stored.unwanted |= stored.problem == null || stored.problem.code() == Code.DAMAGED;
            }
        }
        removeOld(group);
    }

    /**
     * Renames a snapshot to the temporary name that it had while it was being written, and schedules its deletion.
     *
     * @return whether the file no longer has the snapshot's name
     */
    private boolean takeOut(SnapshotName name) {
        try {
            disk.rename(name.file(), name.unfinishedFile());
        } catch (IOException e) {
            return delete(name); // This also succeeds if the file was deleted externally.
        }
        backgroundDeleter.remove(List.of(name.unfinishedFile()));
        return true;
    }

    private boolean delete(SnapshotName name) {
        boolean deleted = delete(name.file());
        if (deleted) {
            keys.files().remove(name.unfinishedFile());
        }
        return deleted;
    }

    private boolean delete(String file) {
        try {
            disk.delete(file);
            return true;
        } catch (NoSuchFileException e) {
            return true;
        } catch (IOException e) {
            LOG.warn("{}: could not be removed; the next start tries again", disk.describe(file), e);
            return false;
        }
    }

    synchronized void checkOpen() throws StorageException {
        if (closed) {
            throw StorageErrors.closed(disk.describe(""));
        }
    }

    /** Closes all readers and writers, and deletes uncommitted files. Called before the directory is unlocked. */
    public synchronized void close() {
        closed = true;
        List.copyOf(writers).forEach(this::discard);
        List.copyOf(readers).forEach(SnapshotReader::close);
    }
}
