package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.sender.SessionQueue;
import dev.multipaxos.wire.Command;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The commands that wait on a leader, for their check or for a slot ({@code docs/decisions/0081}). Normally this is a
 * plain queue that does not look at the commands. During a backlog, each session has its own {@link SessionQueue}, and
 * the sessions are served in turns of equal time (self-clocked fair queueing). Priority commands and the commands that
 * open or renew sessions need no turn. Owned by the thread that serves it.
 */
final class CommandQueue {
    /** A backlog begins once a command has waited for this long, and ends when the queue is empty. */
    static final long BACKLOG_NANOS = 50_000_000;

    /** A turn consists of one command, or of as many as fit into this time. */
    static final long TURN_NANOS = 1_000_000;

    /** The sender is part of the key, because a client can name any session before it is authorized. */
    private record Key(RequestBudget.@Nullable Account sender, long session) {}

    /** A session with waiting commands. */
    private final class Share implements Comparable<Share> {
        final Key key;
        final SessionQueue<QueuedCommands> queue;
        long floor; // The sender no longer waits for commands with lower sequence numbers.
        long dueNanos; // the value of servedNanos at which the session has earned its first command

        Share(Key key, long nowNanos) {
            this.key = key;
            this.queue = new SessionQueue<>(CommandQueue.this::refuse, nowNanos);
        }

        @Override
        public int compareTo(Share other) {
            return Long.signum(dueNanos - other.dueNanos);
        }
    }

    private final CommandCosts costs;
    private final Consumer<QueuedCommands> refuser;
    private final Consumer<CommandFrame> delayed;

    private final Deque<QueuedCommands> arrivals = new ArrayDeque<>(0); // added since the last review
    private final Deque<QueuedCommands> urgent = new ArrayDeque<>(0);
    private final Deque<QueuedCommands> plain = new ArrayDeque<>(0); // empty during a backlog
    private final Map<Key, Share> shares = new HashMap<>();
    private final PriorityQueue<Share> turns = new PriorityQueue<>(1);
    private @Nullable Command keepAlive; // the latest local keep-alive, while it waits here
    private boolean hasBacklog;
    private long servedNanos; // the service that a session has had if it was always waiting
    private long searchedNanos; // when the backlog was last searched for late commands
    private double byteNanos;
    private long bytes;
    private int calls;

    /**
     * Creates an empty queue.
     *
     * @param refuser receives the runs that will not be served. It may add commands
     * @param delayed receives the frames that join a backlog
     */
    CommandQueue(CommandCosts costs, Consumer<QueuedCommands> refuser, Consumer<CommandFrame> delayed) {
        this.costs = costs;
        this.refuser = refuser;
        this.delayed = delayed;
    }

    /**
     * Adds commands. Unless they are urgent, they can be taken only after the next {@link #review}. A local keep-alive
     * is left out if an equal one waits: no budget counts them, so they would pile up while nothing can be proposed.
     */
    void add(QueuedCommands entry) {
        Command local = entry.command();
        if (local != null && local.kind() == Command.Kind.KEEP_ALIVE) {
            if (local.equals(keepAlive)) {
                return;
            }
            keepAlive = local;
        }
        (entry.isPriority() || entry.isSkip() ? urgent : arrivals).add(entry);
        bytes += entry.bytes();
        calls += entry.count();
    }

    boolean isEmpty() {
        return calls == 0;
    }

    long bytes() {
        return bytes;
    }

    int count() {
        return calls;
    }

    /** Queues the commands that were added. {@code linkByteNanos} is the time that the next stage needs for a byte. */
    void review(double linkByteNanos, long nowNanos) {
        byteNanos = linkByteNanos;
        if (!plain.isEmpty() && nowNanos - plain.getFirst().queuedNanos() >= BACKLOG_NANOS) {
            hasBacklog = true;
            searchedNanos = nowNanos - BACKLOG_NANOS;
            while (!plain.isEmpty()) {
                addToBacklog(plain.remove());
            }
        }
        for (QueuedCommands entry = arrivals.poll(); entry != null; entry = arrivals.poll()) {
            entry.queued(nowNanos);
            if (hasBacklog) {
                addToBacklog(entry);
            } else {
                plain.add(entry);
            }
        }
    }

    private void addToBacklog(QueuedCommands entry) {
        CommandFrame frame = entry.frame();
        for (QueuedCommands part : entry.runs()) {
            QueuedCommands.Run run = part.run();
            if (!run.isWork() && run.kind() != Command.Kind.CLOSE) { // A session must not end before its commands.
                urgent.add(part);
                continue;
            }
            Key key = new Key(frame == null ? null : frame.sender, run.session());
            Share share = shares.get(key);
            if (share == null) {
                share = new Share(key, part.queuedNanos());
                share.dueNanos = servedNanos + costNanos(part);
                shares.put(key, share);
                turns.add(share);
            } else if (run.isWork() && part.sheds()) {
                share.queue.shortenFor(part);
            }
            share.floor = Math.max(share.floor, run.isWork() ? run.floor() : 0);
            share.queue.entries().add(part);
        }
        if (frame != null) {
            delayed.accept(frame);
        }
    }

