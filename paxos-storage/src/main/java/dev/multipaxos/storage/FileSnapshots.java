package dev.multipaxos.storage;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.storage.SnapshotName.Kind;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The snapshots in the directory of a {@link FileStorage}, each a file of its own, written under a name that is not that of a
 * snapshot until all of it is durable. An older one goes only when the name of the newer one is durable, too, and all of that was
 * written in this life or has been read: until then it is what is left if the newer one turns out to be damaged.
 *
 * <p>What is known to be damaged is never the latest, and goes with the next that is committed. What could not be read is not the
 * latest either until it can be read again. What came from another cluster or a later version is not ours to remove.
 *
 * <p>Whether one is on trial, counts or was dismissed stands in its name, so that to say otherwise is a rename, which a full disk allows.
 *
 * <p>Thread-safe. Every method may wait for the disk; writing and reading of content wait for nobody.
 */
final class FileSnapshots implements SnapshotStore {
    private static final Logger LOG = LoggerFactory.getLogger(FileSnapshots.class);

    /** In place of the number of a chunk: the header or the trailer, or that the file could not be opened. */
    static final long AROUND = -1;

    /** A file in the directory; guarded by the store. */
    static final class Stored {
        volatile SnapshotName name; // only its kind changes
        private @Nullable Id id; // once its header and its trailer were read
        private @Nullable StorageException problem; // it is of no use
        private @Nullable StorageException unread; // it could not be read when that was last tried
        private long unreadChunk; // the number of the chunk that could not be; negative if it was what is around them
        private boolean proven; // it was written in this life, or all of it was read
        private int readers;
        private boolean unwanted; // its group has left, or a copy has replaced it

        Stored(SnapshotName name) {
            this.name = name;
        }
    }

    private final Disk disk;
    private final long cluster;
    private final Keyring keys;
    private final LongSupplier random;
    private final Remover remover;
    private final List<Stored> all = new ArrayList<>(); // of equal slots the later one is the newer one
    private final Set<SnapshotWriter> writers = new LinkedHashSet<>();
    private final Set<SnapshotReader> readers = new LinkedHashSet<>();
    private boolean closed;

