package dev.multipaxos.runtime.host.journal;

import dev.multipaxos.Retention;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.replication.snapshot.BackupLeases;
import dev.multipaxos.runtime.replication.snapshot.HostedSnapshots;
import dev.multipaxos.runtime.replication.snapshot.Throttle;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.stored.RecordCodec;
import dev.multipaxos.wire.stored.StateRecord;
import java.io.ByteArrayOutputStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots of one group of a host. A small snapshot is stored as a journal record. It is also kept in memory, so
 * that it can be appended again when the journal is compacted. As soon as a snapshot is too large for a record, the
 * group switches to storing its snapshots as files. Each group has a numbered part of the shared journal, and that
 * number also identifies the group's files. Thread-safe.
 */
public final class GroupSnapshots implements HostedSnapshots {

    private final SharedJournal journal;
    private final GroupStorage part;
    private volatile @Nullable StateRecord small; // This and the following fields are changed under this object's lock.
    private long smallBudgetBytes;
    private volatile long fileBytes; // The size of the newest snapshot file, or 0 if there is none.
    private volatile boolean keepsFallbacks; // Every snapshot is then a file, whose name says if it is verified.
    private boolean isGone;
    private boolean hasDiscarded; // owned by the transfer thread

    GroupSnapshots(SharedJournal journal, GroupStorage part) {
        this.journal = journal;
        this.part = part;
    }

    private SnapshotStore files() {
        return journal.storage().snapshots();
    }

    /** {@return the size of the newest snapshot if that is a file, else 0} */
    public long fileBytes() {
        return fileBytes;
    }

    /** {@return how long the group's log must be for a snapshot to cost less than copying it in every compaction} */
    long worthwhileLogBytes() {
        return keepsFallbacks ? GroupStorage.READ_BYTES : Math.min(GroupStorage.READ_BYTES, fileBytes / 64);
    }

    /** Keeps a small snapshot that was read at startup, even if it exceeds the memory budget. */
    synchronized void found(StateRecord state) {
        if (!keep(state)) {
            small = state;
        }
    }

    /** {@return whether this snapshot or a later one is now kept; false if the host's memory budget is exhausted} */
    private synchronized boolean keep(StateRecord state) {
        StateRecord before = small;
        if (isGone || (before != null && before.slot() > state.slot())) {
            return true;
        } else if (!journal.smallSnapshots().enter(0, state.content().length() - smallBudgetBytes)) {
            return false;
        }
        smallBudgetBytes = state.content().length();
        small = state;
        return true;
    }

    /** {@return the size of the small snapshot; 0 if there is none} */
    long smallBytes() {
        StateRecord state = small;
        return state == null ? 0 : state.content().length();
    }

    /** Appends the small snapshot, if there is one, and returns its approximate size. Runs on the storage thread. */
    long restate() throws StorageException {
        StateRecord state = small;
        return state == null ? 0 : part.write(RecordCodec.STATE, 0, state.encode(), Bytes.EMPTY);
    }

    /** Records a snapshot file, and returns whether the group is still on this host. */
    private synchronized boolean filed(Id id) {
        fileBytes = id.bytes();
        forgetSmall(id.slot());
        return !isGone;
    }

    private synchronized boolean isGone() {
        return isGone;
    }

    private void forgetSmall(long upTo) {
        StateRecord state = small;
        if (state != null && state.slot() <= upTo) {
            journal.smallSnapshots().leave(0, smallBudgetBytes);
            smallBudgetBytes = 0;
            small = null;
        }
    }

    /** Deletes the snapshots. Called after the storage has durably recorded that the group has left this host. */
    void delete() throws StorageException {
        synchronized (this) {
            isGone = true;
            forgetSmall(Long.MAX_VALUE);
        }
        files().remove(part.number());
    }

    @Override
    public void discardBefore(int group, long slot) throws StorageException {
        synchronized (this) {
            forgetSmall(slot - 1);
        }
        // Check the disk at least once. A group with its own store does not look for snapshot files when it starts, so
        // fileBytes may be 0 although files exist.
        if (fileBytes > 0 || !hasDiscarded) {
            hasDiscarded = true;
            files().discardBefore(part.number(), slot);
        }
    }

    @Override
    public void whenDurable(Runnable then) {
        journal.whenDurable(then);
    }

    @Override
    public Throttle throttle() {
        return journal.throttle();
    }

    @Override
    public BackupLeases leases() {
        return journal.leases();
    }

    @Override
    public Retention retention() {
        return journal.retention();
    }

    @Override
    public void keepFallbacks() {
        keepsFallbacks = true;
    }

    @Override
    public Writer create(int group, long slot) {
        return new Spilling(group, slot, true);
    }

    /**
     * Without fallbacks, this is used only for a snapshot received from another member. Such a snapshot is about to be
     * restored anyway, so it gets no test restore first.
     */
    @Override
    public Writer createOnTrial(int group, long slot) {
        return new Spilling(group, slot, false);
    }

    @Override
    public @Nullable Id onTrial(int group) throws StorageException {
        Id file = keepsFallbacks ? files().onTrial(part.number()) : null;
        return file == null ? null : in(group, file);
    }

