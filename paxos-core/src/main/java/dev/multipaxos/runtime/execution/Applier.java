package dev.multipaxos.runtime.execution;

import dev.multipaxos.StateMachine;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.loop.Handover;
import dev.multipaxos.runtime.loop.InterruptFlag;
import dev.multipaxos.runtime.loop.Job;
import dev.multipaxos.runtime.loop.Mail;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.Meters;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs the state machine: executes chosen slots in order, and each read as soon as its slot is executed. The loop says many
 * things and hands them over once a turn; the progress goes back as one number.
 *
 * <p>What waits here is bounded by the loop, which stops taking values off the wire while {@link #backlogBytes} is too large.
 */
public final class Applier implements Job {
    private static final Logger LOG = NodeLog.of(Applier.class);

    /** What the loop hands over. */
    private interface Task {
        void run(Applier apply);
    }

    /** A chosen slot. */
    private record Execute(long slot, Value value) implements Task {
        @Override
        public void run(Applier apply) {
            apply.onExecute(slot, value);
        }
    }

    /** A read that may run once this slot is executed. */
    private record Read(long slot, ReadTask read, BooleanSupplier mayAnswer) implements Task {
        @Override
        public void run(Applier apply) {
            if (slot <= apply.executed) {
                apply.answer(this);
            } else {
                apply.await(this);
            }
        }
    }

    /** Something else that is to be done on this thread. */
    private record Other(Runnable work) implements Task {
        @Override
        public void run(Applier apply) {
            work.run();
        }
    }

    /** A snapshot is wanted of what is executed by now, if that is above this slot. */
    private record Capture(Consumer<CapturedState> writer, long above) implements Task {
        @Override
        public void run(Applier apply) {
            apply.onCapture(writer, above);
        }
    }

    /** The slot is wanted that the state machine's own store cannot lose. */
    private record AskStored() implements Task {
        @Override
        public void run(Applier apply) {
            apply.mailbox.add(new Stored(apply.snapshots.execution().durableSlot()));
        }
    }

    /** The state machine's own store cannot lose this slot any more. */
    record Stored(long slot) implements Mail<ExecutionEvents> {
        @Override
        public void deliverTo(ExecutionEvents loop) {
            loop.onStored(slot);
        }
    }

    /** The ids of the open sessions are wanted. */
    private record AskSessions() implements Task {
        @Override
        public void run(Applier apply) {
            apply.mailbox.add(new OpenSessions(apply.snapshots.execution().openSessions()));
        }
    }

    /** The sessions that were open behind the slot that was executed last. */
    private record OpenSessions(List<Long> ids) implements Mail<ExecutionEvents> {
        @Override
        public void deliverTo(ExecutionEvents loop) {
            loop.onOpenSessions(ids);
        }
    }

    /** A snapshot came from a member, or one of this node's own can be read again. */
    private record Install(SnapshotStore.Id id) implements Task {
        @Override
        public void run(Applier apply) {
            apply.onInstall(id);
        }
    }

    /** There is a snapshot of all that is executed. */
    public record Unchanged(long slot) implements Mail<ExecutionEvents> {
        @Override
        public void deliverTo(ExecutionEvents loop) {
            loop.onUnchanged(slot);
        }
    }

    /** The state machine has failed to capture its state. */
    public record NotCaptured(long slot, RuntimeException why) implements Mail<ExecutionEvents> {
        @Override
        public void deliverTo(ExecutionEvents loop) {
            loop.onNotCaptured(slot, why);
        }
    }

    /** A read was run, and must not be answered with what it found. */
    public record NotAnswered(ReadTask read) implements Mail<ExecutionEvents> {
        @Override
        public void deliverTo(ExecutionEvents loop) {
            loop.onNotAnswered(read);
        }
    }

    /** The state machine is what such a snapshot says. */
    public record Installed(SnapshotRestorer.Restored snapshot) implements Mail<ExecutionEvents> {
        @Override
        public void deliverTo(ExecutionEvents loop) {
            loop.onInstalled(snapshot);
        }
    }

    /** A witness keeps such a snapshot. */
    public record Kept(SnapshotRestorer.Restored snapshot) implements Mail<ExecutionEvents> {
        @Override
        public void deliverTo(ExecutionEvents loop) {
            loop.onKept(snapshot);
        }
    }

    /** Such a snapshot was not restored: it is not needed any more, or cannot be read. Nothing was changed. */
    public record NotInstalled(SnapshotStore.Id id) implements Mail<ExecutionEvents> {
        @Override
        public void deliverTo(ExecutionEvents loop) {
            loop.onNotInstalled(id);
        }
    }

    /** Progress is published at least once in so many slots. */
    private static final int PUBLISH_SLOTS = 64;

    private static final int SLOT_OVERHEAD_BYTES = 64;

    /** Reads that were given up are looked for when at least so many wait. */
    private static final int WAITING_MIN = 1_024;

    private final SlotExecution execution;
    private final SnapshotRestorer snapshots;
    private final Awaiting awaiting;
    private final Mailbox<? extends ExecutionEvents> mailbox;
    private final Meters meters;

    private final Handover<Task> tasks = new Handover<>();
    private volatile boolean stopping;
    private volatile boolean wakes = true;
    private final AtomicLong backlogBytes = new AtomicLong();
    private volatile long executedUpTo;
    private volatile long keptUpTo; // by a witness: the end of the newest snapshot

    private volatile long executed; // set by this thread alone

    // this thread's
    private final ArrayDeque<Task> taken = new ArrayDeque<>();
    private long installed; // the end of the last snapshot that was restored in this life
    private final PriorityQueue<Read> waiting = new PriorityQueue<>(Comparator.comparingLong(Read::slot));
    private int waitingMax = WAITING_MIN;
    private StateMachine.@Nullable Context at; // for reads, of the slot that it names

    /**
     * Begins.
     *
     * @param execution what executes
     * @param snapshots restores a snapshot
     * @param executed the last slot that is executed already
     * @param awaiting are told what becomes of their commands
     * @param mailbox where progress is told
     * @param meters want to know how long a slot takes
     */
    public Applier(
            SlotExecution execution,
            SnapshotRestorer snapshots,
            long executed,
            Awaiting awaiting,
            Mailbox<? extends ExecutionEvents> mailbox,
            Meters meters) {
        this.execution = execution;
        this.snapshots = snapshots;
        this.awaiting = awaiting;
        this.executed = executed;
        this.executedUpTo = executed;
        this.mailbox = mailbox;
        this.meters = meters;
    }

    // ---- the loop says

    public void execute(long slot, Value value) {
        backlogBytes.addAndGet(value.bytes() + SLOT_OVERHEAD_BYTES);
        tasks.say(new Execute(slot, value));
    }

    /** Runs a read once a slot is executed; it comes back as {@link NotAnswered} if it may not answer then. */
    public void read(long slot, ReadTask read, BooleanSupplier mayAnswer) {
        tasks.say(new Read(slot, read, mayAnswer));
    }

    /** Has a question asked now, and again when something has changed; one that is over is forgotten. */
    public void watch(Watches.Question question) {
        run(() -> {
            if (question.look(at())) {
                snapshots.execution().watches().add(null, question);
            } else {
                snapshots.execution().watches().remove(null, question);
            }
        });
    }

    /** Has something done between two slots. */
    public void run(Runnable work) {
        tasks.say(new Other(work));
    }

    /** Has something done before whatever is said next. The thread is not woken for it, unless by {@link #hurry}. */
    public void runBeforeNext(Runnable work) {
        tasks.mention(new Other(work));
    }

    /** What waits for the next thing to be said goes with the next hand-over in any case. Now and then. */
    public void hurry() {
        tasks.hurry();
    }

    /**
     * Wants the state, to make a snapshot of it.
     *
     * @param writer gets it, unless {@link ExecutionEvents#onUnchanged} or {@link ExecutionEvents#onNotCaptured} says why not
     * @param above the slot above which something must have been executed
     */
    public void capture(Consumer<CapturedState> writer, long above) {
        tasks.say(new Capture(writer, above));
    }

    /** {@return whether this node keeps the log only, and the snapshots of others} */
    public boolean isWitness() {
        return snapshots.execution().isWitness();
    }

    /** Begins with a snapshot of this slot. Before the thread runs. */
    public void begin(long snapshot) {
        keptUpTo = snapshot;
    }

    /** {@return a member's snapshot is of use here if it ends behind this slot; any thread} */
    public long covered() {
        return isWitness() ? keptUpTo : executedUpTo;
    }

    /** {@return whether the state machine does something with timers or ended sessions} */
    public boolean usesEvents() {
        return snapshots.execution().usesEvents();
    }

    /** {@return whether the state machine has a store of its own} */
    public boolean isDurable() {
        return snapshots.execution().isDurable();
    }

    /** Wants to know what the state machine's own store cannot lose; answered by {@link Stored}. */
    public void askStored() {
        tasks.say(new AskStored());
    }

    /** Wants to know which sessions are open; answered by {@link ExecutionEvents#onOpenSessions}. */
    public void askSessions() {
        tasks.say(new AskSessions());
    }

    /** Wants a snapshot to be restored; answered by {@link Installed}, or by {@link NotInstalled}. */
    public void install(SnapshotStore.Id id) {
        tasks.say(new Install(id));
    }

    /** Says whether the loop is woken when more is executed. If not, it finds that out in its next turn. */
    public void wakeLoop(boolean isWanted) {
        if (wakes != isWanted) {
            wakes = isWanted;
        }
    }

    /** Hands over what was said. */
    public void handOver() {
        tasks.push();
    }

    /** {@return the bytes of the slots that wait to be executed; any thread} */
    public long backlogBytes() {
        return backlogBytes.get();
    }

    /** {@return the last slot that is executed; any thread} */
    public long executedUpTo() {
        return executedUpTo;
    }

    /** {@return the same, also of slots that are not told of yet: they are, some at a time; any thread} */
    public long finishedUpTo() {
        return executed;
    }

    /**
     * {@return the same, or the slot that is being executed if a caller knows it already; any thread} Nobody who has an
     * answer must be shown an earlier slot.
     */
    public long shownUpTo() {
        return Math.max(executed, awaiting.answeredUpTo());
    }

    /** Ends the thread after what it is executing; what waits is left. Any thread. */
    public void finish() {
        stopping = true;
        tasks.finish();
    }

    // ---- this thread

    @Override
    public boolean runsApplicationCode() {
        return true;
    }

    @Override
    public boolean mayTouchStorage(Thread thread) {
        return isDurable() || ApplicationCode.isIn(thread, SnapshotRestorer.class);
    }

    @Override
    public boolean step() {
        boolean more = tasks.take(taken, 0);
        workOff(Integer.MAX_VALUE);
        return more && !stopping;
    }

    /** {@return whether something was handed over and not taken yet; any thread} */
    public boolean hasTasks() {
        return !tasks.isEmpty();
    }

    /** {@return whether something waits to be done} */
    public boolean hasWork() {
        return !taken.isEmpty() || !tasks.isEmpty();
    }

    /** Does what waits, in order, but no more than so many things. */
    public void work(int most) {
        tasks.poll(taken);
        workOff(most);
    }

    private void workOff(int most) {
        for (int left = Math.min(most, taken.size()); left > 0 && !stopping; left--) {
            taken.remove().run(this);
            Thread.interrupted(); // a query or a callback may have left it set, and the next file would be closed by it
        }
        awaiting.flush();
        publish();
        meters.tellForces();
        Watches watches = snapshots.execution().watches();
        if (!watches.isEmpty()) { // last: commands do not wait for them
            watches.look(at());
        }
    }

    private void onExecute(long slot, Value value) {
        backlogBytes.addAndGet(-(value.bytes() + SLOT_OVERHEAD_BYTES));
        if (slot <= installed) {
            return; // handed over before the loop knew of the snapshot, in which it is
        }
        if (slot != executed + 1) {
            throw new IllegalStateException("slot " + slot + " came to be executed after slot " + executed);
        }
        Meters.Begun begun = meters.apply();
        awaiting.executes(slot);
        execution.execute(slot, value, awaiting);
        meters.applied(begun, slot, value);
        executed = slot;
        runWaiting();
        if (executed % PUBLISH_SLOTS == 0) {
            awaiting.flush();
            publish();
        }
    }

    private void runWaiting() {
        while (!waiting.isEmpty() && waiting.peek().slot() <= executed) {
            answer(waiting.remove());
        }
    }

    private void answer(Read read) {
        if (!read.read().run(at(), read.mayAnswer())) {
            mailbox.add(new NotAnswered(read.read()));
        }
        InterruptFlag.clear();
    }

    private StateMachine.Context at() {
        StateMachine.Context now = at;
        if (now == null || now.slot() != executed) {
            now = snapshots.execution().at(executed);
            at = now;
        }
        return now;
    }

    private void onCapture(Consumer<CapturedState> writer, long above) {
        if (executed <= Math.max(0, above)) {
            mailbox.add(new Unchanged(executed));
            return;
        }
        CapturedState captured;
        try {
            captured = snapshots.execution().capture(executed);
        } catch (RuntimeException e) {
            LOG.warn(
                    "`snapshot` of the state machine threw behind slot {}; the node goes on without a new snapshot",
                    executed,
                    e);
            mailbox.add(new NotCaptured(executed, e));
            return;
        }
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
            LOG.warn("a snapshot cannot be used, and the state machine stays as it is: {}", e.getMessage());
            mailbox.add(new NotInstalled(id));
            return;
        }
        LOG.info("restored a snapshot of slot {}, {} bytes; was at slot {}", id.slot(), id.bytes(), executed);
        awaiting.skipped(); // before any command is executed behind it
        executed = id.slot();
        installed = executed;
        keptUpTo = executed;
        runWaiting();
        mailbox.add(new Installed(restored)); // before the number shows it: see EventLoop.turn
        publish();
    }

    /** Keeps a read for its slot, which may be long in coming, or never come: those given up meanwhile must not pile up. */
    private void await(Read read) {
        if (waiting.size() >= waitingMax) {
            waiting.removeIf(other -> other.read().isOver());
            waitingMax = Math.max(WAITING_MIN, 2 * waiting.size());
        }
        waiting.add(read);
    }

    /** {@return how many reads wait for their slot; only when the thread has ended} */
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
