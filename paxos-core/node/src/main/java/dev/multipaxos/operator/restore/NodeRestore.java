package dev.multipaxos.operator.restore;

import dev.multipaxos.Membership;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.RestoreGap;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.replication.journal.HistoryWriter;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.stored.SnapshotCodec;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/** Restores the single group of a cluster of nodes. */
public final class NodeRestore implements RestorePlan {
    private final RestoreSource source;
    private final RestorePoint end;
    private final String shortfall;
    private final List<String> warnings;

    public NodeRestore(RestoreSource source, long upToSlot, long upToMillis) throws IOException {
        this.source = source;
        this.end = source.findEnd(upToSlot, upToMillis);
        this.warnings = List.copyOf(source.warnings());
        long completeMillis = Math.max(source.completeMillis(), end.timeMillis());
        if (end.isReached()) {
            this.shortfall = "";
        } else if (source.missing().isEmpty() && upToMillis != RestorePoint.UNLIMITED && upToMillis > completeMillis) {
            this.shortfall = "the backup is " + RestorePlan.completeOnlyUpTo(completeMillis, upToMillis);
        } else {
            this.shortfall = source.missing();
        }
    }

    @Override
    public BootstrapConfig bootstrapConfig() {
        return source.bootstrapConfig();
    }

    @Override
    public long slot() {
        return end.slot();
    }

    @Override
    public long timeMillis() {
        return end.timeMillis();
    }

    @Override
    public String shortfall() {
        return shortfall;
    }

    @Override
    public List<String> warnings() {
        return warnings;
    }

    @Override
    public Membership oldMembership() throws IOException {
        Register register = null;
        if (source.snapshotSlot() > 0) {
            try (InputStream in = source.bufferedSnapshot()) {
                register = SnapshotCodec.readHeader(in).register();
            }
        }
        RestoredMembership membership = new RestoredMembership(source.bootstrapConfig(), register);
        source.logUpTo(end.slot(), membership);
        return membership.membership();
    }

    @Override
    public void write(Target target, DurableStorage storage) throws IOException {
        List<Value> ends = target.keepsSessions() ? List.of() : sessions().ends();
        long id = target.id("");
        long gap = RestoreGap.of(id);
        BootstrapConfig record = target.open(
                storage,
                new BootstrapConfig.Origin(
                        id, source.cluster(), end.slot() + ends.size(), source.node(), source.isRescued(), gap));
        try (HistoryWriter writer = new HistoryWriter(storage, record, new HistoryWriter.Syncer())) {
            if (source.snapshotSlot() > 0) {
                try (InputStream in = source.bufferedSnapshot()) {
                    writer.beginSnapshot(in);
                }
                source.continueSnapshot(writer::continueSnapshot);
                writer.commitSnapshot();
            }
            source.logUpTo(end.slot(), slot -> {
                writer.append(slot);
                return true;
            });
            writer.finish(ends, gap);
            storage.sync();
            writer.trim();
        }
    }

    private OpenSessions sessions() throws IOException {
        OpenSessions sessions = new OpenSessions();
        if (source.snapshotSlot() > 0) {
            try (InputStream in = source.bufferedSnapshot()) {
                sessions.begin(in);
            }
        }
        source.logUpTo(end.slot(), sessions);
        return sessions;
    }

    @Override
    public void close() throws IOException {
        source.close();
    }
}
