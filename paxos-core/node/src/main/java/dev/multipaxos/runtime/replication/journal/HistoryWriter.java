package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.RestoreGap;
import dev.multipaxos.core.Value;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.Requirement;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes one group's history, which consists of a snapshot and the log after it, to the storage of a new cluster. All
 * data that describes the old cluster's members is replaced, because the new cluster has its own members. The caller
 * syncs the storage at the end.
 */
public final class HistoryWriter implements AutoCloseable {
    private static final int BUFFER_BYTES = 32 << 10;

    /** Syncs a journal periodically, so that appended records do not accumulate in memory. */
    public static final class Syncer {
        private static final int SYNC_BYTES = 4 << 20;

        private long unsynced;

        private void appended(DurableStorage storage, long bytes) throws IOException {
            unsynced += bytes;
            if (unsynced > SYNC_BYTES) {
                unsynced = 0;
                storage.sync();
            }
        }
    }

    private final DurableStorage storage;
    private final BootstrapConfig bootstrapConfig;
    private final RecordAppender records;
    private final Syncer syncer;
    private SnapshotStore.@Nullable Writer snapshot;
    private long snapshotSlot;
    private long lastSlot;

    /** Creates a writer for the group that has the given bootstrap configuration in the new cluster. */
    public HistoryWriter(DurableStorage storage, BootstrapConfig bootstrapConfig, Syncer syncer) {
        this.storage = storage;
        this.bootstrapConfig = bootstrapConfig;
        this.records = new RecordAppender(storage, bootstrapConfig.group());
        this.syncer = syncer;
    }

    /** Starts the snapshot with the content of a stream, which must include the header and the configurations. */
    public void beginSnapshot(InputStream in) throws IOException {
        SnapshotPart.Header old = SnapshotCodec.readHeader(in);
        for (int i = 0; i < old.configurations(); i++) {
            SnapshotCodec.readConfiguration(in);
        }
        beginSnapshot(old);
        byte[] buffer = new byte[BUFFER_BYTES];
        for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
            Objects.requireNonNull(snapshot).write(buffer, 0, count);
        }
    }

    /** Starts the snapshot. The sessions and the state machine's bytes must follow. */
    public void beginSnapshot(SnapshotPart.Header old) throws IOException {
        if (!old.levels().equals(FeatureLevels.NONE)) {
            storage.require(new Requirement(old.levels(), "").encode());
        }
        snapshotSlot = old.slot();
        snapshot = storage.snapshots().create(bootstrapConfig.group(), snapshotSlot);
        continueSnapshot(SnapshotCodec.encode(new SnapshotPart.Header(
                old.slot(),
                old.logTimeMillis(),
                old.writtenMillis(),
                1,
                old.sessions(),
                old.levels(),
                null,
                InstanceId.UNKNOWN,
                old.metadata())));
        continueSnapshot(SnapshotCodec.encode(new SnapshotPart.Configuration(1, bootstrapConfig)));
    }

    public void continueSnapshot(Bytes bytes) throws IOException {
        Objects.requireNonNull(snapshot).write(bytes.array(), bytes.offset(), bytes.length());
    }

    public SnapshotStore.Id commitSnapshot() throws IOException {
        SnapshotStore.Id id = Objects.requireNonNull(snapshot).commit();
        close();
        records.append(new Record.Installed(snapshotSlot), Ballot.ZERO);
        lastSlot = snapshotSlot;
        return id;
    }

    /** Appends the next slot. A membership change becomes a no-op, because it must not affect the new cluster. */
    public void append(Record.Chosen next) throws IOException {
        boolean isCommands = next.value() instanceof Value.Batch;
        records.append(isCommands ? next : new Record.Chosen(next.slot(), Value.NO_OP), Ballot.ZERO);
        lastSlot = next.slot();
        syncer.appended(storage, next.value().bytes());
    }

    /** {@return the last slot that was written} */
    public long lastSlot() {
        return lastSlot;
    }

    /** {@return the {@link RestoreGap} for a hosted group, whose cluster id differs for each restore} */
    public long hostedGap() {
        return RestoreGap.of(BootstrapConfigCodec.clusterId(bootstrapConfig));
    }

    /**
     * Appends further values and a gap, and records that all slots are chosen.
     *
     * @param gap the {@link RestoreGap}; 0 for none
     */
    public void finish(List<Value> ends, long gap) throws IOException {
        for (Value value : ends) {
            append(new Record.Chosen(lastSlot + 1, value));
        }
        if (gap > 0) {
            append(new Record.Chosen(lastSlot + gap, Value.NO_OP));
        }
        if (lastSlot > 0) {
            records.append(new Record.ChosenUpTo(lastSlot), Ballot.ZERO);
        }
    }

    /**
     * Marks the journal as trimmed up to the snapshot. Otherwise a state machine with its own database would ignore the
     * snapshot, because such a state machine is restored from a snapshot only if the start of the log is missing.
     */
    public void trim() throws IOException {
        storage.trim(bootstrapConfig.group(), snapshotSlot, 0, Long.MAX_VALUE);
    }

    /** Discards the snapshot unless it was committed. */
    @Override
    public void close() {
        if (snapshot != null) {
            snapshot.close();
            snapshot = null;
        }
    }
}
