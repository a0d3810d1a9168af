package dev.multipaxos.runtime.replication.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.NodeListener;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.HeapSnapshots;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.SteppedLoop;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.calls.CallEvents;
import dev.multipaxos.runtime.calls.CallOutcomes;
import dev.multipaxos.runtime.calls.ClientOutcomes;
import dev.multipaxos.runtime.calls.ProposalOutcomes;
import dev.multipaxos.runtime.calls.SnapshotCall;
import dev.multipaxos.runtime.replication.journal.JournalEvents;
import dev.multipaxos.runtime.replication.journal.JournalHost;
import dev.multipaxos.runtime.replication.journal.JournalJob;
import dev.multipaxos.runtime.replication.journal.JournalMetadata;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.runtime.state.execution.ApplyStall;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.ExecutionEvents;
import dev.multipaxos.runtime.state.execution.IntervalDigest;
import dev.multipaxos.runtime.state.execution.ReadTask;
import dev.multipaxos.runtime.state.execution.SnapshotRestorer;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.sender.ClientSession;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.peer.ControlMessage;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The node components that take snapshots and trim the journal. They all run on the test's thread. */
final class SnapshottingNode implements SnapshotEvents, ExecutionEvents {

    /**
     * A snapshot is due after 1,000 bytes of journal. The snapshot stays unverified (not yet known to be restorable)
     * while the journal grows by another 1,500 bytes, or by 5,500 bytes if no snapshot has been restored yet.
     */
    static final Retention RETENTION = Retention.defaults()
            .withSnapshotEveryBytes(1_000)
            .withKeepBytes(500)
            .withUnverifiedSnapshotLogBytes(4_000);

    static final InitialSnapshotState NEW = new InitialSnapshotState(Snapshots.View.NONE, 0, 0, 0, -1, 0);

    /** The arguments of a trim call to the storage. */
    record Trim(long upTo, long keepBytes) {}

    private static final class StoppedClock implements TimeSource {
        @Override
        public long nanoTime() {
            return 0;
        }

        @Override
        public long currentTimeMillis() {
            return 1_700_000_000_000L;
        }
    }

    /** A stateless state machine. */
    static class Stateless implements StateMachine<Bytes, Bytes> {
        private Runnable whileCapturing = () -> {};

        @Override
        public Bytes apply(Context at, Bytes command) {
            return Bytes.EMPTY;
        }

