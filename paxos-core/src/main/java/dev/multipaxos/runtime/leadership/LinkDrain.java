package dev.multipaxos.runtime.leadership;

import java.util.Map;

/**
 * Measures distances while the links carry no proposals of this process. A leader's own proposals can fill its links,
 * which then look long, and would look just as long to its successor. So before a leader leaves because of distance,
 * its process holds back proposals until the earlier ones are chosen, and measures again. Owned by the event loop.
 */
final class LinkDrain {
    /** The result is valid for this many windows, which is also the shortest interval between two drains. */
    private static final int VALID_WINDOWS = 10;

    /** A drain that lasts this many windows ends without a result. */
    private static final int WINDOWS_MAX = 2;

    private final FitnessRules rules;
    private final Map<Integer, DistanceTracker> links;
    private final TransferRateLimit drains;
    private boolean isActive;
    private boolean hasResult;
    private long begunNanos;
    private long endNanos;

    LinkDrain(FitnessRules rules, Map<Integer, DistanceTracker> links) {
        this.rules = rules;
        this.links = links;
        this.drains =
                new TransferRateLimit(VALID_WINDOWS * rules.windowNanos(), 8 * VALID_WINDOWS * rules.windowNanos());
    }

    /** Starts to drain the links for at least a round trip or a period, unless that was done recently. */
    void begin(long roundTripNanos, long nowNanos) {
        if (drains.allows(nowNanos)) {
            drains.count(nowNanos);
            isActive = true;
            hasResult = false;
            begunNanos = nowNanos;
            endNanos = nowNanos + Math.min(roundTripNanos, rules.periodNanos());
        }
    }

    boolean isActive() {
        return isActive;
    }

    /** Prolongs the drain, because a group still has a proposal in flight. */
    void onInFlight(long nowNanos) {
        endNanos = nowNanos + Math.max(endNanos - nowNanos, rules.periodNanos() / 4);
    }

    /** Ends the drain if that is due. If the result is true, the caller must request reports before it proposes. */
    boolean end(long nowNanos) {
        if (!isActive) {
            return false;
        } else if (nowNanos - begunNanos >= WINDOWS_MAX * rules.windowNanos()) {
            isActive = false;
        } else if (nowNanos - endNanos >= 0) {
            isActive = false;
            hasResult = true;
            links.values().forEach(link -> link.onDrained(nowNanos));
        }
        return hasResult;
    }

    /** {@return the distance to a peer after the last drain, if that drain is recent} */
    long distanceNanos(int peer, long nowNanos) {
        DistanceTracker link = links.get(peer);
        return link != null && hasResult && nowNanos - begunNanos < VALID_WINDOWS * rules.windowNanos()
                ? link.drainedNanos()
                : DistanceTracker.UNKNOWN;
    }
}
