package dev.multipaxos.runtime.group;

import dev.multipaxos.core.Input;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.cluster.startup.RecoveredState;
import dev.multipaxos.runtime.group.environment.Environment;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.runtime.replication.snapshot.JournalTrim;
import dev.multipaxos.runtime.replication.snapshot.SnapshotJob;
import dev.multipaxos.runtime.replication.snapshot.Snapshots;
import dev.multipaxos.runtime.replication.snapshot.TransferJob;

/** Wires the taking of snapshots and the trimming of the journal. */
final class SnapshotAssembly {
    final SnapshotJob job;
    final Snapshots snapshots;

    SnapshotAssembly(
            GroupContext context,
            RecoveredState recovered,
            JournalQueue storage,
            ApplyAssembly apply,
            ProtocolAssembly protocol) {
        GroupConfig<?, ?> settings = context.settings();
        Environment environment = context.environment();
        Driver driver = protocol.driver;
        TransferJob transfers = protocol.transfers;
        job = new SnapshotJob(
                context.node(),
                context.identity().bootstrapConfig(),
                apply.snapshotStore,
                context.mailbox(),
                context.time(),
                environment.meters());
        JournalTrim trim = new JournalTrim(
                context.node(),
                context.wiring().retentionOfProcess(transfers.retention()),
                recovered.initialSnapshotState(),
                storage,
                transfers::lowestNeeded,
                slot -> driver.handle(new Input.Snapshotted(slot)),
                transfers::discardBefore);
        trim.retainForCursors(context.execution().metadata()::retainedFrom);
        trim.retainForBackups(transfers::lowestExported);
        snapshots = new Snapshots(
                context.node(),
                settings.retention(),
                recovered.initialSnapshotState(),
                apply.applier,
                job,
                storage.writer(),
                trim,
                event -> event.accept(environment.listener()),
                context.deadlines());
        snapshots.requests().watchKeys(settings.storage()::encryption);
    }
}
