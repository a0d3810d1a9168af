package dev.multipaxos.runtime.loop;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * What the event loop has for another thread. The loop {@link #say}s many things in a turn and {@link #push}es once; the other
 * side takes everything at once.
 *
 * @param <T> what is handed over
 */
public final class Handover<T> {

    private final List<T> said = new ArrayList<>(); // the loop's
    private boolean isUrgent; // the loop's
    private final List<T> queue = new ArrayList<>(); // guarded by this
    private boolean finished; // guarded by this
    private boolean rung; // guarded by this

    /** Notes one thing. Loop only. */
    public void say(T thing) {
        said.add(thing);
        isUrgent = true;
    }

    /** Notes one thing that wakes nobody: it goes with the next, or after {@link #hurry}. Loop only. */
    public void mention(T thing) {
        said.add(thing);
    }

    /** What was only mentioned goes with the next push, too. Loop only. */
    public void hurry() {
        isUrgent = true;
    }

    /** Hands over what was said. Loop only. */
    public void push() {
        boolean isDue = isUrgent && !said.isEmpty();
        isUrgent = false;
        if (!isDue) {
            return;
        }
        synchronized (this) {
            move(said, queue);
            notifyAll();
        }
    }

    /** {@return whether nothing was said that was not handed over} Loop only. */
    public boolean isSilent() {
        return said.isEmpty();
    }

    /** Takes back what was said and not handed over. Loop only. */
    public void takeBack(Collection<? super T> into) {
        move(said, into);
    }

    /**
     * Takes everything, after waiting for something.
     *
     * @param into empty, for what is taken; still empty if nothing came
     * @param waitMillis how long to wait; 0 for ever
     * @return false if nothing will come any more
     */
    public synchronized boolean take(Collection<? super T> into, long waitMillis) {
        boolean more = await(waitMillis);
        move(queue, into);
        return more;
    }

    /**
     * Waits for something, and leaves it where it is.
     *
     * @param waitMillis how long to wait; 0 for ever
     * @return false if there is nothing, and nothing will come any more
     */
    public synchronized boolean await(long waitMillis) {
        long deadline = System.nanoTime() + waitMillis * 1_000_000;
        while (queue.isEmpty() && !finished && !rung) {
            long left = waitMillis == 0 ? 0 : (deadline - System.nanoTime() + 999_999) / 1_000_000;
            if (left < 0 || (left == 0 && waitMillis > 0)) {
                break;
            }
            try {
                wait(left);
            } catch (InterruptedException e) {
                // Nobody ends these threads that way; a callback or a state machine may have left it set.
            }
        }
        rung = false;
        return !queue.isEmpty() || !finished;
    }

    /** Ends the present wait of the other side, or else the next one, though nothing was handed over. Any thread. */
    public synchronized void ring() {
        rung = true;
        notifyAll();
    }

    /** Takes what is there, without waiting. */
    public synchronized void poll(Collection<? super T> into) {
        move(queue, into);
    }

    /** One by one: {@code addAll} makes a copy of all of them first. */
    private static <T> void move(List<T> from, Collection<? super T> to) {
        for (int i = 0; i < from.size(); i++) {
            to.add(from.get(i));
        }
        from.clear();
    }

    /** {@return whether nothing was handed over that was not taken} */
    public synchronized boolean isEmpty() {
        return queue.isEmpty();
    }

    /** Nothing is waited for any more; what was handed over can still be taken. */
    public synchronized void finish() {
        finished = true;
        notifyAll();
    }
}
