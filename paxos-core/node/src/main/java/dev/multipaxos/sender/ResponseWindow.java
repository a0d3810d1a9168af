package dev.multipaxos.sender;

import java.util.function.LongConsumer;

/**
 * Limits how many commands or queries of one group are in flight, so that their responses fit into the
 * {@link ResponseBudget}. That budget is a byte limit that all of a client's groups share. The size of a response is
 * predicted from the previous responses. Like TCP's congestion window, the limit on calls adapts with each response.
 * The limit falls if the responses would not fit into the budget, and otherwise may grow by one call. Guarded by the
 * lock on the client's calls.
 */
public final class ResponseWindow {
    /**
     * A response of at least this size counts as large. Calls with smaller responses do not use the shared budget, so
     * they never wait for the calls of other windows.
     */
    private static final int LARGE_BYTES = 1_024;

    /**
     * The initial limit on the number of commands in flight. It protects against results that are far larger than
     * predicted: if a session's unacknowledged results are too large, the cluster evicts the session and the results
     * are lost. Queries need no initial limit, because they can simply be repeated.
     */
    private static final int INITIAL_COMMANDS = 100;

    /**
     * Oversized responses may make the server disconnect. Each time a connection is lost before any response arrives,
     * the predicted size therefore grows by this factor.
     */
    private static final int SUSPICION_FACTOR = 8;

    /**
     * The window stops counting its calls as in flight if, for this long, the window gets no response and the whole
     * client gets no large response.
     */
    private static final long STALL_NANOS = 250_000_000;

    /**
     * Replaces {@link #STALL_NANOS} while other windows receive large responses. This time is longer, because the
     * missing responses may be queued after the large ones.
     */
    private static final long STALL_NANOS_MAX = 2_000_000_000;

    private final ResponseBudget budget;
    private final LongConsumer sender;
    private long limit;
    private long peak; // the largest number of calls that were outstanding together
    private int pendingCalls;
    private int inFlight;
    // Incremented when the window stops counting stalled calls. Only calls of the current generation count as in
    // flight.
    private int generation;
    private long recentBytes; // the size of the largest recent response
    private long suspectedBytes; // the size that would explain the lost connections; 0 after a response
    private long reserved;
    private int seenLostConnections;
    private long seenLargeResponses;
    private boolean hasProgressed;
    // Set from a stall until the next response. While it is set, only one call at a time can use the budget.
    private boolean isStalled;
    private long progressNanos;
    private long clientProgressNanos;

    private ResponseWindow(ResponseBudget budget, LongConsumer sender, long limit) {
        this.budget = budget;
        this.sender = sender;
        this.limit = limit;
    }

    /**
     * Creates a window. When the budget has space again, {@code sender} is called with the current time to send the
     * waiting calls.
     */
    public static ResponseWindow forCommands(ResponseBudget budget, LongConsumer sender) {
        return new ResponseWindow(budget, sender, INITIAL_COMMANDS);
    }

    /** Creates a window like {@link #forCommands}, but without an initial limit. */
    public static ResponseWindow forQueries(ResponseBudget budget, LongConsumer sender) {
        return new ResponseWindow(budget, sender, Integer.MAX_VALUE);
    }

    long expectedBytes() {
        return Math.max(recentBytes, suspectedBytes);
    }

    /** {@return whether one more call may be sent} */
    public boolean admit() {
        return admit(inFlight);
    }

    /** {@return whether one more call may be sent in addition to the given number of calls} */
    boolean admit(long outstanding) {
        peak = Math.max(peak, outstanding + 1);
        if (isStalled && inFlight > 0 && expectedBytes() >= LARGE_BYTES) {
            return false;
        }
        return outstanding < limit && (expectedBytes() < LARGE_BYTES || budget.admit(this));
    }

    void resume(long now) {
        sender.accept(now);
    }

    /** {@return whether the window waits for the budget, and none of its calls is waiting for a response} */
    public boolean isHeldBack() {
        return !awaitsResponse() && budget.isWaiting(this);
    }

    public boolean awaitsResponse() {
        return pendingCalls > 0;
    }

    /** Counts a call that was sent, and returns the argument for {@link #leave}. */
    int enter() {
        pendingCalls++;
        if (inFlight++ == 0) {
            hasProgressed = true;
            seenLostConnections = budget.lostConnections();
        }
        updateReservation();
        return generation;
    }

    /** Stops counting a call that is no longer in flight. */
    void leave(int sentInGeneration) {
        pendingCalls--;
        if (seenLostConnections != budget.lostConnections()) {
            // The responses may have been so large that the server disconnected before the first one was complete.
            seenLostConnections = budget.lostConnections();
            suspectedBytes = Math.min(budget.limit(), Math.max(LARGE_BYTES, SUSPICION_FACTOR * suspectedBytes));
        }
        if (sentInGeneration == generation) {
            inFlight--;
        }
        updateReservation();
    }

    void onResponse(int bytes) {
        hasProgressed = true;
        seenLostConnections = budget.lostConnections();
        suspectedBytes = 0;
        isStalled = false;
        recentBytes = Math.max(bytes, recentBytes * 3 / 4);
        if (bytes >= LARGE_BYTES) {
            budget.onLargeResponse(bytes);
        }
        if (bytes >= LARGE_BYTES && (limit + 1) * bytes > budget.limit()) {
            limit = Math.max(Math.max(1, budget.limit() / bytes), Math.min(limit, inFlight) / 2);
        } else if (limit < Math.max(INITIAL_COMMANDS, 2 * peak)) {
            limit++;
        }
        updateReservation();
    }

    /**
     * Stops counting calls that get no response, so that they do not block other calls. Their group may have no quorum,
     * or they may be waiting for a lock that only a later call releases. Called periodically.
     */
    public void onTime(long now) {
        if (hasProgressed || seenLargeResponses != budget.largeResponses()) {
            seenLargeResponses = budget.largeResponses();
            clientProgressNanos = now;
        }
        if (hasProgressed) {
            hasProgressed = false;
            progressNanos = now;
        } else if (inFlight > 0 && (now - clientProgressNanos > STALL_NANOS || now - progressNanos > STALL_NANOS_MAX)) {
            generation++;
            isStalled = true;
            inFlight = 0;
            updateReservation();
        }
    }

    private void updateReservation() {
        long needed = expectedBytes() < LARGE_BYTES ? 0 : inFlight * expectedBytes();
        budget.reserve(needed - reserved);
        reserved = needed;
    }
}