        @Override
        public Snapshot snapshot() {
            whileCapturing.run();
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    final List<Trim> trims = new ArrayList<>();
    final List<Long> taken = new ArrayList<>(); // The slots reported by snapshotTaken.
    final List<Long> installed = new ArrayList<>(); // The slots reported by snapshotInstalled.
    final List<Long> covered = new ArrayList<>(); // The snapshot slots that were reported to the protocol.
    final SnapshotJob job;
    long needed = Long.MAX_VALUE; // The lowest slot that a snapshot receiver will need after its snapshot.

    final SteppedLoop loop = new SteppedLoop();
    Duration slotTime = Duration.ZERO;
    Duration captureTime = Duration.ZERO;
    boolean isWriteStuck;

    private long nowNanos;
    private final Mailbox<SnapshottingNode> mailbox = new Mailbox<>(100);
    final Applier apply;
    private final JournalJob journal;
    private final Snapshots snapshots;
    private long position = 10_000;

    private final NodeListener listener = new NodeListener() {
        @Override
        public void snapshotTaken(long slot, long bytes) {
            taken.add(slot);
        }

        @Override
        public void snapshotInstalled(long slot) {
            installed.add(slot);
        }
    };

    SnapshottingNode(SnapshotStore store, Retention retention, InitialSnapshotState initialSnapshotState) {
        this(store, retention, initialSnapshotState, new JournalMetadata(), new Stateless());
    }

    SnapshottingNode(
            SnapshotStore store,
            Retention retention,
            InitialSnapshotState initialSnapshotState,
            JournalMetadata journalMetadata,
            StateMachine<Bytes, Bytes> state) {
        Meters meters = new Meters(1, TimeSource.SYSTEM);
        Mailbox<CallEvents> calls = new Mailbox<>(100);
        if (state instanceof Stateless stateless) {
            stateless.whileCapturing = () -> nowNanos += captureTime.toNanos();
        }
        Execution<Bytes, Bytes> execution =
                new Execution<>(state, Codec.bytes(), Codec.bytes(), new Sessions(SessionRules.STANDARD));
        apply = new Applier(
                (slot, value, sink) -> {
                    execution.execute(slot, value, sink);
                    nowNanos += slotTime.toNanos();
                },
                new SnapshotRestorer(store, HeapSnapshots.FOUNDING, execution),
                initialSnapshotState.snapshot().slot(),
                new CallOutcomes(
                        new ProposalOutcomes(new ClientSession<>(SessionRules.STANDARD.window()), calls),
                        new ClientOutcomes(1_000, 1_000, calls)),
                mailbox,
                meters,
                () -> nowNanos,
                new ApplyStall());
        job = new SnapshotJob(1, HeapSnapshots.FOUNDING, store, mailbox, new StoppedClock(), meters);
        JournalWriter writer = new JournalWriter(storage(), 1, journalMetadata, new Mailbox<JournalEvents>(100));
        journal = JournalHost.onThread(writer, () -> {});
        JournalTrim trim = new JournalTrim(
                1, retention, initialSnapshotState, journal, this::lowestNeeded, covered::add, slot -> {});
        snapshots = new Snapshots(
                1,
                retention,
                initialSnapshotState,
                apply,
                job,
                writer,
                trim,
                event -> event.accept(listener),
                loop.deadlines());
    }

    /** {@return the initial state of a node that started from a snapshot and read it completely} */
    static InitialSnapshotState restored(long slot, long trimmedUpTo) {
        return new InitialSnapshotState(new Snapshots.View(slot, 77, 0, 0), 0, trimmedUpTo, slot, -1, 0);
    }

    private DurableStorage storage() {
        Class<?>[] kinds = {DurableStorage.class};
        return (DurableStorage) Proxy.newProxyInstance(kinds[0].getClassLoader(), kinds, (proxy, method, given) -> {
            if (method.getName().equals("trim")) {
                trims.add(new Trim((long) given[1], (long) given[3]));
            }
            return method.getName().equals("space") ? DiskSpace.PLENTY : (Object) position;
        });
    }

    private long lowestNeeded(long from) {
        return needed >= from ? needed : Long.MAX_VALUE;
    }

    long position() {
        return position;
    }

    /** Pretends that the replay at startup took this long. */
    void replayed(Duration time) {
        apply.begin(0, time.toNanos());
    }

    long trimmedUpTo() {
        return trims.stream().mapToLong(Trim::upTo).max().orElse(0);
    }

    void executeUpTo(long slot) {
        for (long next = apply.executedUpTo() + 1; next <= slot; next++) {
            apply.execute(next, Value.NO_OP);
        }
        runApplier();
    }

    /** Records in the journal that all slots up to the given one are chosen. */
    void recordChosenUpTo(long slot) throws StorageException {
        journal.append(new Record.ChosenUpTo(slot), Ballot.ZERO);
        writeJournal();
    }

    /** Grows the journal and runs the tasks that become due. */
    void grow(long bytes) throws StorageException {
        position += bytes;
        writeJournal();
        sweep();
    }

    void sweep() throws StorageException {
        check();
        work();
    }

    /** Lets one interval of polling pass in an active group, without running the other threads. */
    void check() {
        loop.passActively(0);
        loop.skip(Deadlines.POLL_NANOS);
    }

    /** Requests a snapshot as the application would, without running any task yet. */
    CompletableFuture<Long> ask() {
        RequestBudget requestBudget = new RequestBudget(10, 1_000);
        assertThat(requestBudget.enter(1, 0)).isTrue();
        SnapshotCall call = new SnapshotCall(1, requestBudget);
        snapshots.requests().add(call);
        return call.future();
    }

    /** Executes up to the given slot and takes a snapshot there. */
    void snapshotAt(long slot) throws StorageException {
        executeUpTo(slot);
        CompletableFuture<Long> answer = ask();
        work();
        assertThat(answer).isCompletedWithValue(slot);
    }

    /** Runs all pending tasks, including those that they trigger. */
    void work() throws StorageException {
        int turns = 0;
        List<LoopEvent<? super SnapshottingNode>> mail;
        do {
            assertThat(++turns).as("the node becomes idle").isLessThan(10);
            runApplier();
            if (!isWriteStuck) {
                job.writeNext();
            }
            mail = mailbox.drain();
            mail.forEach(letter -> letter.deliverTo(this));
        } while (!mail.isEmpty());
        writeJournal();
    }

    void runApplier() {
        apply.flush();
        apply.work(Integer.MAX_VALUE);
    }

    private void writeJournal() throws StorageException {
        journal.sync(0);
        journal.write();
        journal.sync();
    }

    @Override
    public Snapshots snapshots() {
        return snapshots;
    }

    @Override
    public void onStored(long slot) {
        snapshots.onStored(slot);
    }

    @Override
    public void onUnchanged(long slot) {
        snapshots.onUnchanged(slot);
    }

    @Override
    public void onNotCaptured(long slot, RuntimeException why) {}

    @Override
    public void onSnapshotTaken(SnapshotStore.Id id) {}

    @Override
    public void onSnapshotReceived(SnapshotStore.Id id) {}

    @Override
    public void onOutgoingMessage(int to, ControlMessage controlMessage) {}

    @Override
    public void onListenerEvent(Consumer<NodeListener> event) {}

    @Override
    public void onReadDiscarded(ReadTask read) {}

    @Override
    public void onOpenSessions(List<Long> ids) {}

    @Override
    public void onInterval(IntervalDigest interval) {}

    @Override
    public void onInstalled(SnapshotRestorer.Restored snapshot) {}

    @Override
    public void onKept(SnapshotRestorer.Restored snapshot) {}

    @Override
    public void onNotInstalled(SnapshotStore.Id id) {}
}
