package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Passes every snapshot to the {@link InvariantChecker} before the snapshot becomes durable. Also checks that reading a
 * snapshot returns the bytes that were written.
 */
final class ObservedSnapshots extends ForwardingSnapshots {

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
        super(store);
        this.facts = facts;
        this.invariantChecker = invariantChecker;
        this.starting = starting;
        this.isAtFault = isAtFault;
    }

    @Override
    Id commit(Writer writer, int group, long slot, Bytes content, boolean isOnTrial) throws StorageException {
        CRC32C checksum = new CRC32C();
        checksum.update(content.toByteBuffer());
        Id expected = new Id(group, slot, content.length(), (int) checksum.getValue());
        invariantChecker.snapshot(facts.node(), expected, content);
        // Record the snapshot first, because a failed commit may still take effect.
        facts.snapshots().commits(expected, content);
        Id id = writer.commit();
        if (isOnTrial) {
            facts.snapshots().recordUnverified(id);
        } else {
            facts.snapshots().isDurable(id);
        }
        return id;
    }

    @Override
    public @Nullable Id onTrial(int group) throws StorageException {
        Id id = super.onTrial(group);
        if (id != null) {
            facts.snapshots().recordUnverified(id);
        }
        return id;
    }

    @Override
    public void settle(Id id) throws StorageException {
        facts.snapshots().settles(id); // Check the snapshot first, because a failed call may still take effect.
        super.settle(id);
        facts.snapshots().isDurable(id);
    }

    @Override
    public void discardBefore(int group, long slot) throws StorageException {
        facts.snapshots().discardsBefore(slot);
        super.discardBefore(group, slot);
    }

    @Override
    public @Nullable Id latest(int group) throws StorageException {
        try {
            Id id = super.latest(group);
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
        Id id = super.readAgain(group);
        if (id != null) {
            facts.snapshots().isDurable(id);
        }
        return id;
    }

    @Override
    public @Nullable Reader open(Id id) throws StorageException {
        Reader reader;
        try {
            reader = super.open(id);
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
