package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import java.io.ByteArrayOutputStream;
import org.jspecify.annotations.Nullable;

/** Forwards all calls to a snapshot store, and shows each new snapshot to the subclass. */
abstract class ForwardingSnapshots implements SnapshotStore {

    private final SnapshotStore store;

    ForwardingSnapshots(SnapshotStore store) {
        this.store = store;
    }

    /** Commits the real writer, which has received the given content. */
    abstract Id commit(Writer writer, int group, long slot, Bytes content, boolean isOnTrial) throws StorageException;

    @Override
    public Writer create(int group, long slot) throws StorageException {
        return copying(store.create(group, slot), group, slot, false);
    }

    @Override
    public Writer createOnTrial(int group, long slot) throws StorageException {
        return copying(store.createOnTrial(group, slot), group, slot, true);
    }

    private Writer copying(Writer writer, int group, long slot, boolean isOnTrial) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        return new Writer() {
            @Override
            public void write(byte[] source, int offset, int length) throws StorageException {
                writer.write(source, offset, length);
                content.write(source, offset, length);
            }

            @Override
            public long position() {
                return writer.position();
            }

            @Override
            public Id commit() throws StorageException {
                return ForwardingSnapshots.this.commit(
                        writer, group, slot, Bytes.wrap(content.toByteArray()), isOnTrial);
            }

            @Override
            public void close() {
                writer.close();
            }
        };
    }

    @Override
    public @Nullable Id latest(int group) throws StorageException {
        return store.latest(group);
    }

    @Override
    public @Nullable Id readAgain(int group) throws StorageException {
        return store.readAgain(group);
    }

    @Override
    public @Nullable Reader open(Id id) throws StorageException {
        return store.open(id);
    }

    @Override
    public @Nullable Id onTrial(int group) throws StorageException {
        return store.onTrial(group);
    }

    @Override
    public void settle(Id id) throws StorageException {
        store.settle(id);
    }

    @Override
    public boolean dismiss(Id id, boolean failed) throws StorageException {
        return store.dismiss(id, failed);
    }

    @Override
    public boolean hasDismissed(int group) {
        return store.hasDismissed(group);
    }

    @Override
    public boolean hasFailed(int group) {
        return store.hasFailed(group);
    }

    @Override
    public void remove(int group) throws StorageException {
        store.remove(group);
    }

    @Override
    public void discardBefore(int group, long slot) throws StorageException {
        store.discardBefore(group, slot);
    }
}
