package dev.multipaxos.testkit;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** The snapshots of a {@link MemoryStorage}. Thread-safe. */
final class MemorySnapshots implements SnapshotStore {

    private enum Kind {
        COUNTS,
        UNVERIFIED,
        DISMISSED,
        FAILED;

        boolean isDismissed() {
            return this == DISMISSED || this == FAILED;
        }
    }

    private static final class Stored {
        final Id id;
        final Bytes content;
        Kind kind;
        int readers;
        boolean damaged;
        boolean corruptionDetected; // a reader has detected the corruption

        @Nullable
        StorageException unread; // set after a read has failed

        @Nullable
        String readFailure; // if set, reads of this snapshot fail

        Stored(Id id, Bytes content, Kind kind) {
            this.id = id;
            this.content = content;
            this.kind = kind;
        }

        boolean isUsable() {
            return !corruptionDetected && unread == null;
        }
    }

    private final List<Stored> all = new ArrayList<>(); // in the order in which they were committed
    private long openCount; // how often the store was opened; reopening invalidates all readers and writers
    private boolean open;
    private @Nullable String failure; // if set, every write fails
    private @Nullable String nextFailure; // if set, the next snapshot write fails
    private @Nullable String readFailure; // if set, every snapshot read fails

    // ---- storage lifecycle and fault injection ----

    synchronized void open() {
        open = true;
        openCount++;
        all.forEach(stored -> stored.unread = null); // Read failures must be detected again.
    }

    synchronized void close() {
        open = false;
        all.forEach(stored -> stored.readers = 0);
        retireOld();
    }

    synchronized void fail(String reason) {
        failure = reason;
    }

    /** Makes the next write or commit fail. Later writes and commits succeed. */
    synchronized void failNext(String reason) {
        nextFailure = reason;
    }

    /** Makes every read fail, until this method is called with null. */
    synchronized void failReads(@Nullable String reason) {
        readFailure = reason;
    }

    /**
     * Makes every read of a group's newest snapshot fail, until this method is called with null. Returns false if there
     * is no snapshot.
     */
    synchronized boolean failReads(int group, @Nullable String reason) {
        Stored newest = newest(stored -> stored.id.group() == group);
        if (newest != null) {
            newest.readFailure = reason;
        }
        return newest != null;
    }

    private @Nullable String readFailure(Stored stored) {
        return stored.readFailure != null ? stored.readFailure : readFailure;
    }

    /** Corrupts the newest snapshot of a group. Returns false if there is none. */
    synchronized boolean damage(int group) {
        Stored newest = newest(stored -> stored.id.group() == group && !stored.kind.isDismissed() && stored.isUsable());
        if (newest != null) {
            newest.damaged = true;
        }
        return newest != null;
    }

    synchronized void copyTo(MemorySnapshots other) {
        for (Stored stored : all) {
            Stored copy = new Stored(stored.id, stored.content, stored.kind);
            copy.damaged = stored.damaged; // The copy must detect the corruption again.
            copy.readFailure = stored.readFailure;
            other.all.add(copy);
        }
        other.retireOld();
    }

    // ---- operations used by the node ----

    @Override
    public Writer create(int group, long slot) throws StorageException {
        return create(group, slot, Kind.COUNTS);
    }

    @Override
    public Writer createOnTrial(int group, long slot) throws StorageException {
        return create(group, slot, Kind.UNVERIFIED);
    }

    private synchronized Writer create(int group, long slot, Kind kind) throws StorageException {
        if (group <= 0 || slot < 1) {
            throw new IllegalArgumentException("group " + group + " and slot " + slot + " must be positive");
        }
        checkWritable(openCount);
        return new MemoryWriter(group, slot, kind, openCount);
    }

    @Override
    public synchronized @Nullable Id onTrial(int group) throws StorageException {
        checkOpen(openCount);
        Stored tried = newest(stored -> stored.id.group() == group && stored.kind == Kind.UNVERIFIED);
        return tried == null || !tried.isUsable() || !isAfterAllVerified(tried) ? null : tried.id;
    }

