package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.calls.Permission.Denial;
import dev.multipaxos.runtime.loop.BatchQueue;
import dev.multipaxos.runtime.loop.Job;
import dev.multipaxos.runtime.loop.LoopEvent;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.wire.CommandReader;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Validates the commands that clients and members send, before the commands enter the log. This member must be able to
 * decode each command, and a sending client must be authorized. Codecs and authorizers are application code and may be
 * slow or block, so they run on a separate thread while the event loop continues. Commands arrive in frames, and the
 * validated frames are returned to the event loop in the order in which they were added, except that priority commands
 * pass the others. Queued work has already been counted against its {@link RequestBudget}.
 */
public final class CommandCheck implements Job {

    /**
     * The stack size of the thread that checks commands: half of the default. If a deeply nested command can be decoded
     * with this smaller stack, any thread can decode the command after it is chosen. This holds even at startup, when
     * code is not yet compiled and stack frames are larger.
     */
    public static final int STACK_BYTES = 512 << 10;

    /** Receives the validated commands of a frame. */
    public interface Receiver {
        /**
         * Handles the result of the validation, on the event loop.
         *
         * @param pieces the accepted and the rejected commands
         * @param leading whether this node still leads the term in which it received the commands
         * @param leader the leader's id, or 0
         */
        void onChecked(BatchSplitter pieces, boolean leading, int leader);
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

    /** A check that is queued for the validation thread. */
    private interface QueuedCheck {
        CheckResult perform();
    }

    /** The result of a check, to be delivered on the event loop. */
    private interface CheckResult {
        void deliver(boolean leading, int leader);
    }

    /** The event that carries the result of a check back to the event loop. */
    public static final class Checked implements LoopEvent<CallEvents> {
        private final CheckResult result;

        private Checked(CheckResult result) {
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

    /** Stands in the queue for a priority check, so that the thread wakes up. */
    private static final QueuedCheck WAKE = () -> (leading, leader) -> {};

    private final Mailbox<? extends CallEvents> mailbox;
    private final BatchQueue<QueuedCheck> queue = new BatchQueue<>();
    private final ArrayDeque<QueuedCheck> taken = new ArrayDeque<>(); // owned by the check thread
    private final Queue<QueuedCheck> passing = new ConcurrentLinkedQueue<>();
    private volatile boolean stopping;
    private long term; // the token of this node's term as leader, or 0; owned by the event loop

    public CommandCheck(Mailbox<? extends CallEvents> mailbox) {
        this.mailbox = mailbox;
    }

    // ---- called by the event loop

    /** Sets the token of this node's term as leader. A check's result is valid only in the term that queued it. */
    public void termChanged(long token) {
        term = token;
    }

    /** Queues commands for validation. */
    void add(
            boolean isPriority,
            CommandReader commands,
            int pieceBytesMax,
            BatchSplitter.CommandValidator commandValidator,
            Receiver receiver) {
        long queuedIn = term;
        add(isPriority, () -> {
            BatchSplitter pieces = BatchSplitter.of(commands, pieceBytesMax, commandValidator);
            return (leading, leader) -> receiver.onChecked(pieces, leading && term == queuedIn, leader);
        });
    }

    /** Queues an authorization check. {@code refusal} returns the reason for a denial, or null. */
    void authorize(Supplier<@Nullable Denial> refusal, Permitted receiver) {
        queue.add(() -> {
            Denial why = refusal.get();
            return (leading, leader) -> receiver.onDecision(why, leading, leader);
        });
    }

    /**
     * Queues a task that must not throw. On the event loop, the receiver gets the task's result, and whether the term
     * in which the task was queued continues.
     */
    <T> void run(boolean isPriority, Supplier<T> task, BiConsumer<T, Boolean> receiver) {
        long queuedIn = term;
        add(isPriority, () -> {
            T result = task.get();
            return (leading, leader) -> receiver.accept(result, term == queuedIn);
        });
    }

    private void add(boolean isPriority, QueuedCheck check) {
        if (isPriority) {
            passing.add(check);
        }
        queue.add(isPriority ? WAKE : check);
    }

    /** Passes the queued checks to the validation thread. */
    public void flush() {
        queue.push();
    }

    /** Stops the validation thread after it has finished the current frame. Any thread may call this. */
    public void finish() {
        stopping = true;
        queue.finish();
    }

    // ---- called by the check thread

    @Override
    public boolean step() {
        boolean more = queue.take(taken, 0);
        work();
        return more && !stopping;
    }

    /** {@return whether checks are queued} */
    public boolean hasWork() {
        return !queue.isEmpty();
    }

    /** Runs the queued checks without waiting for more. */
    public void workOff() {
        queue.poll(taken);
        work();
    }

    private void work() {
        while (!taken.isEmpty() && !stopping) {
            QueuedCheck first = passing.poll();
            Checked checked = new Checked((first != null ? first : taken.remove()).perform());
            Thread.interrupted(); // a codec may have left the interrupt flag set
            mailbox.add(checked);
        }
    }
}
