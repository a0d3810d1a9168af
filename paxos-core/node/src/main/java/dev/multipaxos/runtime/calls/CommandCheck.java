package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.base.loop.BatchQueue;
import dev.multipaxos.runtime.base.loop.Job;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.calls.Permission.Denial;
import dev.multipaxos.runtime.state.execution.ApplyStall;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Validates the commands that clients and members send, before the commands enter the log. This member must be able to
 * decode each command, and a sending client must be authorized. Codecs and authorizers are application code and may be
 * slow or block, so they run on a separate thread while the event loop continues. The commands wait in a {@link
 * CommandQueue} that this thread owns. Queued work has already been counted against its {@link RequestBudget}.
 */
public final class CommandCheck implements Job {

    /**
     * The stack size of the thread that checks commands: half of the default. If a deeply nested command can be decoded
     * with this smaller stack, any thread can decode the command after it is chosen. This holds even at startup, when
     * code is not yet compiled and stack frames are larger.
     */
    public static final int STACK_BYTES = 512 << 10;

    /** At most this many commands are checked at once, because they may cost more than the earlier ones. */
    private static final int PART_COMMANDS_MAX = 64;

    /** Checks commands. */
    interface Checker {
        /** Runs on the check thread, and must not throw. */
        Result perform(QueuedCommands part);

        /** Handles a run that has waited too long for its check, on the event loop. */
        void onRefused(QueuedCommands part);
    }

    /** Receives the result of an authorization check. */
    interface Permitted {
        /**
         * Handles the application's decision, on the event loop.
         *
         * @param refusal the reason for a denial; null if the action is allowed
         * @param leading whether this node is now the leader
         * @param leader the leader's id, or 0
         */
        void onDecision(@Nullable Denial refusal, boolean leading, int leader);
    }

    /** The result of a check, to be delivered on the event loop. */
    interface Result {
        void deliver(boolean leading, int leader);
    }

    /** The event that carries the result of a check back to the event loop. */
    public static final class Checked implements LoopEvent<CallEvents> {
        private final Result result;

        private Checked(Result result) {
            this.result = result;
        }

        @Override
        public void deliverTo(CallEvents loop) {
            loop.onChecked(this);
        }

        /**
         * Delivers the result, on the event loop.
         *
         * @param leading whether this node is now the leader
         * @param leader the leader's id, or 0
         */
        public void deliver(boolean leading, int leader) {
            result.deliver(leading, leader);
        }
    }

    private final Mailbox<? extends CallEvents> mailbox;
    private final LongSupplier clock;
    private final BatchQueue<Runnable> queue = new BatchQueue<>();
    private final CommandCosts costs = new CommandCosts();
    private final CommandQueue waiting = new CommandQueue(
            costs,
            part -> report((leading, leader) -> part.checker().onRefused(part)),
            frame -> report((leading, leader) -> frame.onDelayed()));
    private volatile boolean hasWaiting;
    private volatile boolean stopping;

    private volatile boolean isRunning;
    private volatile long progressNanos; // when a check last ended, or work last arrived while there was none
    private boolean hasUnflushed; // owned by the event loop

    public CommandCheck(Mailbox<? extends CallEvents> mailbox, LongSupplier clock) {
        this.mailbox = mailbox;
        this.clock = clock;
    }

    // ---- called by the event loop

    /** Queues commands for validation. */
    void add(QueuedCommands entry, Checker checker) {
        entry.checkBy(checker);
        hasUnflushed = true;
        queue.add(() -> waiting.add(entry));
    }

    /** Queues an authorization check, which passes the commands. {@code refusal} returns the denial, or null. */
    void authorize(Supplier<@Nullable Denial> refusal, Permitted receiver) {
        hasUnflushed = true;
        queue.add(() -> {
            Denial why = refusal.get();
            report((leading, leader) -> receiver.onDecision(why, leading, leader));
        });
    }

    /** Passes the queued checks to the validation thread. */
    public void flush() {
        if (hasUnflushed && !isBusy()) {
            progressNanos = clock.getAsLong();
        }
        hasUnflushed = false;
        queue.push();
    }

    private boolean isBusy() {
        return hasWork() || isRunning;
    }

    /** {@return whether checks have made no progress for as long as a hung state machine} Any thread may call this. */
    public boolean hangs(long nowNanos) {
        return stallNanos(nowNanos) >= ApplyStall.HANG_NANOS;
    }

    /** {@return for how long checks have made no progress; -1 if there are none} Any thread may call this. */
    public long stallNanos(long nowNanos) {
        return isBusy() ? Math.max(0, nowNanos - progressNanos) : -1;
    }

    /** Stops the validation thread after it has finished the current check. Any thread may call this. */
    public void finish() {
        stopping = true;
        queue.finish();
    }

    // ---- called by the check thread

    @Override
    public boolean step() {
        boolean more = hasWaiting || queue.await(0);
        workOff();
        return more && !stopping;
    }

    /** {@return whether checks are queued} */
    public boolean hasWork() {
        return (hasWaiting && !stopping) || !queue.isEmpty();
    }

    /** Runs queued checks for about one turn, without waiting for more. */
    public void workOff() {
        isRunning = true;
        for (Runnable task : queue.poll()) {
            if (!stopping) {
                task.run();
            }
        }
        long nowNanos = clock.getAsLong();
        waiting.review(0, nowNanos);
        for (long startNanos = nowNanos; !stopping && nowNanos - startNanos < CommandQueue.TURN_NANOS; ) {
            QueuedCommands part =
                    waiting.poll(PART_COMMANDS_MAX, Integer.MAX_VALUE, CommandQueue.TURN_NANOS, 0, nowNanos);
            if (part == null) {
                break;
            }
            report(part.checker().perform(part));
            long tookNanos = clock.getAsLong() - nowNanos;
            costs.add(part.session(), tookNanos / part.count(), nowNanos);
            nowNanos += tookNanos;
        }
        hasWaiting = !waiting.isEmpty();
        progressNanos = nowNanos;
        isRunning = false;
    }

    private void report(Result result) {
        Thread.interrupted(); // a codec may have left the interrupt flag set
        mailbox.add(new Checked(result));
    }
}
