package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.StateMachine;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.loop.BatchQueue;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.base.loop.Job;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.ApplicationFailure;
import dev.multipaxos.util.OneLineLog;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the state machine: executes chosen slots in order, and runs each read as soon as its slot is executed. The event
 * loop queues tasks, and passes them to the apply thread once per turn. The apply thread reports its progress by
 * publishing the number of the last executed slot.
 *
 * <p>{@link ApplyTurns} keeps slots and reads from delaying each other. The event loop limits the size of the queue:
 * the loop stops accepting values from the network while {@link #backlogBytes} is too large.
 */
public final class Applier implements Job {
    private static final OneLineLog LOG = NodeLog.of(Applier.class);

    /** A task that the event loop has queued. */
    private interface Task {
        void run(Applier apply);

        /** Makes a read wait for its turn instead of running it, and returns false for any other task. */
        default boolean setAside(Applier apply) {
            return false;
        }
    }

    /** A chosen slot. */
    private record Execute(long slot, Value value, long queuedNanos) implements Task {
        @Override
        public void run(Applier apply) {
            apply.onExecute(slot, value, queuedNanos);
        }
    }

    /** A read that may run once this slot is executed. */
    private record Read(long slot, ReadTask read, BooleanSupplier mayRespond) implements Task {
        @Override
        public void run(Applier apply) {
            if (!awaitsSlot(apply)) {
                apply.runOrDefer(this);
            }
        }

        @Override
        public boolean setAside(Applier apply) {
            if (!awaitsSlot(apply)) {
                apply.defer(this);
            }
            return true;
        }

        private boolean awaitsSlot(Applier apply) {
            if (slot <= apply.executed) {
                return false;
            }
            apply.await(this);
            return true;
        }
    }

    /** The first evaluation of a local watch, or its removal. */
    private record BeginWatch(Watches.WatchedQuery query) implements Task {
        @Override
        public void run(Applier apply) {
            if (query.reevaluate(apply.at())) {
                apply.snapshots.execution().watches().add(null, query);
            } else {
                apply.snapshots.execution().watches().remove(null, query);
            }
        }

        @Override
        public boolean setAside(Applier apply) {
            apply.turns.defer(query.caller(), () -> run(apply));
            return true;
        }
    }

    /** Runs the tasks for {@link #turns}. */
    private final class Runner implements ApplyTurns.Runner<Task> {
        @Override
        public void run(Task task) {
            task.run(Applier.this);
        }

        @Override
        public boolean setAside(Task task) {
            return task.setAside(Applier.this);
        }

        @Override
        public long onReturned() {
            // A query or callback may have left the interrupt flag set. The next file I/O would then close the file.
            InterruptFlag.clear();
            long nowNanos = nanoTime.getAsLong();
            stall.onProgress(nowNanos); // Application code that returns does not hang, however many queries wait.
            return nowNanos;
        }

        @Override
        public boolean isStopping() {
            return stopping;
        }
    }

    /** Any other work that must run on the apply thread. */
    private record Other(Runnable work) implements Task {
        @Override
        public void run(Applier apply) {
            work.run();
        }
    }

    /** A request to capture the state for a snapshot, provided that a slot after {@code above} has been executed. */
    private record Capture(Consumer<CapturedState> writer, long above) implements Task {
        @Override
        public void run(Applier apply) {
            apply.captureNanos = 0;
            if (apply.snapshots.execution().hasCheckpoints()) {
                // Creating a checkpoint flushes the store and blocks commands, so flush most of the data beforehand.
                apply.afterFlush(() -> apply.onCapture(writer, above));
            } else {
                apply.onCapture(writer, above);
            }
        }
    }

    /** A request for the last slot that is durable in the state machine's own store. */
    private record RequestStored() implements Task {
        @Override
        public void run(Applier apply) {
            apply.captureNanos = 0;
            apply.afterFlush(() ->
                    apply.mailbox.add(new Stored(apply.snapshots.execution().durableSlot())));
        }
    }

    /** Reports that this slot is durable in the state machine's own store. */
    record Stored(long slot) implements LoopEvent<ExecutionEvents> {
        @Override
        public void deliverTo(ExecutionEvents loop) {
            loop.onStored(slot);
        }
    }

    /** A request for the ids of the open sessions. */
    private record RequestSessions() implements Task {
        @Override
        public void run(Applier apply) {
            apply.mailbox.add(new OpenSessions(apply.snapshots.execution().openSessions()));
        }
    }

    /** The sessions that were open after the last executed slot. */
    private record OpenSessions(List<Long> ids) implements LoopEvent<ExecutionEvents> {
        @Override
        public void deliverTo(ExecutionEvents loop) {
            loop.onOpenSessions(ids);
        }
    }

    /**
     * A request to restore a snapshot. The snapshot either came from another member, or is a local snapshot that has
     * become readable again.
     */
    private record Install(SnapshotStore.Id id) implements Task {
        @Override
        public void run(Applier apply) {
            apply.onInstall(id);
        }
    }

    /** Reports that a snapshot already covers all executed slots. */
    public record Unchanged(long slot) implements LoopEvent<ExecutionEvents> {
        @Override
        public void deliverTo(ExecutionEvents loop) {
            loop.onUnchanged(slot);
        }
    }

    /** Reports that the state machine failed to capture its state. */
    public record NotCaptured(long slot, RuntimeException why) implements LoopEvent<ExecutionEvents> {
        @Override
        public void deliverTo(ExecutionEvents loop) {
            loop.onNotCaptured(slot, why);
        }
    }

    /** Reports a read whose result must not be returned, for example because the lease ended while the read ran. */
    public record ReadDiscarded(ReadTask read) implements LoopEvent<ExecutionEvents> {
        @Override
        public void deliverTo(ExecutionEvents loop) {
            loop.onReadDiscarded(read);
        }
    }

    /** Reports that the state machine was restored from this snapshot. */
    public record Installed(SnapshotRestorer.Restored snapshot) implements LoopEvent<ExecutionEvents> {
        @Override
        public void deliverTo(ExecutionEvents loop) {
            loop.onInstalled(snapshot);
        }
    }

    /** Reports that a witness has stored this snapshot. */
    public record Kept(SnapshotRestorer.Restored snapshot) implements LoopEvent<ExecutionEvents> {
        @Override
        public void deliverTo(ExecutionEvents loop) {
            loop.onKept(snapshot);
        }
    }

    /** Reports that this snapshot was not restored, because it is obsolete or unreadable. The state is unchanged. */
    public record NotInstalled(SnapshotStore.Id id) implements LoopEvent<ExecutionEvents> {
        @Override
        public void deliverTo(ExecutionEvents loop) {
            loop.onNotInstalled(id);
        }
    }

    /** The maximum number of slots that are executed before progress is published. */
    private static final int PUBLISH_SLOTS = 64;

    /** After this time, results are sent and progress is published at the end of the next slot. */
    private static final long PUBLISH_NANOS = 5_000_000;

    private static final int SLOT_OVERHEAD_BYTES = 64;

    /** Abandoned reads are purged only when at least this many reads are waiting. */
    private static final int WAITING_MIN = 1_024;

    private final SlotExecution execution;
    private final SnapshotRestorer snapshots;
    private final CompletionSink completionSink;
    private final Mailbox<? extends ExecutionEvents> mailbox;
    private final Meters meters;
    private final LongSupplier nanoTime;
    private final ApplyStall stall;

    private final BatchQueue<Task> tasks = new BatchQueue<>();
    private volatile boolean stopping;
    private volatile boolean wakes = true;
    private volatile boolean hasWatches;
    private long readsUpTo; // the highest slot that a read has needed; owned by the loop
    private final AtomicLong backlogBytes = new AtomicLong();
    private volatile long executedUpTo;
    private volatile long keptUpTo; // on a witness, the last slot of the newest snapshot

    private volatile long executed; // written only by the apply thread
    private volatile ApplyProgress progress = ApplyProgress.NONE; // written only by the apply thread
    private volatile long applyNanos; // written only by the apply thread
    private volatile long captureNanos; // written only by the apply thread
    private volatile @Nullable LongAdder hostApplyNanos;
    private final AtomicReference<SnapshotStore.@Nullable Id> shortcut = new AtomicReference<>();
    private long shortcutSlot = Long.MAX_VALUE; // owned by the loop
    private long queuedUpTo; // the last slot that was queued; owned by the loop
    private long checkedSlot = -1; // the last executed slot at the last check that found work; owned by the loop

    // The following fields are owned by the apply thread.
    private final ApplyTurns<Task> turns = new ApplyTurns<>(new Runner());
    private long installed; // the last slot of the snapshot most recently restored in this run
    private final PriorityQueue<Read> waiting = new PriorityQueue<>(Comparator.comparingLong(Read::slot));
    private int waitingMax = WAITING_MIN;
    private long flushedNanos; // when the results were last sent, or the thread last began to work
    private StateMachine.@Nullable Context at; // the cached context for reads; valid until another slot is executed

    /**
     * Creates the applier.
     *
     * @param snapshots restores snapshots
     * @param executed the last slot that is already executed
     * @param completionSink receives the results of the commands
     * @param mailbox receives progress and other events for the loop
     * @param meters record the time that each slot takes
     */
    public Applier(
            SlotExecution execution,
            SnapshotRestorer snapshots,
            long executed,
            CompletionSink completionSink,
            Mailbox<? extends ExecutionEvents> mailbox,
            Meters meters,
            LongSupplier nanoTime,
            ApplyStall stall) {
        this.stall = stall;
        this.nanoTime = nanoTime;
        this.execution = execution;
        this.snapshots = snapshots;
        this.completionSink = completionSink;
        this.executed = executed;
        this.executedUpTo = executed;
        this.mailbox = mailbox;
        this.meters = meters;
    }

    // ---- called by the event loop

    public void execute(long slot, Value value) {
        backlogBytes.addAndGet(value.bytes() + SLOT_OVERHEAD_BYTES);
        queuedUpTo = slot;
        long nowNanos = nanoTime.getAsLong();
        stall.onQueued(slot, nowNanos);
        tasks.add(new Execute(slot, value, nowNanos));
    }

    /**
     * Runs a read once the given slot is executed. If the read's result must not be returned (for example because the
     * lease has ended), the loop receives {@link ReadDiscarded}.
     */
    public void read(long slot, ReadTask read, BooleanSupplier mayRespond) {
        readsUpTo = Math.max(readsUpTo, slot);
        tasks.add(new Read(slot, read, mayRespond));
    }

    /** {@return whether a watch or a read may be waiting for the execution of a slot after this one} */
    public boolean isAwaitedAfter(long slot) {
        return hasWatches || readsUpTo > slot;
    }

    /** Runs a watch's query now, and again after each change. A watch that has ended is removed. */
    public void watch(Watches.WatchedQuery watchedQuery) {
        tasks.add(new BeginWatch(watchedQuery));
    }

    /** Runs a task on the apply thread, between two slots. */
    public void run(Runnable work) {
        tasks.add(new Other(work));
    }

    /** Like {@link #run}, and passes the context of the last executed slot to the task. */
    public void runAt(Consumer<StateMachine.Context> work) {
        run(() -> work.accept(at()));
    }

    /**
     * Queues a task that runs before any task that is queued later. The apply thread is not woken just for this task,
     * unless {@link #flushLazyTasks} is called.
     */
    public void runBeforeNext(Runnable work) {
        tasks.addLazily(new Other(work));
    }

    /**
     * Ensures that the next handoff to the apply thread includes the tasks from {@link #runBeforeNext}. Also makes a
     * slot that has been running since the last call send its finished results. Called while the group is active.
     */
    public void flushLazyTasks() {
        tasks.markUrgent();
        long finished = executed;
        if (finished < queuedUpTo && finished == checkedSlot) {
            completionSink.hurry();
            stall.onLongSlot();
        }
        checkedSlot = finished < queuedUpTo ? finished : -1;
    }

    /**
     * Requests a capture of the state for a snapshot.
     *
     * @param writer receives the state, unless {@link ExecutionEvents#onUnchanged} or {@link
     *     ExecutionEvents#onNotCaptured} is reported instead
     * @param above the state is captured only if a slot after this one has been executed
     */
    public void capture(Consumer<CapturedState> writer, long above) {
        tasks.add(new Capture(writer, above));
    }

    /** {@return whether this node is a witness} */
    public boolean isWitness() {
        return snapshots.execution().isWitness();
    }

    /**
     * Sets the state at startup. Must be called before the thread starts.
     *
     * @param snapshot the slot of the snapshot that the node has
     * @param replayNanos how long the replay of the slots after that snapshot took
     */
    public void begin(long snapshot, long replayNanos) {
        keptUpTo = snapshot;
        applyNanos = replayNanos;
    }

    /** Adds {@link #applyNanos} to a total for all groups of a host. Must be called before a slot is queued. */
    public void addApplyNanosTo(LongAdder total) {
        total.add(applyNanos);
        hostApplyNanos = total;
    }

    /** {@return the total time spent executing slots, including the replay at startup} Any thread may call this. */
    public long applyNanos() {
        return applyNanos;
    }

    /** {@return how long the last capture of the state and flush of the store took} Any thread may call this. */
    public long captureNanos() {
        return captureNanos;
    }

    /**
     * {@return the last executed slot; on a witness, the last slot of its newest snapshot} Another member's snapshot is
     * useful to this node only if the snapshot ends after this slot. Any thread may call this.
     */
    public long covered() {
        return isWitness() ? keptUpTo : executedUpTo;
    }

    /** Lets a witness accept another snapshot of a slot whose snapshot its disk has lost. */
    public void forgetKept(long slot) {
        run(() -> keptUpTo = keptUpTo == slot ? slot - 1 : keptUpTo);
    }

    /** {@return whether the state machine uses timers or session-end events} */
    public boolean usesEvents() {
        return snapshots.execution().usesEvents();
    }

    /** {@return whether the state machine has a store of its own} */
    public boolean isDurable() {
        return snapshots.execution().isDurable();
    }

    /** {@return whether the state machine's snapshots are saved directories} */
    public boolean savesDirectories() {
        return snapshots.execution().savesDirectories();
    }

    /** Requests the last durable slot of the state machine's own store. The response is {@link Stored}. */
    public void requestStored() {
        tasks.add(new RequestStored());
    }

    /** Requests the ids of the open sessions. The response is {@link ExecutionEvents#onOpenSessions}. */
    public void requestSessions() {
        tasks.add(new RequestSessions());
    }

    /** Requests that a snapshot be restored. The response is {@link Installed} or {@link NotInstalled}. */
    public void install(SnapshotStore.Id id) {
        if (id.slot() >= shortcutSlot && shortcut.compareAndSet(null, id)) {
            run(this::takeShortcut);
        } else {
            tasks.add(new Install(id));
        }
    }

    /**
     * Declares that a snapshot that reaches this slot is only a shortcut for slots that the node can also get from a
     * log. Such a snapshot overtakes the queued slots.
     *
     * @param slot {@link Long#MAX_VALUE} if no shortcut is expected
     */
    public void expectShortcut(long slot) {
        shortcutSlot = slot;
    }

    /**
     * Sets whether the apply thread wakes the event loop after executing slots. If it does not, the loop sees the
     * progress in its next turn.
     */
    public void wakeLoop(boolean isWanted) {
        if (wakes != isWanted) {
            wakes = isWanted;
        }
    }

    /** Passes the queued tasks to the apply thread. */
    public void flush() {
        tasks.push();
    }

    /** {@return the bytes of the slots that wait to be executed} Any thread may call this. */
    public long backlogBytes() {
        return backlogBytes.get();
    }

    /** {@return the measurement of a stall of the state machine} Any thread may read it. */
    public ApplyStall stall() {
        return stall;
    }

    /** {@return the last finished slot and its times} Any thread may call this. */
    public ApplyProgress progress() {
        return progress;
    }

    /** {@return the last executed slot that was published} Any thread may call this. */
    public long executedUpTo() {
        return executedUpTo;
    }

    /**
     * {@return the last executed slot, even if it is not published yet} Progress is published only every few slots. Any
     * thread may call this.
     */
    public long finishedUpTo() {
        return executed;
    }

    /**
     * {@return the slot to report to callers, which is normally the last executed slot} A caller may already have
     * received a result from a slot that is still being executed. In that case, this method returns that unfinished
     * slot, so that the caller never sees a slot earlier than the one that produced its result. Any thread may call
     * this.
     */
    public long shownUpTo() {
        return Math.max(executed, completionSink.respondedUpTo());
    }

    /** Stops the thread after the current task, and abandons the queued tasks. Any thread may call this. */
    public void finish() {
        stopping = true;
        tasks.finish();
    }

    // ---- called by the apply thread

    @Override
    public boolean runsApplicationCode() {
        return true;
    }

    @Override
    public boolean mayTouchStorage(Thread thread) {
        return isDurable() || savesDirectories() || ApplicationCode.isIn(thread, SnapshotRestorer.class);
    }

    @Override
    public boolean step() {
        boolean more = turns.hasBacklog() || tasks.await(0);
        work(Integer.MAX_VALUE);
        return more && !stopping;
    }

    /** {@return whether tasks were passed to the apply thread and not yet taken} Any thread may call this. */
    public boolean hasTasks() {
        return !tasks.isEmpty();
    }

    /** {@return whether any task is waiting to run} */
    public boolean hasWork() {
        return turns.hasBacklog() || !tasks.isEmpty();
    }

    /** Runs one turn of at most {@code most} waiting tasks. */
    public void work(int most) {
        flushedNanos = nanoTime.getAsLong();
        stall.onRunning(flushedNanos);
        try {
            runTasks(most);
        } finally {
            stall.onIdle();
        }
    }

    private void runTasks(int most) {
        turns.runTurn(tasks.poll(), most, flushedNanos);
        completionSink.flush();
        publish();
        meters.reportFsyncs();
        Watches watches = snapshots.execution().watches();
        if (hasWatches == watches.isEmpty()) {
            hasWatches = !watches.isEmpty();
            mailbox.poke();
        }
        if (hasWatches) { // watches run last, so that they do not delay commands
            watches.reevaluate(this::at, turns);
        }
    }

    private void onExecute(long slot, Value value, long queuedNanos) {
        backlogBytes.addAndGet(-(value.bytes() + SLOT_OVERHEAD_BYTES));
        takeShortcut();
        if (slot <= installed) {
            return; // a restored snapshot covers this slot; the loop queued the slot before it learned of the snapshot
        }
        if (slot != executed + 1) {
            throw new IllegalStateException("slot " + slot + " is out of order: the last executed slot is " + executed);
        }
        Meters.TimerSample sample = meters.apply();
        long startNanos = nanoTime.getAsLong();
        stall.onProgress(startNanos);
        completionSink.executes(slot);
        execution.execute(slot, value, completionSink);
        meters.applied(sample, slot, value);
        long nowNanos = nanoTime.getAsLong();
        addApplyNanos(nowNanos - startNanos);
        progress = progress.after(slot, snapshots.execution().appliedCommands(), queuedNanos, startNanos, nowNanos);
        stall.onFinished(slot, nowNanos);
        executed = slot;
        runWaiting();
        if (executed % PUBLISH_SLOTS == 0 || nowNanos - flushedNanos >= PUBLISH_NANOS) {
            flushedNanos = nowNanos;
            completionSink.flush();
            publish();
        }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the apply thread writes.
    private void addApplyNanos(long nanos) {
        applyNanos += nanos;
        LongAdder total = hostApplyNanos;
        if (total != null) {
            total.add(nanos);
        }
    }

    private void takeShortcut() {
        SnapshotStore.Id id = shortcut.get();
        if (id != null) {
            shortcut.set(null);
            onInstall(id);
        }
    }

    private void runWaiting() {
        while (!waiting.isEmpty() && waiting.peek().slot() <= executed) {
            runOrDefer(waiting.remove());
            turns.lap();
        }
    }

    private void runOrDefer(Read read) {
        if (turns.hasRoom()) {
            runRead(read);
        } else {
            defer(read);
        }
    }

    private void defer(Read read) {
        turns.defer(read.read().caller(), () -> runRead(read));
    }

    private void runRead(Read read) {
        if (!read.read().run(at(), read.mayRespond())) {
            mailbox.add(new ReadDiscarded(read.read()));
        }
    }

    private StateMachine.Context at() {
        StateMachine.Context now = at;
        if (now == null || now.slot() != executed) {
            now = snapshots.execution().at(executed);
            at = now;
        }
        return now;
    }

    /** Flushes the store, and then runs an action on the apply thread. Commands continue meanwhile. */
    private void afterFlush(Runnable action) {
        long startNanos = nanoTime.getAsLong();
        CompletableFuture<?> flush = snapshots.execution().requestFlush();
        if (flush == null) {
            action.run();
            return;
        }
        CompletableFuture<?> unused = flush.whenComplete((result, failure) -> {
            long flushNanos = nanoTime.getAsLong() - startNanos;
            LoopEvent<ExecutionEvents> flushed = loop -> run(() -> {
                flush.join(); // A failed flush stops the member.
                captureNanos = flushNanos;
                action.run();
            });
            mailbox.add(flushed);
        });
    }

    private void onCapture(Consumer<CapturedState> writer, long above) {
        if (executed <= Math.max(0, above)) {
            mailbox.add(new Unchanged(executed));
            return;
        }
        long startNanos = nanoTime.getAsLong() - captureNanos; // includes the flush
        CapturedState captured;
        stall.onCapturing(true);
        try {
            captured = snapshots.execution().capture(executed);
        } catch (StoreFailedException e) {
            throw e;
        } catch (RuntimeException e) {
            LOG.warn(
                    "`{}` of the state machine threw after slot {}; the node continues without a new snapshot",
                    savesDirectories() ? "save" : "snapshot",
                    executed,
                    e);
            mailbox.add(new NotCaptured(executed, e));
            return;
        } catch (Error e) {
            throw ApplicationFailure.ofError("`snapshot` threw after slot " + executed, e);
        } finally {
            stall.onProgress(nanoTime.getAsLong()); // first, so that no command is blamed for this time
            stall.onCapturing(false);
        }
        captureNanos = nanoTime.getAsLong() - startNanos;
        writer.accept(captured);
    }

    private void onInstall(SnapshotStore.Id id) {
        boolean isKept = isWitness() && id.slot() > keptUpTo;
        if (id.slot() <= executed && !isKept) {
            mailbox.add(new NotInstalled(id));
            return;
        }
        SnapshotRestorer.Restored restored;
        try {
            if (id.slot() <= executed) {
                restored = snapshots.keep(id);
                keptUpTo = id.slot();
                mailbox.add(new Kept(restored));
                return;
            }
            restored = snapshots.restore(id);
        } catch (StorageException e) {
            LOG.warn("a snapshot cannot be used, so the state machine is unchanged: {}", e.getMessage());
            mailbox.add(new NotInstalled(id));
            return;
        }
        LOG.info("restored a snapshot of slot {}, {} bytes; was at slot {}", id.slot(), id.bytes(), executed);
        completionSink.skipped(); // before any command after the snapshot is executed
        progress = progress.skippedTo(id.slot(), nanoTime.getAsLong());
        stall.onFinished(id.slot(), progress.finishedNanos());
        executed = id.slot();
        installed = executed;
        keptUpTo = executed;
        runWaiting();
        mailbox.add(new Installed(restored)); // before the slot is published: see EventLoop.deliverEvents
        publish();
    }

    /**
     * Queues a read until its slot is executed. The slot may be executed much later or never. Abandoned reads would
     * pile up in the meantime, so they are purged.
     */
    private void await(Read read) {
        if (waiting.size() >= waitingMax) {
            waiting.removeIf(other -> other.read().isDone());
            waitingMax = Math.max(WAITING_MIN, 2 * waiting.size());
        }
        waiting.add(read);
    }

    /** {@return the number of reads that wait for their slot} Call this only after the thread has ended. */
    public int waitingReads() {
        return waiting.size();
    }

    private void publish() {
        if (executedUpTo != executed) {
            executedUpTo = executed;
            if (wakes) {
                mailbox.poke();
            }
        }
    }
}
