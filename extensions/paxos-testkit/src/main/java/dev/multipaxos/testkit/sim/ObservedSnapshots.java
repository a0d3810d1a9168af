package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import java.io.ByteArrayOutputStream;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Passes every snapshot to the {@link InvariantChecker} before the snapshot becomes durable. Also checks that reading a
 * snapshot returns the bytes that were written.
 */
final class ObservedSnapshots implements SnapshotStore {

    private final SnapshotStore store;
    private final DurableFacts facts;
    private final InvariantChecker invariantChecker;
    private final BooleanSupplier starting;
    private final BooleanSupplier isAtFault;

    ObservedSnapshots(
            SnapshotStore store,
            DurableFacts facts,
            InvariantChecker invariantChecker,
            BooleanSupplier starting,
            BooleanSupplier isAtFault) {
        this.store = store;
        this.facts = facts;
        this.invariantChecker = invariantChecker;
        this.starting = starting;
        this.isAtFault = isAtFault;
    }

    @Override
    public Writer create(int group, long slot) throws StorageException {
        return create(
                store.create(group, slot), group, slot, id -> facts.snapshots().isDurable(id));
    }

    @Override
    public Writer createOnTrial(int group, long slot) throws StorageException {
        return create(
                store.createOnTrial(group, slot),
                group,
                slot,
                id -> facts.snapshots().recordUnverified(id));
    }

    private Writer create(Writer writer, int group, long slot, Consumer<Id> durable) {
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
                Bytes bytes = Bytes.wrap(content.toByteArray());
                CRC32C checksum = new CRC32C();
                checksum.update(bytes.toByteBuffer());
                Id expected = new Id(group, slot, bytes.length(), (int) checksum.getValue());
                invariantChecker.snapshot(facts.node(), expected, bytes);
                // Record the snapshot first, because a failed commit may still take effect.
                facts.snapshots().commits(expected, bytes);
                Id id = writer.commit();
                durable.accept(id);
                return id;
            }

            @Override
            public void close() {
                writer.close();
            }
        };
    }

    @Override
    public @Nullable Id onTrial(int group) throws StorageException {
        Id id = store.onTrial(group);
        if (id != null) {
            facts.snapshots().recordUnverified(id);
        }
        return id;
    }

    @Override
    public void settle(Id id) throws StorageException {
        facts.snapshots().settles(id); // Check the snapshot first, because a failed call may still take effect.
        store.settle(id);
        facts.snapshots().isDurable(id);
    }

    @Override
    public boolean dismiss(Id id, boolean failed) throws StorageException {
        return store.dismiss(id, failed);
    }

    @Override
    public void discardBefore(int group, long slot) throws StorageException {
        facts.snapshots().discardsBefore(slot);
        store.discardBefore(group, slot);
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
    public @Nullable Id latest(int group) throws StorageException {
        try {
            Id id = store.latest(group);
            if (starting.getAsBoolean()) {
                facts.snapshots().found(id, isAtFault.getAsBoolean());
            } else if (id != null) {
                facts.snapshots().isDurable(id);
            }
            return id;
        } catch (StorageException e) {
            throw lacking(e);
        }
    }

    private StorageException lacking(StorageException e) {
        if (starting.getAsBoolean()) {
            facts.snapshots().found(null, isAtFault.getAsBoolean());
        }
        return e;
    }

    @Override
    public @Nullable Id readAgain(int group) throws StorageException {
        Id id = store.readAgain(group);
        if (id != null) {
            facts.snapshots().isDurable(id);
        }
        return id;
    }

    @Override
    public @Nullable Reader open(Id id) throws StorageException {
        Reader reader;
        try {
            reader = store.open(id);
        } catch (StorageException e) {
            throw lacking(e);
        }
        return reader == null ? null : new WitnessedReader(reader);
    }

    private final class WitnessedReader implements Reader {
        private final Reader reader;

        WitnessedReader(Reader reader) {
            this.reader = reader;
        }

        @Override
        public Id id() {
            return reader.id();
        }

        @Override
        public Bytes read(long offset, int maxBytes) throws StorageException {
            try {
                Bytes bytes = reader.read(offset, maxBytes);
                facts.snapshots().read(id(), offset, bytes);
                return bytes;
            } catch (StorageException e) {
                throw lacking(e);
            }
        }

        @Override
        public void close() {
            reader.close();
        }
    }
}
