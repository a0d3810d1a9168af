package dev.multipaxos.operator.restore;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.RestoreGap;
import dev.multipaxos.operator.RestoredGroup;
import dev.multipaxos.operator.format.GroupNames;
import dev.multipaxos.runtime.replication.journal.HistoryWriter;
import dev.multipaxos.runtime.state.execution.SnapshotInput;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Writes the replica of one group to the storage of a new host, and optionally closes the group's sessions. */
public final class RestoredReplica implements HostSource.Destination, AutoCloseable {
    private final DurableStorage storage;
    private final HistoryWriter writer;
    private final @Nullable OpenSessions sessions;
    private final RestoredGroup report;

    RestoredReplica(DurableStorage storage, HistoryWriter writer, RestoredGroup report, boolean keepsSessions) {
        this.storage = storage;
        this.writer = writer;
        this.report = report;
        this.sessions = keepsSessions ? null : new OpenSessions();
    }

    @Override
    public void beginSnapshot(InputStream in) throws IOException {
        writer.beginSnapshot(in);
    }

    @Override
    public void continueSnapshot(Bytes bytes) throws IOException {
        writer.continueSnapshot(bytes);
    }

    @Override
    public void commitSnapshot() throws IOException {
        SnapshotStore.Id id = writer.commitSnapshot();
        if (sessions != null) {
            try (SnapshotStore.Reader reader =
                    Objects.requireNonNull(storage.snapshots().open(id))) {
                sessions.begin(new SnapshotInput(reader));
            }
        }
    }

    /** Appends the slot if it is the next slot to restore. {@return whether further slots are needed} */
    @Override
    public boolean chosen(Record.Chosen slot) throws IOException {
        if (RestoreGap.follows(writer.lastSlot(), slot.slot()) && slot.slot() <= report.slot()) {
            writer.append(slot);
            if (sessions != null) {
                sessions.chosen(slot);
            }
        }
        return writer.lastSlot() < report.slot();
    }

    void finish() throws IOException {
        if (writer.lastSlot() != report.slot()) {
            throw new IOException("slot " + (writer.lastSlot() + 1) + " of " + GroupNames.quote(report.name())
                    + " has disappeared from the backup during the restore");
        }
        writer.finish(sessions == null ? List.of() : sessions.ends(), writer.hostedGap());
        writer.trim();
    }

    @Override
    public void close() {
        writer.close();
    }
}
