package dev.multipaxos.core;

import java.util.function.IntSupplier;

/**
 * Tracks the fetch of one range of slots from other members: where the range starts, which member was asked, and when
 * to retry.
 */
final class Fetch {

    /**
     * The complete state as an immutable value.
     *
     * @param asked the seat (local index, see {@link Members}) of the member that was asked last, or -1 before the
     *     first request
     * @param askedFrom the first slot of the last request, or 0 if no slot is missing
     * @param timeoutTicks the request timeout, in ticks
     * @param countdown the ticks until the next request
     * @param requestCount the number of requests that were sent for the slot {@code askedFrom}
     * @param isPending whether, since the last request, the member has shown that more of its response is in transit
     */
    record State(int asked, long askedFrom, int timeoutTicks, int countdown, int requestCount, boolean isPending) {}

    /**
     * {@link #isUnanswered} becomes true after this many requests for the same slot. By then, this node has asked one
     * member that is known to have the slot, and possibly a second member.
     */
    private static final int UNANSWERED_REQUESTS_MAX = 2;

    private final int timeoutTicksMin;
    private final int timeoutTicksMax;
    private final IntSupplier responseTicks;
    private int timeoutTicks;
    private int asked = -1;
    private long askedFrom;
    private int countdown;
    private int requestCount;
    private boolean isPending;

    /** Creates a fetch that waits for its timeout plus the current {@link Members#responseTicks}. */
    Fetch(int timeoutTicksMin, int timeoutTicksMax, IntSupplier responseTicks) {
        this.responseTicks = responseTicks;
        this.timeoutTicksMin = timeoutTicksMin;
        this.timeoutTicksMax = timeoutTicksMax;
        this.timeoutTicks = timeoutTicksMin;
        this.countdown = timeoutTicksMin;
    }

    int asked() {
        return asked;
    }

    long askedFrom() {
        return askedFrom;
    }

    /** Returns whether the last request was served and no other request has been sent since. */
    boolean isAnswered(long prefix) {
        return asked >= 0 && askedFrom != 0 && askedFrom <= prefix;
    }

    /** Returns whether the members that were asked for the first missing slot appear not to have it. */
    boolean isUnanswered() {
        return requestCount >= UNANSWERED_REQUESTS_MAX;
    }

    boolean isPending() {
        return isPending;
    }

    /** Handles a report that a response is in transit, and returns whether the report is from the asked member. */
    boolean onPending(int seat) {
        if (seat < 0 || seat != asked || askedFrom == 0) {
            return false;
        }
        isPending = true;
        requestCount = 0;
        return true;
    }

    /** Stops waiting for the member in this seat. */
    void forget(int seat) {
        isPending &= seat != asked;
    }

    /** Resets the fetch when no slot is missing. */
    void reset() {
        askedFrom = 0;
        requestCount = 0;
        isPending = false;
        timeoutTicks = timeoutTicksMin;
        countdown = timeoutTicks;
    }

    /**
     * Advances the timer by one tick, and returns whether it is time to request {@code next}, the first missing slot.
     */
    boolean isDue(long next) {
        if (askedFrom != next) { // The fetch made progress, or this node has just started to lag.
            askedFrom = next;
            requestCount = 0;
            countdown = timeoutTicks + responseTicks.getAsInt();
        }
        if (--countdown <= 0) {
            countdown = timeoutTicks;
            return true;
        }
        return false;
    }

    /** Records that a member was asked for the range that starts at slot {@code next}. */
    void ask(int seat, long next) {
        asked = seat;
        requestCount = Math.min(askedFrom == next ? requestCount + 1 : 1, UNANSWERED_REQUESTS_MAX);
        askedFrom = next;
        isPending = false;
        countdown = timeoutTicks + responseTicks.getAsInt();
    }

    /** Records that another part of the response is in flight. That part starts at slot {@code next}. */
    void expectNextPart(long next) {
        askedFrom = next;
        requestCount = 1;
        isPending = true;
        countdown = timeoutTicks + responseTicks.getAsInt();
    }

    /**
     * Doubles the timeout after a duplicate response. A duplicate shows that the timeout was shorter than a round trip,
     * so the request was retried too early.
     */
    void onRepeated() {
        timeoutTicks = Math.min(2 * timeoutTicks, timeoutTicksMax);
    }

    State state() {
        return new State(asked, askedFrom, timeoutTicks, countdown, requestCount, isPending);
    }

    void restore(State state) {
        asked = state.asked();
        askedFrom = state.askedFrom();
        timeoutTicks = state.timeoutTicks();
        countdown = state.countdown();
        requestCount = state.requestCount();
        isPending = state.isPending();
    }
}
