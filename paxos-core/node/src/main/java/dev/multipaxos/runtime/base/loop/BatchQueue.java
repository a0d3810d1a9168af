package dev.multipaxos.runtime.base.loop;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A batching queue from the event loop to another thread. The loop adds items with {@link #add} during one iteration
 * and publishes them with one {@link #push}. The consumer takes all items in one batch.
 *
 * @param <T> the item type
 */
public final class BatchQueue<T> {

    // A list exists only while it has items. With thousands of queues, allocating a new list is cheaper than reusing
    // one: an old list is no longer in the CPU cache, and the garbage collector must track every reference that is
    // stored in it.
    private @Nullable List<T> unpublished; // owned by the loop
    private boolean isUrgent; // owned by the loop
    private @Nullable List<T> queue; // guarded by this
    private boolean finished; // guarded by this

    private boolean woken; // guarded by this

    /** Adds an item for the next push. Loop only. */
    public void add(T item) {
        addLazily(item);
        isUrgent = true;
    }

    /**
     * Adds an item that is not urgent. {@link #push} publishes it only together with an urgent item (one from
     * {@link #add}), or after {@link #markUrgent}. Loop only.
     */
    public void addLazily(T item) {
        if (unpublished == null) {
            unpublished = new ArrayList<>();
        }
        unpublished.add(item);
    }

    /** Makes the next push publish the items added by {@link #addLazily}. Loop only. */
    public void markUrgent() {
        isUrgent = true;
    }

    /** Publishes all added items if at least one of them is urgent. Loop only. */
    public void push() {
        List<T> due = isUrgent ? unpublished : null;
        isUrgent = false;
        if (due == null) {
            return;
        }
        unpublished = null;
        synchronized (this) {
            if (queue == null) {
                queue = due;
            } else {
                move(due, queue);
            }
            notifyAll();
        }
    }

    /** {@return whether there are no unpublished items} Loop only. */
    public boolean hasNoUnpublished() {
        return unpublished == null;
    }

    /** Removes the unpublished items. Loop only. */
    public void takeUnpublished(Collection<? super T> into) {
        move(unpublished, into);
        unpublished = null;
    }

    /**
     * Waits for items without taking them.
     *
     * @param waitMillis the timeout; 0 waits indefinitely
     * @return false if the queue is empty and no more items will arrive
     */
    public synchronized boolean await(long waitMillis) {
        long deadline = System.nanoTime() + waitMillis * 1_000_000;
        while (queue == null && !finished && !woken) {
            long left = waitMillis == 0 ? 0 : (deadline - System.nanoTime() + 999_999) / 1_000_000;
            if (left < 0 || (left == 0 && waitMillis > 0)) {
                break;
            }

            try {
                wait(left);
            } catch (InterruptedException e) {
                // Consumer threads are never stopped by interruption. Application code may have left the interrupt flag
                // set.
            }
        }
        woken = false;
        return queue != null || !finished;
    }

    /**
     * Wakes the consumer without publishing an item. If the consumer is not waiting, its next wait returns immediately.
     * Any thread.
     */
    public synchronized void wakeUp() {
        woken = true;
        notifyAll();
    }

    /** Takes all published items without waiting. */
    public synchronized void poll(Collection<? super T> into) {
        move(poll(), into);
    }

    /** {@return all published items, which are removed from the queue} */
    public synchronized List<T> poll() {
        List<T> all = queue;
        queue = null;
        return all == null ? List.of() : all;
    }

    /** Moves the items one by one, because {@code addAll} would copy them to an array first. */
    private static <T> void move(@Nullable List<T> from, Collection<? super T> to) {
        for (int i = 0; from != null && i < from.size(); i++) {
            to.add(from.get(i));
        }
    }

    /** {@return whether all published items were taken} */
    public synchronized boolean isEmpty() {
        return queue == null;
    }

    /** Stops all waiting. Items that were already published can still be taken. */
    public synchronized void finish() {
        finished = true;
        notifyAll();
    }
}