    /** Returns the time that one command of a run needs from the stage's thread or from the links. */
    private long costNanos(QueuedCommands entry) {
        return Math.max(costs.nanosOf(entry.session()), (long) (byteNanos * entry.bytes() / entry.count()));
    }

    /**
     * Removes and returns the next commands, or returns null if there are none or they exceed {@code bytesMax}.
     *
     * @param workNanos the time that the commands may cost, unless there is only one
     * @param soonestNanos the time that a command needs at least from now on. During a backlog, a command with less
     *     time left is refused
     */
    @Nullable
    QueuedCommands poll(int countMax, int bytesMax, long workNanos, long soonestNanos, long nowNanos) {
        if (hasBacklog && nowNanos - searchedNanos >= BACKLOG_NANOS) {
            searchedNanos = nowNanos;
            turns.forEach(share -> share.queue.refuseLate(soonestNanos, nowNanos));
        }
        QueuedCommands taken = null;
        while (urgent.isEmpty() && !turns.isEmpty() && dropsFirst(turns.element(), soonestNanos, nowNanos)) {
            endBacklogIfEmpty();
        }
        if (!urgent.isEmpty() || !plain.isEmpty()) {
            taken = take(urgent.isEmpty() ? plain : urgent, countMax, bytesMax, workNanos);
        } else if (!turns.isEmpty()) {
            taken = takeTurn(turns.element(), countMax, bytesMax);
        }
        endBacklogIfEmpty();
        return taken;
    }

    /** Drops the session if it has no commands, or else its first commands if they would be served in vain. */
    private boolean dropsFirst(Share share, long soonestNanos, long nowNanos) {
        QueuedCommands first = share.queue.entries().peek();
        if (first == null) {
            shares.remove(turns.remove().key);
        } else if (first.isLate(soonestNanos, nowNanos)) {
            share.queue.refuseFirst(nowNanos);
        } else if (first.run().isWork()
                && share.floor - first.count() >= first.run().firstSequence()) {
            first.markAbandoned();
            refuse(share.queue.entries().remove());
        } else {
            return false;
        }
        return true;
    }

    private @Nullable QueuedCommands takeTurn(Share share, int countMax, int bytesMax) {
        Deque<QueuedCommands> entries = share.queue.entries();
        long costNanos = costNanos(entries.getFirst());
        QueuedCommands taken =
                take(entries, (int) Math.min(countMax, 1 + TURN_NANOS / costNanos), bytesMax, 2 * TURN_NANOS);
        if (taken != null) {
            servedNanos = turns.remove().dueNanos;
            if (entries.isEmpty()) {
                shares.remove(share.key);
            } else {
                share.dueNanos += (taken.count() - 1) * costNanos + costNanos(entries.getFirst());
                turns.add(share);
            }
        }
        return taken;
    }

    private @Nullable QueuedCommands take(Deque<QueuedCommands> from, int countMax, int bytesMax, long workNanos) {
        QueuedCommands first = from.getFirst();
        long fitting =
                first.count() == 1 ? 1 : Math.min(countMax, Math.max(1, workNanos / costs.nanosOf(first.session())));
        if (first.count() > fitting) {
            from.addFirst(first.takeFirst((int) fitting));
        }
        return from.getFirst().bytes() > bytesMax ? null : uncount(from.remove());
    }

    private void refuse(QueuedCommands entry) {
        refuser.accept(uncount(entry));
    }

    private QueuedCommands uncount(QueuedCommands entry) {
        if (keepAlive != null && keepAlive.equals(entry.command())) {
            keepAlive = null;
        }
        bytes -= entry.bytes();
        calls -= entry.count();
        return entry;
    }

    private void endBacklogIfEmpty() {
        if (hasBacklog && calls == 0) {
            hasBacklog = false;
            shares.clear();
            turns.clear();
        }
    }

    /** Removes the entries that match a predicate, and passes them to the receiver. */
    void removeIf(Predicate<QueuedCommands> isRemoved, Consumer<QueuedCommands> receiver) {
        Consumer<Deque<QueuedCommands>> filter = from -> {
            for (int left = from.size(); left > 0; left--) {
                QueuedCommands entry = from.remove();
                if (isRemoved.test(entry)) {
                    receiver.accept(uncount(entry));
                } else {
                    from.add(entry);
                }
            }
        };
        filter.accept(urgent);
        filter.accept(plain);
        turns.forEach(share -> filter.accept(share.queue.entries()));
        filter.accept(arrivals);
        endBacklogIfEmpty();
    }
}
