package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.wire.Command;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The commands that wait on a leader for a slot ({@code docs/decisions/0081}). The queue has three states:
 *
 * <ol>
 *   <li>Normally it is a plain queue that does not look at the commands.
 *   <li>With a backlog, renewals pass the other commands, and a command is refused when its time has run out.
 *   <li>During an overload ({@link OverloadDetector}), the queue is kept short, and each session may fill only its
 *       share ({@link SessionShares}).
 * </ol>
 *
 * <p>Priority commands pass the others in every state.
 *
 * <p>Owned by the event loop, except for {@link #load}.
 */
final class CommandQueue {
    /** There is a backlog once a command has waited for this long. */
    private static final long BACKLOG_NANOS = 50_000_000;

    /** The state that exists only while there is a backlog. */
    private record Backlog(OverloadDetector detector, SessionShares shares) {}

    /** What other threads know of the backlog. */
    private record Published(
            long overloadedUntilNanos, boolean hasOldest, long oldestNanos, long perSecond, Load.Bottleneck stage) {}

    private final RequestBudget requestBudget;
    private final BooleanSupplier isOrdered;
    private final Consumer<QueuedCommands> refuser;

    private final ArrayDeque<QueuedCommands> arrivals = new ArrayDeque<>(0); // added since the last review
    private final ArrayDeque<QueuedCommands> urgent = new ArrayDeque<>(0);
    private final ArrayDeque<QueuedCommands> waiting = new ArrayDeque<>(0);
    private long bytes; // of all three queues
    private int count;

    private @Nullable Backlog backlog;
    private long budgetRefusals; // the budget's count at the last review
    private volatile @Nullable Published published;

    /**
     * Creates an empty queue.
     *
     * @param isOrdered tells whether the commands of a session are executed in order
     * @param refuser tells the sender of a run that the run was refused, and will not be proposed
     */
    CommandQueue(RequestBudget requestBudget, BooleanSupplier isOrdered, Consumer<QueuedCommands> refuser) {
        this.requestBudget = requestBudget;
        this.isOrdered = isOrdered;
        this.refuser = refuser;
    }

    /** Adds commands. They can be taken after the next {@link #review}. */
    void add(QueuedCommands entry) {
        arrivals.add(entry);
        bytes += entry.bytes();
        count += entry.count();
    }

    boolean isEmpty() {
        return count == 0;
    }

    long bytes() {
        return bytes;
    }

    int count() {
        return count;
    }

    /**
     * Updates the state of the queue, and admits or refuses the commands that were added.
     *
     * @param applied the number of commands that were applied since the last call
     */
    void review(int applied, long nowNanos) {
        Backlog now = backlog;
        if (now != null) {
            now = update(now, applied, nowNanos);
        } else if (oldestWaitNanos(nowNanos) >= BACKLOG_NANOS) {
            now = new Backlog(new OverloadDetector(nowNanos), new SessionShares());
            budgetRefusals = requestBudget.refusals();
            admitAgain(now, nowNanos);
        }
        backlog = now;
        for (QueuedCommands entry = arrivals.poll(); entry != null; entry = arrivals.poll()) {
            entry.arrived(nowNanos);
            if (entry.isPriority()) {
                urgent.add(entry);
            } else if (now == null) {
                waiting.add(entry);
            } else {
                admit(now, entry, true, nowNanos);
            }
        }
    }

    /** Updates the backlog, and returns null if it has ended. */
    private @Nullable Backlog update(Backlog now, int applied, long nowNanos) {
        OverloadDetector detector = now.detector();
        boolean wasOverloaded = detector.isOverloaded(nowNanos);
        boolean wasEmpty = waiting.isEmpty() && urgent.isEmpty();
        if (wasEmpty && !wasOverloaded) {
            return null;
        }
        long refusedByBudget = requestBudget.refusals();
        detector.onFailed(refusedByBudget - budgetRefusals);
        budgetRefusals = refusedByBudget;
        now.shares().onApplied(applied);
        if (detector.update(applied, count, wasEmpty, nowNanos)) {
            now.shares().forgetIdle(nowNanos);
        }
        if (!wasOverloaded && detector.isOverloaded(nowNanos)) {
            now.shares().reset();
            admitAgain(now, nowNanos);
        }
        return now;
    }

    private void admitAgain(Backlog now, long nowNanos) {
        List<QueuedCommands> earlier = List.copyOf(waiting);
        waiting.clear();
        earlier.forEach(entry -> admit(now, entry, false, nowNanos));
    }

    private void admit(Backlog now, QueuedCommands entry, boolean isNew, long nowNanos) {
        for (QueuedCommands part : entry.runs()) {
            QueuedCommands.Run run = runOf(part);
            if (run.isWork()) {
                now.shares().onArrived(run, nowNanos);
            }
            if (run.kind() == Command.Kind.CLOSE) {
                waiting.add(part); // A session must not end before its commands.
            } else if (!run.isWork() || (isNew && now.shares().mayPass(run, part.count(), nowNanos))) {
                urgent.add(part);
            } else {
                admitWork(now, part, nowNanos);
            }
        }
        Batcher.Origin origin = entry.origin();
        if (origin != null) {
            origin.delayed();
        }
    }

    private void admitWork(Backlog now, QueuedCommands entry, long nowNanos) {
        // A repeated command is admitted, because its sender could not report a refusal and would send it again.
        int repeated = now.shares().repeated(runOf(entry), entry.count(), nowNanos);
        if (repeated > 0) {
            QueuedCommands copies = repeated == entry.count() ? entry : entry.takeFirst(repeated);
            copies.markRepeated();
            enqueue(now, copies, nowNanos);
            if (copies == entry) {
                return;
            }
        }
        OverloadDetector detector = now.detector();
        int allowed = entry.count();
        if (detector.isOverloaded(nowNanos)) {
            allowed = now.shares()
                    .allowed(runOf(entry), allowed, detector.queueCommandsMax(), isOrdered.getAsBoolean(), nowNanos);
        } else if (detector.isTooLate(entry.remainingNanos(nowNanos), count, oldestWaitNanos(nowNanos))
                || causesShedding(now, entry, nowNanos)) {
            detector.onFailed(allowed);
        }
        if (allowed == entry.count()) {
            enqueue(now, entry, nowNanos);
            return;
        } else if (allowed > 0) {
            enqueue(now, entry.takeFirst(allowed), nowNanos);
        }
        uncount(entry);
        refuse(now, entry);
    }

    /** Returns whether the sender refuses commands itself, because too many of its commands wait in this queue. */
    private static boolean causesShedding(Backlog now, QueuedCommands entry, long nowNanos) {
        return entry.isSenderShedding()
                && now.shares().waiting(runOf(entry), nowNanos) > now.detector().queueCommandsMax();
    }

    private void enqueue(Backlog now, QueuedCommands entry, long nowNanos) {
        now.shares().onAdmitted(runOf(entry), entry.count(), entry.isRepeated(), nowNanos);
        waiting.add(entry);
    }

    private void refuse(Backlog now, QueuedCommands entry) {
        if (!entry.isRepeated()) {
            now.detector().onFailed(entry.count());
            requestBudget.countShed(entry.count());
        }
        refuser.accept(entry);
    }

    private static QueuedCommands.Run runOf(QueuedCommands entry) {
        return Objects.requireNonNull(entry.run(), "every entry of a backlog is a run");
    }

    private long oldestWaitNanos(long nowNanos) {
        return waiting.isEmpty() ? 0 : nowNanos - waiting.getFirst().arrivedNanos();
    }

    /**
     * Returns the next commands to propose, or null if there are none. Commands whose results would come too late are
     * refused instead.
     *
     * @param soonestNanos the time that a command needs at least from now on
     */
    @Nullable
    QueuedCommands peek(long soonestNanos, long nowNanos) {
        while (true) {
            QueuedCommands next = urgent.isEmpty() ? waiting.peek() : urgent.peek();
            Backlog now = backlog;
            if (next == null) {
                return null;
            } else if (next.isDone()) {
                take(next.count());
            } else if (now != null && urgent.isEmpty() && isInVain(now, next, soonestNanos, nowNanos)) {
                refuse(now, take(next.count()));
            } else {
                return next;
            }
        }
    }

    private static boolean isInVain(Backlog now, QueuedCommands entry, long soonestNanos, long nowNanos) {
        QueuedCommands.Run run = runOf(entry);
        return run.isWork()
                && (entry.remainingNanos(nowNanos) < soonestNanos
                        || now.shares().isAbandoned(run, entry.count()));
    }

    /** Removes and returns the entry that {@link #peek} has returned, or its first commands if it has too many. */
    QueuedCommands take(int countMax) {
        ArrayDeque<QueuedCommands> from = urgent.isEmpty() ? waiting : urgent;
        QueuedCommands taken = from.getFirst().count() <= countMax
                ? from.remove()
                : from.getFirst().takeFirst(countMax);
        onLeft(from, taken);
        return taken;
    }

    private void onLeft(ArrayDeque<QueuedCommands> from, QueuedCommands entry) {
        uncount(entry);
        Backlog now = backlog;
        if (now != null && from == waiting && runOf(entry).isWork()) {
            now.shares().onLeft(runOf(entry), entry.count(), entry.isRepeated());
        }
    }

    private void uncount(QueuedCommands entry) {
        bytes -= entry.bytes();
        count -= entry.count();
    }

    /** Removes the entries that match a predicate, and passes them to the receiver. */
    void removeIf(Predicate<QueuedCommands> isRemoved, Consumer<QueuedCommands> receiver) {
        for (ArrayDeque<QueuedCommands> from : List.of(urgent, waiting, arrivals)) {
            for (int left = from.size(); left > 0; left--) {
                QueuedCommands entry = from.remove();
                if (isRemoved.test(entry)) {
                    onLeft(from, entry);
                    receiver.accept(entry);
                } else {
                    from.add(entry);
                }
            }
        }
    }

    /** Removes all entries, passes them to the receiver, and ends the backlog. */
    void clear(Consumer<QueuedCommands> receiver) {
        removeIf(entry -> true, receiver);
        backlog = null;
        published = null;
    }

    /** Publishes the state for {@link #load}. */
    void publish(LogPacer pacer, long chosenUpTo, long nowNanos) {
        Backlog now = backlog;
        if (now != null) {
            published = new Published(
                    now.detector().overloadedUntilNanos(),
                    !waiting.isEmpty(),
                    nowNanos - oldestWaitNanos(nowNanos),
                    now.detector().perSecond(),
                    pacer.bottleneck(chosenUpTo, nowNanos));
        } else if (published != null) {
            published = null;
        }
    }

    /** {@return the state of the queue} Any thread may call this. */
    Load load(long nowNanos) {
        Published last = published;
        return last == null
                ? new Load(false, Load.Bottleneck.COMMIT, 0, requestBudget.rejected(), 0)
                : new Load(
                        last.overloadedUntilNanos() - nowNanos > 0,
                        last.stage(),
                        last.hasOldest() ? Math.max(0, nowNanos - last.oldestNanos()) : 0,
                        requestBudget.rejected(),
                        last.perSecond());
    }
}
