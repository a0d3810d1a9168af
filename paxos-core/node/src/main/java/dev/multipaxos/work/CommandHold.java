package dev.multipaxos.work;

import dev.multipaxos.PaxosException;
import dev.multipaxos.util.Delays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Holds back the commands that a node, host or client proposes to one group, until the cursors of its earlier
 * subscriptions exist. A new cursor starts at the end of the log, so its subscription would miss a command that
 * overtook it. The commands keep their order. Thread-safe, and no method blocks.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The callback cannot fail.
public final class CommandHold {

    /** A place in the queue. */
    public sealed interface Entry {}

    /** The creation of a cursor. */
    public static final class Opening implements Entry {
        private final CommandHold hold;
        private final Runnable hurry;
        private final Runnable afterEnd;
        private boolean hasEnded; // guarded by the hold

        private Opening(CommandHold hold, Runnable hurry, Runnable afterEnd) {
            this.hold = hold;
            this.hurry = hurry;
            this.afterEnd = afterEnd;
        }

        /** {@return whether commands may be waiting for this cursor} */
        public boolean isAwaited() {
            synchronized (hold) {
                return !hasEnded && hold.commands > 0;
            }
        }

        /** Lets the later commands pass, because the cursor exists or will not be created. */
        public void end() {
            synchronized (hold) {
                hasEnded = true;
                hold.advance();
            }
            afterEnd.run();
        }
    }

    /** A command. Its future is true if it may pass, and false if its deadline has passed first. */
    private record Command(CompletableFuture<Boolean> passes) implements Entry {}

    private final SequencedSet<Entry> queue = new LinkedHashSet<>(); // guarded by this
    private int commands; // guarded by this

    CommandHold() {}

    /**
     * Adds an opening.
     *
     * @param hurry called when a command begins to wait and no other one does
     */
    synchronized Opening begin(Runnable hurry, Runnable afterEnd) {
        Opening opening = new Opening(this, hurry, afterEnd);
        queue.add(opening);
        return opening;
    }

    synchronized boolean isEmpty() {
        return queue.isEmpty();
    }

    /**
     * Holds a command back if necessary. Exactly one of the two actions then runs later, and neither may block.
     *
     * @return false if the caller must submit the command itself
     */
    public boolean offer(long timeoutNanos, Runnable submit, Consumer<PaxosException> fail) {
        Command command = new Command(new CompletableFuture<>());
        List<Entry> slow;
        synchronized (this) {
            if (queue.isEmpty()) {
                return false;
            }
            slow = commands++ == 0 ? List.copyOf(queue) : List.of();
            queue.add(command);
            command.passes().thenAccept(passes -> {
                if (passes) {
                    submit.run();
                } else {
                    remove(command);
                    fail.accept(new PaxosException.Unavailable("the deadline passed while the command waited for the"
                            + " cursor of an earlier subscription, which needs a leader and a majority of the members;"
                            + " the command was not executed and will not be"));
                }
            });
        }
        Delays.completeOnTimeout(command.passes(), false, timeoutNanos, TimeUnit.NANOSECONDS);
        for (Entry entry : slow) {
            if (entry instanceof Opening opening) {
                opening.hurry.run();
            }
        }
        return true;
    }

    private synchronized void remove(Command command) {
        commands -= queue.remove(command) ? 1 : 0;
    }

    /** Submits the commands before the first unfinished opening. The lock keeps later commands from overtaking them. */
    private void advance() {
        while (!queue.isEmpty() && !(queue.getFirst() instanceof Opening opening && !opening.hasEnded)) {
            if (queue.removeFirst() instanceof Command command) {
                commands--;
                command.passes().complete(true);
            }
        }
    }
}