    private boolean isAfterAllVerified(Stored stored) {
        int group = stored.id.group();
        Stored counting = newest(other -> other.id.group() == group && other.kind == Kind.COUNTS);
        return counting == null || counting.id.slot() < stored.id.slot();
    }

    @Override
    public synchronized void settle(Id id) throws StorageException {
        checkWritable(openCount);
        Stored settled = newest(stored -> stored.id.equals(id) && !stored.kind.isDismissed());
        if (settled == null) {
            throw new StorageException(Code.MISSING_FILE, id + " no longer exists: use another snapshot", null);
        }
        settled.kind = Kind.COUNTS;
        retireOld();
    }

    @Override
    public synchronized boolean dismiss(Id id, boolean failed) throws StorageException {
        checkWritable(openCount);
        Stored tried = newest(stored -> stored.id.equals(id) && stored.kind == Kind.UNVERIFIED);
        if (tried != null) {
            tried.kind = failed ? Kind.FAILED : Kind.DISMISSED;
        }
        return tried != null;
    }

    @Override
    public synchronized boolean hasDismissed(int group) {
        return all.stream()
                        .anyMatch(stored -> stored.id.group() == group
                                && stored.kind == Kind.DISMISSED
                                && isAfterAllVerified(stored))
                || hasFailed(group);
    }

    @Override
    public synchronized boolean hasFailed(int group) {
        return all.stream()
                .anyMatch(stored ->
                        stored.id.group() == group && stored.kind == Kind.FAILED && isAfterAllVerified(stored));
    }

    @Override
    public synchronized @Nullable Id latest(int group) throws StorageException {
        checkOpen(openCount);
        Stored newest = newest(group);
        StorageException unread = newest == null ? unread(group) : null;
        if (unread != null) {
            throw unread;
        }
        if (newest == null
                && all.stream().anyMatch(stored -> stored.id.group() == group && stored.kind == Kind.COUNTS)) {
            throw damaged("every snapshot of group " + group);
        }
        return newest == null ? null : newest.id;
    }

    @Override
    public synchronized @Nullable Id readAgain(int group) throws StorageException {
        checkOpen(openCount);
        Stored again = newest(stored -> stored.id.group() == group
                && stored.kind == Kind.COUNTS
                && stored.unread != null
                && readFailure(stored) == null);
        if (again != null) {
            again.unread = null;
            return again.id;
        }
        StorageException unread = unread(group);
        if (unread != null) {
            throw unread;
        }
        return null;
    }

    @Override
    public synchronized void remove(int group) throws StorageException {
        checkOpen(openCount);
        all.removeIf(stored -> stored.id.group() == group);
    }

    @Override
    public synchronized void discardBefore(int group, long slot) throws StorageException {
        checkOpen(openCount);
        all.removeIf(stored -> stored.id.group() == group && stored.id.slot() < slot);
    }

