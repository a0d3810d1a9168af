package dev.multipaxos.runtime.base.loop;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The event loop's input queue. Many threads add events, and the loop drains them in one batch. Draining takes the
 * whole list, so each turn of the loop acquires the lock only once, regardless of the number of events.
 * <p>The total size of the queued frames is limited. A member's frames that exceed the limit are dropped, because the
 * member soon resends them. A client's frames wait or are refused ({@link #addRequest}). Drained frames count against
 * the limit until the next turn begins. Each {@link Part} has its own limit, so that no other traffic crowds out
 * messages between members. An eighth of each limit is reserved for short frames, so that a flood of values does not
 * cause heartbeats to be dropped. The application's calls are limited by their {@link RequestBudget} before they are
 * added. All other events result from work that the loop itself requested, which limits their number. Calls and these
 * other events are never dropped.
 *
 * @param <L> the loop that handles the events
 */
public final class Mailbox<L> {

    /** A source of size-limited events, with its share of the byte limit in sixteenths. */
    public enum Part {
        /** Messages from members. */
        MEMBERS(6),
        /** Requests from clients. */
        CLIENTS(4),
        /** Bulk data from members. */
        BULK(2),
        /**
         * Responses to clients. Half of the share is for queued responses, and the other half is for the responses that
         * a turn has drained.
         */
        RESPONSES(3),
        /** Values read from the journal for lagging members. */
        LOG(1);

        private final int sixteenths;

        Part(int sixteenths) {
            this.sixteenths = sixteenths;
        }
    }

    /** The byte usage of one part. */
    private static final class Share {
        private final long max;
        private long filling;
        private long draining;

        Share(long max) {
            this.max = max;
        }

        boolean hasCapacity(int bytes) {
            long most = bytes > SHORT_BYTES_MAX ? max - max / 8 : max;
            return filling + draining == 0 || filling + draining + bytes <= most;
        }

        void turn() {
            draining = filling;
            filling = 0;
        }
    }

    private static final Part[] PARTS = Part.values();

    private static final int FEW_EVENTS = 8;
    private static final int SHORT_BYTES_MAX = 16 << 10;

    private final long bytesMax;
    private final @Nullable Share[] shares = new Share[PARTS.length]; // created lazily
    private boolean hasCountedBytes; // whether any share is in use
    // Null while empty: with thousands of groups, a new list is cheaper than a reused one (see BatchQueue).
    private @Nullable List<LoopEvent<? super L>> filling;
    private @Nullable List<LoopEvent<? super L>> draining;
    private boolean hasProposal; // whether a proposal was added since the last drain
    private boolean closed;
    private long dropped;
    private volatile boolean asleep;
    private volatile boolean poked;
    private volatile @Nullable Thread owner;
    private volatile Runnable alarm = this::unpark;
    private volatile Runnable turnNow = () -> {};
    private volatile @Nullable Runnable proposalAlarm; // null if proposals wake the loop like other events

