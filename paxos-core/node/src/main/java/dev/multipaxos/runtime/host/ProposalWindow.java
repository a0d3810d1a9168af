package dev.multipaxos.runtime.host;

import dev.multipaxos.Timing;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Limits how many groups of a busy host have a new slot in flight. The limit is called the window. A group holds one
 * <i>place</i> (a permit) in the window while its slot is in flight. The other groups wait in one queue, and their
 * commands accumulate. Each slot then carries more commands, which matters because a slot costs far more than a
 * command. The window affects only liveness. Owned by the loop, except where stated otherwise.
 */
final class ProposalWindow {

    /** A group that takes part in the window. */
    interface Group {
        /** Lets the group propose. If it does, it calls {@link #occupy}. */
        void admit();

        /** Tells the followers that a slot is chosen, unless a later proposal has already done so. */
        void announce(long slot);
    }

    private record Announcement(Group group, long slot, long dueNanos) {}

    private static final int PLACES = 32;

    /**
     * The commit latency for which the initial window is sized. If the loop is mostly idle and even the fastest slot
     * takes N times as long, the network or the disk is slow. The window may then grow to N times its initial size, so
     * that it does not limit the rate of slots.
     */
    private static final long QUICK_NANOS = 3_000_000;

    /**
     * The window may grow if the loop is busy for less than this fraction of the time. It shrinks if the loop is busy
     * for more than twice this fraction.
     */
    private static final double IDLE_SHARE = 0.1;

    private static final int GROWTH_MAX = 128;

    /**
     * However busy the loop is, the window lets {@link #PLACES} slots begin in this time. A slot that waits for a
     * distant host costs no work meanwhile, so a long round trip must not lower the rate of slots.
     */
    private static final long PACE_NANOS = 10_000_000;

    private final Queue<Group> waiting = new ConcurrentLinkedQueue<>();
    private final ArrayDeque<Announcement> announcements = new ArrayDeque<>(); // Ordered by time.
    private final Runnable wakeLoop;
    private final long announceNanos;
    // The length of a period, which is half an election timeout. A place that is taken in one period expires at the end
    // of the next period. Otherwise groups without a quorum could hold all places and block the other groups.
    private final long periodNanos;

    private volatile boolean hasRoom = true;
    private boolean isSaturated;
    private long saturatedNanos; // When a group last had to wait.
    private long period;
    private long periodStartNanos;
    // The shortest commit latency of a slot that needed another host's vote.
    private long fastestNanos = Long.MAX_VALUE;
    private long busyNanos; // How long the loop has worked in the current period.
    private int places = PLACES;
    private int current; // The places that were taken in the current period.
    private int previous;

    ProposalWindow(Runnable wakeLoop, Timing timing, long nowNanos) {
        this.wakeLoop = wakeLoop;
        // An announcement may be delayed for one heartbeat interval. Subtract a tick, because the loop may notice one
        // tick late that the announcement is due.
        this.announceNanos = timing.heartbeat().minus(timing.tick()).toNanos();
        this.periodNanos = timing.electionTimeout().toNanos() / 2;
        this.periodStartNanos = nowNanos;
    }

    /** Queues a group that has commands to propose. Any thread may call this. */
    void request(Group group) {
        waiting.add(group);
        if (hasRoom) {
            wakeLoop.run();
        }
    }

    /**
     * Admits waiting groups while there are free places, and runs the calls of {@link Group#announce} that are due.
     *
     * @return the number of admitted groups
     */
    int turn(long nowNanos) {
        if (nowNanos - periodStartNanos >= periodNanos) {
            resize((double) busyNanos / (nowNanos - periodStartNanos));
            busyNanos = 0;
            periodStartNanos = nowNanos;
            period++;
            previous = current;
            current = 0;
        }
        int admitted = 0;
        int limit = Math.max(places, placesFor(PACE_NANOS));
        hasRoom = true; // Set before polling, so that a concurrent request wakes the loop.
        for (Group next;
                current + previous < limit && admitted < PLACES && (next = waiting.poll()) != null;
                admitted++) {
            next.admit();
        }
        hasRoom = current + previous < limit;
        if (waiting.isEmpty()) {
            isSaturated &= nowNanos - saturatedNanos < announceNanos;
        } else if (hasRoom) {
            wakeLoop.run();
        } else {
            isSaturated = true;
            saturatedNanos = nowNanos;
        }
        while (!announcements.isEmpty() && nowNanos - announcements.getFirst().dueNanos() >= 0) {
            Announcement due = announcements.remove();
            due.group().announce(due.slot());
        }
        return admitted;
    }

    /** Takes a place, and returns the value to pass to {@link #release}. */
    long occupy() {
        current++;
        return period;
    }

    /** Frees a place, unless it has expired. */
    void release(long place) {
        if (place == period) {
            current--;
        } else if (place == period - 1) {
            previous--;
        }
    }

    /** Records how long it took to choose a slot that needed the vote of another host. */
    void onChosen(long nanos) {
        fastestNanos = Math.min(fastestNanos, nanos);
    }

    /** Records the duration of one iteration of the loop. */
    void onBusy(long nanos) {
        busyNanos += nanos;
    }

    /** Returns the size at which {@link #PLACES} slots can begin in the given time. */
    private int placesFor(long nanos) {
        long multiple = fastestNanos == Long.MAX_VALUE ? 1 : fastestNanos / nanos;
        return PLACES * (int) Math.max(1, Math.min(GROWTH_MAX, multiple));
    }

    private void resize(double busyShare) {
        if (busyShare < IDLE_SHARE && !waiting.isEmpty()) {
            places = Math.min(placesFor(QUICK_NANOS), 2 * Math.max(places, placesFor(PACE_NANOS)));
        } else if (busyShare > 2 * IDLE_SHARE) {
            places = Math.max(PLACES, places / 2);
        }
    }

    /** Resets the shortest commit latency, because it may have been measured with a nearby host that is now gone. */
    void onHostsChanged() {
        fastestNanos = Long.MAX_VALUE;
    }

    /** {@return whether groups have recently had to wait for a place} */
    boolean isSaturated() {
        return isSaturated;
    }

    /** Schedules {@link Group#announce}. */
    void announceLater(Group group, long slot, long nowNanos) {
        announcements.add(new Announcement(group, slot, nowNanos + announceNanos));
    }
}