    private @Nullable StorageException unread(int group) {
        return all.stream()
                .filter(stored -> stored.id.group() == group && stored.kind == Kind.COUNTS)
                .map(stored -> stored.unread)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    @Override
    public synchronized @Nullable Reader open(Id id) throws StorageException {
        checkOpen(openCount);
        for (Stored stored : all) {
            if (stored.id.equals(id) && !stored.kind.isDismissed() && stored.isUsable()) {
                stored.readers++;
                return new MemoryReader(stored, openCount);
            }
        }
        return null;
    }

    private @Nullable Stored newest(int group) {
        return newest(stored -> stored.id.group() == group && stored.kind == Kind.COUNTS && stored.isUsable());
    }

    private @Nullable Stored newest(Predicate<Stored> which) {
        return all.stream()
                .filter(which)
                .reduce((one, later) -> later.id.slot() >= one.id.slot() ? later : one)
                .orElse(null);
    }

    /**
     * Removes superseded snapshots. An unverified snapshot never supersedes a verified one. A corrupt or unreadable
     * snapshot supersedes none, even if no read has detected the fault yet.
     */
    private void retireOld() {
        for (Stored stored : List.copyOf(all)) {
            int group = stored.id.group();
            Stored newest = newest(other -> other.id.group() == group
                    && (other.kind == Kind.COUNTS || other.kind == stored.kind)
                    && other.isUsable()
                    && !other.damaged
                    && other.readFailure == null);
            boolean replaced = newest != null && stored != newest && stored.id.slot() <= newest.id.slot();
            if (replaced && stored.readers == 0) {
                all.remove(stored);
            }
        }
    }

    private static StorageException damaged(String what) {
        return new StorageException(
                Code.DAMAGED, what + " is damaged (injected by the test): use another snapshot", null);
    }

    private void checkOpen(long since) throws StorageException {
        if (!open || since != openCount) {
            throw new StorageException(Code.IO_FAILED, "the storage is closed: open it again", null);
        }
    }

    private void checkWritable(long since) throws StorageException {
        checkOpen(since);
        if (failure != null) {
            throw new StorageException(Code.IO_FAILED, failure, null);
        }
    }

    private void checkNext(long since) throws StorageException {
        checkWritable(since);
        String reason = nextFailure;
        nextFailure = null;
        if (reason != null) {
            throw new StorageException(Code.IO_FAILED, reason, null);
        }
    }

    private final class MemoryWriter implements Writer {
        private final int group;
        private final long slot;
        private final Kind kind;
        private final long since;
        private final ByteArrayOutputStream content = new ByteArrayOutputStream();
        private final CRC32C checksum = new CRC32C();
        private boolean finished; // committed, failed or closed

        MemoryWriter(int group, long slot, Kind kind, long since) {
            this.group = group;
            this.slot = slot;
            this.kind = kind;
            this.since = since;
        }

        @Override
        public void write(byte[] source, int offset, int length) throws StorageException {
            Objects.checkFromIndexSize(offset, length, source.length);
            step();
            content.write(source, offset, length);
            checksum.update(source, offset, length);
            finished = false;
        }

        @Override
        public long position() {
            return content.size();
        }

        @Override
        public Id commit() throws StorageException {
            step();
            Id id = new Id(group, slot, content.size(), (int) checksum.getValue());
            synchronized (MemorySnapshots.this) {
                all.add(new Stored(id, Bytes.wrap(content.toByteArray()), kind));
                retireOld();
            }
            return id;
        }

        /**
         * Sets the flag that marks the writer as finished. Called before an operation, so that the writer stays
         * finished if the operation fails. The caller clears the flag if the operation succeeds.
         */
        private void step() throws StorageException {
            if (finished) {
                throw new IllegalStateException("the snapshot was committed, has failed or was closed");
            }
            finished = true;
            synchronized (MemorySnapshots.this) {
                checkNext(since);
            }
        }

        @Override
        public void close() {
            finished = true;
        }
    }

    private final class MemoryReader implements Reader {
        private final Stored stored;
        private final long since;
        private boolean closed;

        MemoryReader(Stored stored, long since) {
            this.stored = stored;
            this.since = since;
        }

        @Override
        public Id id() {
            return stored.id;
        }

        @Override
        public Bytes read(long offset, int maxBytes) throws StorageException {
            if (offset < 0 || maxBytes < 1) {
                throw new IllegalArgumentException(
                        "offset " + offset + " must not be negative, and maxBytes " + maxBytes + " must be positive");
            }
            synchronized (MemorySnapshots.this) {
                if (closed) {
                    throw new IllegalStateException("the reader was closed");
                }
                checkOpen(since);
                String failure = readFailure(stored);
                if (failure != null) {
                    stored.unread =
                            new StorageException(Code.IO_FAILED, stored.id + " cannot be read: " + failure, null);
                    throw stored.unread;
                }
                if (stored.damaged) {
                    stored.corruptionDetected = true;
                    throw damaged(stored.id.toString());
                }
            }
            Bytes content = stored.content;
            int from = (int) Math.min(offset, content.length());
            return content.slice(from, Math.min(maxBytes, content.length() - from));
        }

        @Override
        public void close() {
            synchronized (MemorySnapshots.this) {
                if (!closed && since == openCount && open) {
                    stored.readers--;
                    retireOld();
                }
                closed = true;
            }
        }
    }
}