    @Override
    public void settle(Id id) throws StorageException {
        StateRecord state = small;
        if (keepsFallbacks && (state == null || !idOf(id.group(), state).equals(id))) {
            files().settle(in(part.number(), id));
            filed(id);
        }
    }

    @Override
    public boolean dismiss(Id id, boolean failed) throws StorageException {
        return keepsFallbacks && files().dismiss(in(part.number(), id), failed);
    }

    @Override
    public boolean hasDismissed(int group) {
        return keepsFallbacks && files().hasDismissed(part.number());
    }

    @Override
    public boolean hasFailed(int group) {
        return keepsFallbacks && files().hasFailed(part.number());
    }

    @Override
    public @Nullable Id latest(int group) throws StorageException {
        Id file = null;
        try {
            file = files().latest(part.number());
        } catch (StorageException e) {
            // Store the next snapshot as a file too, because only another file can replace a corrupt file.
            fileBytes = Math.max(1, fileBytes);
            if (small == null) {
                throw e;
            }
        }
        if (file != null) {
            filed(file);
        }
        StateRecord state = small;
        if (state == null && file == null && part.needsSnapshot()) {
            throw new StorageException(
                    StorageException.Code.DAMAGED,
                    part + " has no snapshot of the slots that were trimmed from its log",
                    null);
        }
        return state != null ? idOf(group, state) : file == null ? null : in(group, file);
    }

    @Override
    public @Nullable Id readAgain(int group) throws StorageException {
        Id file = files().readAgain(part.number());
        return file == null ? null : in(group, file);
    }

    @Override
    public @Nullable Reader open(Id id) throws StorageException {
        StateRecord state = small;
        if (state != null && idOf(id.group(), state).equals(id)) {
            return new SmallReader(id, state.content());
        }
        Reader file = files().open(in(part.number(), id));
        return file == null ? null : new FileReader(id, file);
    }

    private static Id in(int group, Id id) {
        return new Id(group, id.slot(), id.bytes(), id.checksum());
    }

    private static Id idOf(int group, StateRecord state) {
        Bytes content = state.content();
        CRC32C checksum = new CRC32C();
        checksum.update(content.array(), content.offset(), content.length());
        return new Id(group, state.slot(), content.length(), (int) checksum.getValue());
    }

    private record SmallReader(Id id, Bytes content) implements Reader {
        @Override
        public Bytes read(long offset, int maxBytes) {
            int from = (int) Math.min(offset, content.length());
            return content.slice(from, Math.min(maxBytes, content.length() - from));
        }

        @Override
        public void close() {}
    }

    private record FileReader(Id id, Reader file) implements Reader {
        @Override
        public Bytes read(long offset, int maxBytes) throws StorageException {
            return file.read(offset, maxBytes);
        }

        @Override
        public void close() {
            file.close();
        }
    }

    /** Buffers a snapshot in memory, and switches to a file if necessary. */
    private final class Spilling implements Writer {
        private final int group;
        private final long slot;
        private final boolean isOwn;
        private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
        private @Nullable Writer file;

        Spilling(int group, long slot, boolean isOwn) {
            this.group = group;
            this.slot = slot;
            this.isOwn = isOwn;
        }

        @Override
        public void write(byte[] source, int offset, int length) throws StorageException {
            if (file == null && length <= SMALL_BYTES_MAX - buffer.size()) {
                buffer.write(source, offset, length);
            } else {
                file().write(source, offset, length);
            }
        }

        private Writer file() throws StorageException {
            if (file == null) {
                file = keepsFallbacks && isOwn
                        ? files().create(part.number(), slot)
                        : files().createOnTrial(part.number(), slot);
                file.write(buffer.toByteArray(), 0, buffer.size());
            }
            return file;
        }

        @Override
        public long position() {
            return file == null ? buffer.size() : file.position();
        }

        @Override
        public Id commit() throws StorageException {
            if (keepsFallbacks) {
                Id id = file().commit();
                if (isOwn ? !filed(id) : isGone()) {
                    delete();
                }
                return in(group, id);
            } else if (file == null && fileBytes == 0 && journal.hasSpaceFor(buffer.size())) {
                StateRecord state = new StateRecord(slot, Bytes.wrap(buffer.toByteArray()));
                Id id = idOf(group, state);
                verify(new SmallReader(id, state.content()));
                if (keep(state)) {
                    journal.appendLater(buffer.size(), GroupSnapshots.this::restate);
                    return id;
                }
            }
            Id id = file().commit();
            try (Reader reader = files().open(id)) {
                verify(reader);
                // Promote the new snapshot to a verified snapshot before the reader is closed. Closing the reader
                // deletes an unverified snapshot that is no newer than the current snapshot.
                files().settle(id);
            }
            if (!filed(id)) {
                delete();
            }
            return in(group, id);
        }

        private void verify(@Nullable Reader snapshot) throws StorageException {
            GroupStorage.Owner owner = part.owner();
            if (isOwn && owner != null && snapshot != null) {
                owner.verify(snapshot);
            }
        }

        @Override
        public void close() {
            if (file != null) {
                file.close();
            }
        }
    }
}
