package dev.multipaxos.sender;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/**
 * The commands of one session that wait in one place, oldest first. Every queue before the log refuses commands through
 * this class, so a command counts only against commands of its own session whose timeout is no longer ({@code
 * docs/decisions/0081}). Owned by the thread that serves the queue.
 *
 * @param <E> the entry type
 */
public final class SessionQueue<E extends SessionQueue.Entry> {
    /** One command, or several with the same deadline. */
    public interface Entry {
        long queuedNanos();

        /** {@return the time from {@link #queuedNanos} to the deadline; {@link Long#MAX_VALUE} if it is unknown} */
        long timeoutNanos();

        /** {@return whether the deadline passes before a result that needs the given time} */
        default boolean isLate(long soonestNanos, long nowNanos) {
            return timeoutNanos() < nowNanos - queuedNanos() + soonestNanos;
        }
    }

    /** The commands of an overloaded session wait for this long, or for an eighth of their timeout if that is less. */
    static final long OVERLOADED_WAIT_NANOS = 200_000_000;

    private final Deque<E> entries = new ArrayDeque<>(1);
    private final Consumer<E> refuser;
    private long shortenedNanos;

    public SessionQueue(Consumer<E> refuser, long nowNanos) {
        this.refuser = refuser;
        this.shortenedNanos = nowNanos - OVERLOADED_WAIT_NANOS;
    }

    /** Timeouts within a sixteenth count as equal, because each command spends some time on its way to a queue. */
    public static boolean isNoLonger(long timeoutNanos, long thanNanos) {
        return timeoutNanos - thanNanos / 16 <= thanNanos;
    }

    public Deque<E> entries() {
        return entries;
    }

    /** Keeps the queue short for a new command of an overloaded session. */
    public void shortenFor(E newest) {
        long waitNanos = Math.min(OVERLOADED_WAIT_NANOS, newest.timeoutNanos() / 8);
        // A search for each command would pass the commands with longer timeouts again and again.
        if (newest.queuedNanos() - shortenedNanos >= waitNanos / 8) {
            shortenedNanos = newest.queuedNanos();
            refuseQueuedUntil(shortenedNanos - waitNanos, newest);
        }
    }

    /** Refuses the late entries wherever they wait, so that their callers learn that they were not executed. */
    public void refuseLate(long soonestNanos, long nowNanos) {
        if (!entries.isEmpty() && entries.getFirst().isLate(soonestNanos, nowNanos)) {
            refuseFirst(nowNanos);
        }
        entries.removeIf(entry -> {
            boolean isLate = entry.isLate(soonestNanos, nowNanos);
            if (isLate) {
                refuser.accept(entry);
            }
            return isLate;
        });
    }

    /**
     * Refuses the first entry, whose result would come too late, and those that have waited seven eighths as long.
     * Otherwise the queue would go on serving each command just when its caller gives up.
     */
    public void refuseFirst(long nowNanos) {
        E late = entries.getFirst();
        refuseQueuedUntil(late.queuedNanos() + Math.max(0, nowNanos - late.queuedNanos()) / 8, late);
    }

    private void refuseQueuedUntil(long untilNanos, E evidence) {
        List<E> spared = new ArrayList<>();
        while (!entries.isEmpty() && entries.getFirst().queuedNanos() - untilNanos <= 0) {
            E entry = entries.remove();
            if (isNoLonger(entry.timeoutNanos(), evidence.timeoutNanos())) {
                refuser.accept(entry);
            } else {
                spared.add(entry);
            }
        }
        for (int i = spared.size() - 1; i >= 0; i--) {
            entries.addFirst(spared.get(i));
        }
    }
}