    /**
     * Creates an empty mailbox.
     *
     * @param bytesMax the byte limit of all parts together; each part can always hold at least one frame
     */
    public Mailbox(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    @SuppressWarnings("EnumOrdinal") // with an EnumMap, each turn would have to access two more objects
    private Share share(Part part) {
        hasCountedBytes = true;
        Share share = shares[part.ordinal()];
        if (share == null) {
            share = new Share(bytesMax / 16 * part.sixteenths);
            shares[part.ordinal()] = share;
        }
        return share;
    }

    private List<LoopEvent<? super L>> filling() {
        if (filling == null) {
            filling = new ArrayList<>(draining == null ? FEW_EVENTS : Math.max(FEW_EVENTS, draining.size()));
        }
        return filling;
    }

    /**
     * Adds a proposed command. Only the first one after a drain wakes the loop. Returns false if the mailbox is closed.
     */
    public boolean addProposal(LoopEvent<? super L> proposal) {
        synchronized (this) {
            if (closed) {
                return false;
            }
            filling().add(proposal);
            if (hasProposal) {
                return true;
            }
            hasProposal = true;
        }
        Runnable special = proposalAlarm;
        (special == null ? alarm : special).run();
        return true;
    }

    /**
     * Sets the action that {@link #addProposal} runs instead of waking the loop; null restores the ordinary wake-up.
     */
    public void wakeForProposalsBy(@Nullable Runnable how) {
        proposalAlarm = how;
    }

    /** Adds an event and wakes the loop. Returns false if the mailbox is closed. */
    public boolean add(LoopEvent<? super L> loopEvent) {
        synchronized (this) {
            if (closed) {
                return false;
            }
            filling().add(loopEvent);
        }
        wake();
        return true;
    }

    /**
     * Adds a size-limited event without waking the loop; call {@link #wake} at the end of the burst. Returns false if
     * the event was dropped.
     */
    public boolean add(Part part, LoopEvent<? super L> loopEvent, int bytes) {
        synchronized (this) {
            Share share = share(part);
            if (closed) {
                return false;
            }
            if (!share.hasCapacity(bytes)) {
                dropped++;
                return false;
            }
            share.filling += bytes;
            filling().add(loopEvent);
            return true;
        }
    }

    /**
     * Adds a client's frame without waking the loop. If the frame does not fit, and the calling thread also runs the
     * loop, it first handles the queued events. Further frames wait in their sockets meanwhile.
     *
     * @return false if the frame was not added, so that the caller must refuse it
     */
    public boolean addRequest(LoopEvent<? super L> frame, int bytes) {
        // The first turn handles the queued frames, and the second releases their bytes.
        for (int turns = 0; turns < 2 && !hasCapacity(Part.CLIENTS, bytes); turns++) {
            turnNow.run();
        }
        return add(Part.CLIENTS, frame, bytes);
    }

    private synchronized boolean hasCapacity(Part part, int bytes) {
        return share(part).hasCapacity(bytes);
    }

    /** Sets the action of {@link #addRequest} that runs a turn, if the calling thread may do so. */
    public void turnNowBy(Runnable how) {
        turnNow = how;
    }

    /**
     * Adds a response without waking the loop. If the queued responses reach their size limit, the client with the most
     * queued bytes loses its connection and its queued responses. One client's load thus does not penalize the others.
     *
     * @param reply the response
     * @param lost creates the event that closes a connection
     */
    public void addResponse(ResponseEvent<? super L> reply, LongFunction<LoopEvent<? super L>> lost) {
        synchronized (this) {
            if (closed) {
                return;
            }
            Share share = share(Part.RESPONSES);
            if (share.filling > 0 && share.filling + reply.bytes() > share.max / 2) {
                dropped++;
                long most = mostBackloggedConnection(reply);
                if (most != reply.connection()) {
                    share.filling -= withdraw(most);
                }
                filling().add(lost.apply(most));
                if (most == reply.connection()) {
                    return;
                }
            }
            // If the limit was reached, another client's responses were just discarded. They were at least as large as
            // this response, so the total does not grow.
            share.filling += reply.bytes();
            filling().add(reply);
        }
    }

    /** {@return the connection with the most queued bytes, counting the additional response} */
    private long mostBackloggedConnection(ResponseEvent<?> more) {
        Map<Long, Long> bytes = new LinkedHashMap<>();
        bytes.put(more.connection(), (long) more.bytes());
        for (LoopEvent<? super L> loopEvent : filling()) {
            if (loopEvent instanceof ResponseEvent<?> reply) {
                bytes.merge(reply.connection(), (long) reply.bytes(), Long::sum);
            }
        }
        return Collections.max(bytes.entrySet(), Map.Entry.comparingByValue()).getKey();
    }

    /** Discards the queued responses of a connection, and returns their size in bytes. */
    private long withdraw(long connection) {
        long[] bytes = new long[1];
        filling().removeIf(loopEvent -> {
            if (loopEvent instanceof ResponseEvent<?> reply && reply.connection() == connection) {
                bytes[0] += reply.bytes();
                return true;
            }
            return false;
        });
        return bytes[0];
    }

    /** Makes the loop check the state that other threads have published, without adding an event. */
    public void poke() {
        poked = true;
        wake();
    }

    /** Wakes the loop if it is sleeping. Cheap if it is not. */
    public void wake() {
        alarm.run();
    }

    private void unpark() {
        if (asleep) {
            LockSupport.unpark(owner);
        }
    }

    /** Replaces the wake-up mechanism, for a loop that does not call {@link #await}. */
    public void wakeBy(Runnable how) {
        alarm = how;
    }

    /**
     * Clears the flag that {@link #poke} sets. The caller then reads the published state and drains the mailbox. Loop
     * only.
     */
    public void clearPoke() {
        poked = false;
    }

    /** Removes and returns all events. The caller owns the list until the next call. Loop only. */
    public synchronized List<LoopEvent<? super L>> drain() {
        draining = filling;
        filling = null;
        hasProposal = false;
        if (hasCountedBytes) {
            hasCountedBytes = false;
            for (Share share : shares) {
                if (share != null) {
                    share.turn();
                    hasCountedBytes |= share.draining != 0;
                }
            }
        }
        return draining == null ? List.of() : draining;
    }

    /** Sleeps until an event arrives or the timeout expires. Loop only. */
    public void await(long nanos) {
        owner = Thread.currentThread();
        asleep = true;
        if (!hasEvents() && nanos > 0) {
            LockSupport.parkNanos(this, nanos);
            Thread.interrupted(); // a flag left set by a callback would prevent parking
            // The loop is never stopped by interruption.
        }
        asleep = false;
    }

    /** {@return whether the loop was poked or has queued events} */
    public boolean hasEvents() {
        return poked || !isEmpty();
    }

    private boolean isEmpty() {
        synchronized (this) {
            return filling == null || filling.isEmpty();
        }
    }

    /** {@return a copy of the queued events} Any thread may call this. */
    public List<LoopEvent<? super L>> waiting() {
        synchronized (this) {
            return new ArrayList<>(filling());
        }
    }

    /** Removes obsolete events. The predicate must not match any size-limited event. Any thread. */
    public void forget(Predicate<LoopEvent<? super L>> isObsolete) {
        synchronized (this) {
            filling().removeIf(isObsolete);
        }
    }

    /**
     * Closes the mailbox. Returns the events from the last drain, followed by the queued events. The drained events are
     * included because a loop that failed may not have delivered all of them. Loop only.
     */
    public List<LoopEvent<? super L>> close() {
        synchronized (this) {
            closed = true;
            List<LoopEvent<? super L>> rest = new ArrayList<>(draining == null ? List.of() : draining);
            rest.addAll(filling());
            draining = null;
            filling = null;
            return rest;
        }
    }

    /** {@return the bytes that are queued or were drained by the last turn} */
    public long bytes() {
        synchronized (this) {
            long bytes = 0;
            for (Share share : shares) {
                bytes += share == null ? 0 : share.filling + share.draining;
            }
            return bytes;
        }
    }

    /** {@return how many frames were dropped} */
    public long dropped() {
        synchronized (this) {
            return dropped;
        }
    }
}
