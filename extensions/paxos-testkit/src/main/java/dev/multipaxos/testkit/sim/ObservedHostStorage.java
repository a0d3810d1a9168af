package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.DurableStorage.GroupTrim;
import dev.multipaxos.spi.DurableStorage.RecordVisitor;
import dev.multipaxos.spi.ForwardingStorage;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.RecordCodec;
import dev.multipaxos.wire.stored.StateRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Wraps the real storage of a host. When a record becomes durable, it is reported to its group's checker. */
final class ObservedHostStorage extends ForwardingStorage {

    private record Written(HostInvariantChecker.Part part, Record record) {}

    private final IntFunction<HostInvariantChecker.@Nullable Part> parts;
    private final LongConsumer onCompaction;
    private final List<Written> unsynced = new ArrayList<>();

    /**
     * Wraps a storage.
     *
     * @param parts returns the owner of the records that have a given group number
     * @param onCompaction is called after each journal compaction, with the number of bytes that were appended since
     *     the compaction began to copy records; 0 if it copied none
     */
    ObservedHostStorage(
            DurableStorage storage, IntFunction<HostInvariantChecker.@Nullable Part> parts, LongConsumer onCompaction) {
        super(storage);
        this.parts = parts;
        this.onCompaction = onCompaction;
    }

    private void add(int number, int kind, Bytes bytes) {
        boolean isOfProtocol =
                !RecordCodec.isRuntimes(kind) && kind != RecordCodec.STATE && kind != RecordCodec.REFUSAL;
        HostInvariantChecker.Part part = isOfProtocol || kind == RecordCodec.STATE ? parts.apply(number) : null;
        if (part == null) {
            return;
        }
        try {
            if (kind == RecordCodec.STATE) {
                checkSnapshot(number, StateRecord.decode(bytes).content());
                return;
            }
            part.group().guard(() -> part.group().checksums.journaled(part.member(), kind, bytes));
            Record record = RecordCodec.decode(kind, bytes);
            part.group().appended(part.member(), record);
            unsynced.add(new Written(part, record));
        } catch (WireException e) {
            part.group().report(new AssertionError("codec: a record of kind " + kind + " cannot be read: " + bytes, e));
        }
    }

    private void checkSnapshot(int number, Bytes content) {
        HostInvariantChecker.Part part = parts.apply(number);
        if (part != null) {
            part.group().guard(() -> part.group().checksums.snapshot(part.member(), content));
        }
    }

    @Override
    public SnapshotStore snapshots() {
        return new ForwardingSnapshots(super.snapshots()) {
            @Override
            Id commit(Writer writer, int number, long slot, Bytes content, boolean isOnTrial) throws StorageException {
                checkSnapshot(number, content);
                return writer.commit();
            }
        };
    }

    private void reportSynced(boolean isReplayed) {
        unsynced.forEach(one -> one.part().group().durable(one.part().member(), one.record(), isReplayed));
        unsynced.clear();
    }

    @Override
    public void replay(RecordVisitor visitor) throws StorageException {
        super.replay(new ObservingVisitor(visitor) {
            @Override
            public void record(int group, int kind, long slotFrom, long slotTo, Bytes bytes) throws IOException {
                add(group, kind, Bytes.wrap(bytes.toArray()));
                visitor.record(group, kind, slotFrom, slotTo, bytes);
            }

            @Override
            public void damaged(int group, long slotFrom, long slotTo, long promisedRound, int promisedNode)
                    throws IOException {
                visitor.damaged(group, slotFrom, slotTo, promisedRound, promisedNode);
            }
        });
        reportSynced(true); // All replayed records are durable, including those that the last process had not synced.
    }

    @Override
    public void append(
            int group,
            int kind,
            long slotFrom,
            long slotTo,
            long promisedRound,
            int promisedNode,
            Bytes head,
            Bytes body)
            throws StorageException {
        add(group, kind, SimulatedTransport.frame(head, body));
        super.append(group, kind, slotFrom, slotTo, promisedRound, promisedNode, head, body);
    }

    @Override
    public void sync() throws StorageException {
        super.sync();
        reportSynced(false);
    }

    @Override
    public void idle() throws StorageException {
        super.idle();
        reportSynced(false);
    }

    @Override
    public void trim(int group, long upTo, long restatedFrom, long keepBytes) throws StorageException {
        super.trim(group, upTo, restatedFrom, keepBytes);
        reportSynced(false); // A trim syncs all earlier records first.
    }

    @Override
    public void trimGroups(List<GroupTrim> trims, long keepBytes) throws StorageException {
        super.trimGroups(trims, keepBytes);
        reportSynced(false);
        if (trims.stream().anyMatch(trim -> trim.upTo() != GroupTrim.GONE)) {
            onCompaction.accept(trims.stream()
                    .filter(trim -> trim.copiedFrom() > 0)
                    .mapToLong(trim -> durablePosition() - trim.copiedFrom())
                    .max()
                    .orElse(0));
        }
    }
}
