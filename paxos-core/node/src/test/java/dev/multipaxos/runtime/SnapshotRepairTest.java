package dev.multipaxos.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.SteppedLoop;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.calls.CallOutcomes;
import dev.multipaxos.runtime.calls.ClientOutcomes;
import dev.multipaxos.runtime.calls.ProposalOutcomes;
import dev.multipaxos.runtime.group.EventDispatcher;
import dev.multipaxos.runtime.replication.journal.JournalHost;
import dev.multipaxos.runtime.replication.journal.JournalMetadata;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.runtime.replication.snapshot.InitialSnapshotState;
import dev.multipaxos.runtime.replication.snapshot.JournalTrim;
import dev.multipaxos.runtime.replication.snapshot.SnapshotJob;
import dev.multipaxos.runtime.replication.snapshot.Snapshots;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.runtime.state.execution.ApplyStall;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.SnapshotRestorer;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.sender.ClientSession;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;

/** Tests the conditions under which a node takes a new snapshot to replace a lost snapshot. */
class SnapshotRepairTest {

    private static final class StatelessMachine implements StateMachine<Bytes, Bytes> {
        @Override
        public Bytes apply(Context at, Bytes command) {
            return Bytes.EMPTY;
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private final Mailbox<EventDispatcher> mailbox = new Mailbox<>(100);
    private final HeapSnapshots store = new HeapSnapshots();
    private final Execution<Bytes, Bytes> execution =
            new Execution<>(new StatelessMachine(), Codec.bytes(), Codec.bytes(), new Sessions(SessionRules.STANDARD));
    private final Applier apply = new Applier(
            execution,
            new SnapshotRestorer(store, HeapSnapshots.FOUNDING, execution),
            0,
            new CallOutcomes(
                    new ProposalOutcomes(new ClientSession<>(SessionRules.STANDARD.window()), mailbox),
                    new ClientOutcomes(1_000, 1_000, mailbox)),
            mailbox,
            new Meters(1, TimeSource.SYSTEM),
            () -> 0,
            new ApplyStall());
    private final SnapshotJob job = new SnapshotJob(
            1, HeapSnapshots.FOUNDING, store, mailbox, TimeSource.SYSTEM, new Meters(1, TimeSource.SYSTEM));

    private static final DurableStorage EMPTY_JOURNAL = (DurableStorage) Proxy.newProxyInstance(
            DurableStorage.class.getClassLoader(),
            new Class<?>[] {DurableStorage.class},
            (proxy, method, arguments) -> method.getName().equals("space") ? DiskSpace.PLENTY : (Object) 0L);

    /**
     * The initial state of a node that has lost its snapshot. The node has trimmed its log up to slot 10, and must
     * execute up to slot 12 again.
     */
    private static final InitialSnapshotState PAST = new InitialSnapshotState(Snapshots.View.NONE, 0, 10, 12, -1, 0);

    private static final Retention ON_DEMAND = Retention.defaults().withSnapshotEveryBytes(0);

    private final JournalWriter journal = new JournalWriter(EMPTY_JOURNAL, 1, new JournalMetadata(), mailbox);
    private final JournalTrim trim = new JournalTrim(
            1,
            ON_DEMAND,
            PAST,
            JournalHost.onThread(journal, mailbox::poke),
            from -> Long.MAX_VALUE,
            slot -> {},
            slot -> {});
    private final SteppedLoop loop = new SteppedLoop();
    private final Snapshots snapshots =
            new Snapshots(1, ON_DEMAND, PAST, apply, job, journal, trim, event -> {}, loop.deadlines());

    private void executeUpTo(long slot) {
        for (long next = apply.executedUpTo() + 1; next <= slot; next++) {
            apply.execute(next, Value.NO_OP);
        }
        work();
    }

    private void work() {
        apply.flush();
        apply.work(Integer.MAX_VALUE);
    }

    private boolean isTaken() {
        loop.passActively(Deadlines.POLL_NANOS);
        work();
        return job.hasWork();
    }

    @Test
    void a_peer_snapshot_older_than_the_start_of_the_log_does_not_replace_a_lost_snapshot() {
        executeUpTo(5);
        snapshots.onInstalled(new Snapshots.View(5, 77, 0, 0));
        assertThat(isTaken())
                .as("a snapshot taken now would also end before the log starts")
                .isFalse();
        executeUpTo(12);
        assertThat(isTaken()).isTrue();
    }

    @Test
    void a_peer_snapshot_that_covers_all_trimmed_slots_replaces_a_lost_snapshot() {
        executeUpTo(12);
        snapshots.onInstalled(new Snapshots.View(12, 77, 0, 0));
        assertThat(isTaken()).isFalse();
    }
}
