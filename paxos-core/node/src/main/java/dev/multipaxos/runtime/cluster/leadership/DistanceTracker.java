package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.wire.peer.ControlMessage.Fitness.Echo;

/**
 * Measures the distance to one peer, which is the shortest recent round trip of the fitness reports. Unlike a smoothed
 * round trip, a minimum ignores pauses and brief queues. It ignores packet loss too, so the periods in which the link
 * has stalled are counted beside it. Owned by the event loop.
 */
final class DistanceTracker {
    static final long UNKNOWN = Long.MAX_VALUE;

    /** The distance covers between one and two spans of this many periods. */
    private static final int RECENT_PERIODS = 6;

    /** The link's usual distance covers between one and two spans of this many periods. */
    private static final int USUAL_PERIODS = 1_200;

    /** The minimum of the current and the previous span. */
    private static final class Minimum {
        private long currentNanos = UNKNOWN;
        private long previousNanos = UNKNOWN;

        void add(long nanos) {
            currentNanos = Math.min(currentNanos, nanos);
        }

        void endSpan() {
            previousNanos = currentNanos;
            currentNanos = UNKNOWN;
        }

        long get() {
            return Math.min(currentNanos, previousNanos);
        }
    }

    private final Minimum recent = new Minimum();
    private final Minimum usual = new Minimum();
    private long periods;
    private int silentPeriods;
    private int stalls; // One bit for each of the last 32 periods, which is set if the link had stalled.
    private int totalStalls; // The bits of those periods in which nothing at all had arrived.
    private boolean isShrinking;
    private long echoedNanos; // The newest report of this process that the peer has confirmed.
    private long peerSentNanos; // The peer's timestamp in its last report; 0 if there is none.
    private long receivedNanos;
    private long drainedSentNanos; // When the last report was sent on a drained link; 0 if never.
    private long drainedNanos = UNKNOWN;

    DistanceTracker(long nowNanos) {
        echoedNanos = nowNanos - 1;
    }

    /** {@return the timestamps for a report that is sent now} */
    Echo echo(long nowNanos) {
        return new Echo(nowNanos | 1, peerSentNanos, peerSentNanos == 0 ? 0 : nowNanos - receivedNanos);
    }

    /**
     * Takes a sample. The time for which the peer held the report comes from the peer's clock, so a slow clock there
     * would lengthen the distance. A probe is answered at once, and its round trip therefore limits the sample.
     *
     * @param probeNanos the round trip of the last probe; {@link #UNKNOWN} if there is none
     */
    void onEcho(Echo echo, long probeNanos, long nowNanos) {
        peerSentNanos = echo.sentNanos();
        receivedNanos = nowNanos;
        long sentNanos = echo.echoedNanos();
        if (sentNanos == 0 || sentNanos - echoedNanos <= 0 || sentNanos - (nowNanos | 1) > 0) {
            return; // The echo is a repetition, or belongs to an earlier run of this process.
        }
        echoedNanos = sentNanos;
        silentPeriods = 0;
        long sample = Math.max(0, nowNanos - sentNanos - echo.heldNanos());
        long distance = Math.min(sample, Math.max(0, probeNanos));
        isShrinking = distance < recent.get();
        recent.add(distance);
        usual.add(distance);
        if (sentNanos == drainedSentNanos) {
            drainedNanos = sample;
        }
    }

    void onPeriod() {
        periods++;
        silentPeriods++;
        if (periods % RECENT_PERIODS == 0) {
            recent.endSpan();
        }
        if (periods % USUAL_PERIODS == 0) {
            usual.endSpan();
        }
    }

    /**
     * Samples the link, once per period. On a distant link the responses are late, but they keep coming. After a lost
     * packet, none comes until TCP has sent it again. A queue that fills at once has the same effect, except that it
     * keeps delivering other frames.
     *
     * @param unansweredNanos for how long no probe has been answered
     * @param unheardNanos for how long no frame has arrived
     */
    void sampleStall(long unansweredNanos, long unheardNanos, long periodNanos) {
        long allowedNanos = usual.get() == UNKNOWN ? UNKNOWN : 2 * (periodNanos + usual.get());
        stalls = (stalls << 1) | (unansweredNanos >= allowedNanos ? 1 : 0);
        totalStalls = (totalStalls << 1) | (Math.min(unansweredNanos, unheardNanos) >= allowedNanos ? 1 : 0);
    }

    /** {@return whether nothing at all arrived during one of the {@link #stalledPeriods}} */
    boolean wasUnheard() {
        return totalStalls != 0;
    }

    /** {@return in how many of the last 32 periods the link had stalled} */
    int stalledPeriods() {
        return Integer.bitCount(stalls);
    }

    /** {@return whether the peer has confirmed a report of the given time or later} */
    boolean hasConfirmed(long sinceNanos) {
        return echoedNanos - sinceNanos >= 0;
    }

    /** Ends a drain. If the peer has responded since it began, the report that is sent now finds the link empty. */
    void onDrained(long startNanos, long nowNanos) {
        drainedSentNanos = hasConfirmed(startNanos) ? nowNanos | 1 : 0;
        drainedNanos = UNKNOWN;
    }

    /** {@return whether the last round trip was shorter than all recent ones, as it is while a queue empties} */
    boolean isShrinking() {
        return isShrinking;
    }

    long recentNanos() {
        return recent.get();
    }

    /** {@return the shortest round trip of the last minutes} */
    long usualNanos() {
        return usual.get();
    }

    /** {@return the round trip of the last report that was sent on a drained link} */
    long drainedNanos() {
        return drainedNanos;
    }

    /** {@return for how many of this process's periods the peer has confirmed no report} */
    int silentPeriods() {
        return silentPeriods;
    }
}
