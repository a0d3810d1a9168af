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
     * @param target the index of the member that was asked last, or -1 before the first request
     * @param requestedFrom the first slot of the last request, or 0 if no slot is missing
     * @param timeoutTicks the request timeout, in ticks
     * @param countdown the ticks until the next request
     * @param requestCount the number of requests that were sent for the slot {@code requestedFrom}
     * @param isPending whether, since the last request, the member has shown that more of its response is in transit
     */
    record State(
            int target, long requestedFrom, int timeoutTicks, int countdown, int requestCount, boolean isPending) {}

    /**
     * {@link #isUnavailable} becomes true after this many requests for the same slot. By then, this node has asked one
     * member that is known to have the slot, and possibly a second member.
     */
    private static final int FAILED_REQUESTS_MAX = 2;

    private final int timeoutTicksMin;
    private final int timeoutTicksMax;
    private final IntSupplier responseTicks;
    private int timeoutTicks;
    private int target = -1;
    private long requestedFrom;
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

    int target() {
        return target;
    }

    long requestedFrom() {
        return requestedFrom;
    }

    /** Returns whether the last request was served and no other request has been sent since. */
    boolean isServed(long prefix) {
        return target >= 0 && requestedFrom != 0 && requestedFrom <= prefix;
    }

    /** Returns whether the members that were asked for the first missing slot appear not to have it. */
    boolean isUnavailable() {
        return requestCount >= FAILED_REQUESTS_MAX;
    }

    boolean isPending() {
        return isPending;
    }

    /** Handles a report that a response is in transit, and returns whether the report is from the asked member. */
    boolean onPending(int memberIndex) {
        if (memberIndex < 0 || memberIndex != target || requestedFrom == 0) {
            return false;
        }
        isPending = true;
        requestCount = 0;
        return true;
    }

    /** Stops waiting for the member at this index. */
    void forget(int memberIndex) {
        isPending &= memberIndex != target;
    }

    /** Resets the fetch when no slot is missing. */
    void reset() {
        requestedFrom = 0;
        requestCount = 0;
        isPending = false;
        timeoutTicks = timeoutTicksMin;
        countdown = timeoutTicks;
    }

    /**
     * Advances the timer by one tick, and returns whether it is time to request {@code next}, the first missing slot.
     */
    boolean isDue(long next) {
        if (requestedFrom != next) { // The fetch made progress, or this node has just started to lag.
            requestedFrom = next;
            requestCount = 0;
            countdown = timeoutTicks + responseTicks.getAsInt();
        }
        countdown = Math.min(countdown, timeoutTicks + responseTicks.getAsInt()); // The response time may have fallen.
        if (--countdown <= 0) {
            countdown = timeoutTicks;
            return true;
        }
        return false;
    }

    /** Records that a member was asked for the range that starts at slot {@code next}. */
    void onRequestSent(int memberIndex, long next) {
        target = memberIndex;
        requestCount = Math.min(requestedFrom == next ? requestCount + 1 : 1, FAILED_REQUESTS_MAX);
        requestedFrom = next;
        isPending = false;
        countdown = timeoutTicks + responseTicks.getAsInt();
    }

    /** Records that another part of the response is in flight. That part starts at slot {@code next}. */
    void expectNextPart(long next) {
        requestedFrom = next;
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
        return new State(target, requestedFrom, timeoutTicks, countdown, requestCount, isPending);
    }

    void restore(State state) {
        target = state.target();
        requestedFrom = state.requestedFrom();
        timeoutTicks = state.timeoutTicks();
        countdown = state.countdown();
        requestCount = state.requestCount();
        isPending = state.isPending();
    }
}