    /**
     * Finds what is in a locked directory, and removes what was not finished.
     *
     * @param disk the directory
     * @param cluster stands for the cluster
     * @param keys encrypt new ones, if that is wanted
     * @param random draws the ids of files
     * @param remover takes those that were replaced
     * @throws IOException if the directory cannot be listed; nothing else that is wrong with a snapshot matters yet
     */
    FileSnapshots(Disk disk, long cluster, Keyring keys, LongSupplier random, Remover remover) throws IOException {
        this.disk = disk;
        this.cluster = cluster;
        this.keys = keys;
        this.random = random;
        this.remover = remover;
        for (String file : disk.list()) {
            SnapshotName name = SnapshotName.parse(file);
            if (name != null) {
                all.add(new Stored(name));
            } else if (SnapshotName.isUnfinished(file)) {
                delete(file);
            }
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
        keys.files().add(name, how);
        return new SnapshotLayout(cluster, name, keys, how);
    }

    // ---- writing ----

    @Override
    public Writer create(int group, long slot) throws StorageException {
        return create(group, slot, Kind.COUNTS);
    }

    @Override
    public Writer createOnTrial(int group, long slot) throws StorageException {
        return create(group, slot, Kind.ON_TRIAL);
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
                makeRoom(group, slot);
            }
            SnapshotName name = new SnapshotName(group, slot, StorageDirectory.nonZero(random), kind);
            try {
                writer = new SnapshotWriter(this, name, original, disk.create(name.unfinishedFile()));
            } catch (IOException e) {
                throw Failures.failedSnapshot(disk.describe(name.unfinishedFile()), e);
            }
            writers.add(writer);
        }
        writer.begin();
        return writer;
    }

    /** Gives a file that is durable its name; it is a snapshot from then on. */
    synchronized void publish(SnapshotWriter writer, Id id) throws IOException {
        checkOpen();
        SnapshotName name = writer.name();
        Stored original = writer.original();
        if (original != null && (original.unwanted || original.name.kind() != name.kind() || !id.equals(original.id))) {
            discard(writer); // the original has changed while it was copied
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
        stored.proven = true;
        all.add(stored);
        if (original != null) {
            original.unwanted = true;
        }
        if (name.kind() == Kind.ON_TRIAL) {
            removeTrials(name.group(), name.slot(), stored);
        } else {
            removeOld(name.group());
        }
    }

    /** Removes what a writer has written. */
    synchronized void discard(SnapshotWriter writer) {
        if (writers.remove(writer)) {
            writer.closeFile();
            if (delete(writer.name().unfinishedFile())) {
                keys.files().remove(writer.name().unfinishedFile());
            }
        }
    }

    /** Replaces each usable snapshot that is not under the current key with a copy that is. */
    void reencrypt() throws StorageException {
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
        Kind kind = stored.name.kind();
        boolean isInUse = all.contains(stored) && !stored.unwanted && (kind == Kind.COUNTS || kind == Kind.ON_TRIAL);
        Id id = isInUse ? identify(stored) : null;
        return id == null ? null : open(stored, id);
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

    // ---- trials ----

    @Override
    public synchronized @Nullable Id onTrial(int group) throws StorageException {
        checkOpen();
        for (Stored stored : newestFirst(group, Kind.ON_TRIAL)) {
            Id id = isBeyondAllThatCount(stored) ? identify(stored) : null;
            if (id != null) {
                return id;
            }
        }
        return null;
    }

    private boolean isBeyondAllThatCount(Stored stored) {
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
                    disk.describe("") + " does not hold the snapshot of slot " + id.slot()
                            + " any more, or cannot read it now. The journal goes on: take another.",
                    null);
        }
        rename(stored, Kind.COUNTS);
        removeOld(id.group());
    }

    @Override
    public synchronized boolean dismiss(Id id, boolean failed) throws StorageException {
        checkOpen();
        Stored stored = find(id);
        if (stored == null || stored.name.kind() != Kind.ON_TRIAL) {
            return false;
        }
        rename(stored, failed ? Kind.FAILED : Kind.DISMISSED);
        return true;
    }

    /** Says durably what a snapshot is good for. Again if it was said before: that may have failed half-way. */
    private void rename(Stored stored, Kind kind) throws StorageException {
        SnapshotName next = stored.name.as(kind);
        try {
            if (!next.equals(stored.name)) {
                disk.rename(stored.name.file(), next.file());
                stored.name = next;
            }
            disk.syncDirectory();
        } catch (IOException e) {
            throw Failures.failedSnapshot(disk.describe(next.file()), e);
        }
    }

    @Override
    public synchronized boolean hasDismissed(int group) {
        return dismissed(group).stream().anyMatch(this::isBeyondAllThatCount);
    }

    @Override
    public synchronized boolean hasFailed(int group) {
        return newestFirst(group, Kind.FAILED).stream().anyMatch(this::isBeyondAllThatCount);
    }

    private List<Stored> dismissed(int group) {
        List<Stored> found = new ArrayList<>(newestFirst(group, Kind.DISMISSED));
        found.addAll(newestFirst(group, Kind.FAILED));
        return found;
    }

    /**
     * Before the next one is written, so that there are never more than two whole ones: the one that counts, with the journal behind it, does
     * without the one on trial. What was dismissed leaves its name; by now a start has done without it.
     */
    private void makeRoom(int group, long slot) {
        if (newestFirst(group, Kind.COUNTS).stream().anyMatch(stored -> stored.proven && identify(stored) != null)) {
            removeTrials(group, slot, null);
        }
        for (Stored dismissed : dismissed(group)) {
            try (DiskFile file = disk.open(dismissed.name.file(), true)) {
                if (file.size() > 0) {
                    file.truncate(0);
                }
                keys.files().remove(dismissed.name.unfinishedFile());
            } catch (IOException e) {
                LOG.debug("{}: keeps its room", disk.describe(dismissed.name.file()), e);
            }
        }
    }

    /** A newer one stays: it came from a member, and the state machine is about to be set to it. */
    private void removeTrials(int group, long upTo, @Nullable Stored but) {
        for (Stored stored : newestFirst(group, Kind.ON_TRIAL)) {
            boolean replaced = stored != but && stored.name.slot() <= upTo;
            if (replaced && stored.readers == 0 && takeOut(stored.name)) {
                all.remove(stored);
            }
        }
    }

    // ---- finding ----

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

    /** Looks at the very chunk that could not be read, and at what is around. */
    private void readAgain(Stored stored) {
        String path = disk.describe(stored.name.file());
        try (DiskFile file = disk.open(stored.name.file(), false)) {
            SnapshotLayout layout = layout(stored.name);
            stored.id = layout.read(file, path);
            if (stored.unreadChunk >= 0) {
                SnapshotLayout.fill(file, SnapshotLayout.chunkBuffer(), layout.place(stored.unreadChunk), path);
            }
            stored.unread = null;
            stored.unreadChunk = 0;
        } catch (StorageException e) {
            failed(stored, e, stored.unreadChunk);
        } catch (NoSuchFileException e) {
            forget(stored); // somebody else has removed it
        } catch (IOException e) {
            failed(stored, Failures.failedSnapshot(path, e), stored.unreadChunk);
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

    /** {@return which it is, or null if it is of no use, or cannot be read now} */
    private @Nullable Id identify(Stored stored) {
        if (stored.id == null && stored.problem == null && stored.unread == null) {
            String path = disk.describe(stored.name.file());
            try (DiskFile file = disk.open(stored.name.file(), false)) {
                stored.id = layout(stored.name).read(file, path);
            } catch (StorageException e) {
                failed(stored, e, AROUND);
            } catch (NoSuchFileException e) {
                forget(stored); // somebody else has removed it
            } catch (IOException e) {
                failed(stored, Failures.failedSnapshot(path, e), AROUND);
            }
        }
        return stored.problem == null && stored.unread == null ? stored.id : null;
    }

    /** It could not be read, or is of no use: that a read failed does not say that what is on the disk is wrong. */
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
            spoilt(stored, why);
        }
    }

    private void spoilt(Stored stored, StorageException problem) {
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
        for (Stored stored : newestFirst(id.group(), Kind.COUNTS, Kind.ON_TRIAL)) {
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
        } catch (NoSuchFileException e) {
            forget(stored); // somebody else has removed it
            return null;
        } catch (IOException e) {
            StorageException failure = Failures.failedSnapshot(path, e);
            failed(stored, failure, AROUND);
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

    /** {@return those that count and are of use, of all groups} */
    synchronized List<Id> whole() {
        List<Id> ids = new ArrayList<>();
        for (Stored stored : all) {
            if (stored.id != null && stored.problem == null && stored.name.kind() == Kind.COUNTS) {
                ids.add(stored.id);
            }
        }
        return ids;
    }

    /** All of it was read, and was what was written. */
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
     * Removes what is older than the newest one that counts and is proven to be whole. One that is newer than that stays, though it counts as
     * damaged or cannot be read: what is in it is nowhere else here, and the next read may find it.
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

    /** It counts as unfinished from now on. {@return whether it is out of the way} */
    private boolean takeOut(SnapshotName name) {
        try {
            disk.rename(name.file(), name.unfinishedFile());
        } catch (IOException e) {
            return delete(name); // or somebody else has removed it
        }
        remover.remove(List.of(name.unfinishedFile()));
        return true;
    }

    private void forget(Stored stored) {
        all.remove(stored);
        keys.files().remove(stored.name.unfinishedFile());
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
            throw Failures.closed(disk.describe(""));
        }
    }

    /** Ends all reading and writing; what was not committed goes. Before the directory is unlocked. */
    synchronized void close() {
        closed = true;
        List.copyOf(writers).forEach(this::discard);
        List.copyOf(readers).forEach(SnapshotReader::close);
    }
}
