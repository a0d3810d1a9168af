package dev.multipaxos.runtime.leadership;

import dev.multipaxos.runtime.peer.PeerLinks;
import dev.multipaxos.wire.peer.ControlMessage.Fitness.Purpose;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Measures distances while the links carry no commands of this process's leaders. Commands can fill a leader's links,
 * which then look long, and would look just as long to its successor. So before a leader leaves because of distance:
 *
 * <ol>
 *   <li>Its process holds back proposals, and asks its peers to hold back the commands that they forward to it.
 *   <li>It waits until the earlier proposals have left, and the peers' responses have followed their earlier commands.
 *   <li>It measures the round trips, and resumes without waiting for the result.
 * </ol>
 *
 * <p>The drain ends early if the links turn out to be no longer than those of the would-be successor. Owned by the
 * event loop.
 */
final class LinkDrain {
    /** The result is valid for this many windows, which is also the shortest interval between two drains. */
    private static final int VALID_WINDOWS = 10;

    /** A drain that lasts this many windows ends without a result. */
    private static final int WINDOWS_MAX = 2;

    private final FitnessRules rules;
    private final Map<Integer, DistanceTracker> links;
    private final TransferRateLimit drains;
    private final Map<Integer, Long> heldUntilNanos = new TreeMap<>(); // The peers that are draining their links.
    private boolean isActive;
    private boolean hasResult;
    private long begunNanos;
    private long roundTripNanos;
    private long rivalNanos; // The distance of the would-be successor from its quorum.
    private long askedNanos; // When the peers were last asked to hold back their commands.
    private long quietNanos; // The earliest time at which the links can be empty.

    LinkDrain(FitnessRules rules, Map<Integer, DistanceTracker> links) {
        this.rules = rules;
        this.links = links;
        this.drains =
                new TransferRateLimit(VALID_WINDOWS * rules.windowNanos(), 8 * VALID_WINDOWS * rules.windowNanos());
    }

    /** Starts to drain the links, unless that was done recently. Much more distant peers are not waited for. */
    void begin(long quorumNanos, long successorNanos, long nowNanos) {
        if (drains.allows(nowNanos)) {
            drains.count(nowNanos);
            isActive = true;
            hasResult = false;
            roundTripNanos = quorumNanos;
            rivalNanos = successorNanos;
            begunNanos = nowNanos;
            quietNanos = nowNanos + rules.periodNanos() / 4;
            askedNanos = nowNanos - rules.periodNanos();
        }
    }

    boolean isActive() {
        return isActive;
    }

    /**
     * Prolongs the drain, because forwarded commands are still arriving. A peer's response may overtake long frames,
     * and the next one of those may take as long as it delays the responses.
     */
    void onForward(long nowNanos) {
        if (isActive) {
            quietNanos = nowNanos + Math.max(quietNanos - nowNanos, 2 * roundTripNanos);
        }
    }

    /** Advances the drain. Returns the report that the caller must send to all peers before it proposes, if any. */
    @Nullable
    Purpose advance(PeerLinks transit, long nowNanos) {
        heldUntilNanos.values().removeIf(until -> nowNanos - until >= 0);
        if (!isActive) {
            return null;
        }
        hasResult = nowNanos - quietNanos >= 0;
        links.forEach((peer, link) -> hasResult &= link.recentNanos() / 2 > roundTripNanos
                || (transit.isDrained(peer, begunNanos) && link.hasConfirmed(begunNanos)));
        boolean isNear =
                links.values().stream().noneMatch(link -> FitnessRules.isFarther(link.recentNanos(), rivalNanos));
        if (hasResult || isNear || nowNanos - begunNanos >= WINDOWS_MAX * rules.windowNanos()) {
            isActive = false;
            links.values().forEach(link -> link.onDrained(begunNanos, nowNanos));
            return Purpose.REQUEST;
        } else if (nowNanos - askedNanos >= rules.periodNanos() / 8) {
            askedNanos = nowNanos;
            return Purpose.DRAIN;
        }
        return null;
    }

    /** {@return the distance to a peer after the last drain, if that drain is recent} */
    long distanceNanos(int peer, long nowNanos) {
        DistanceTracker link = links.get(peer);
        return link != null && hasResult && nowNanos - begunNanos < VALID_WINDOWS * rules.windowNanos()
                ? link.drainedNanos()
                : DistanceTracker.UNKNOWN;
    }

    // ---- the drains of peers

    void onReport(int peer, Purpose purpose, long nowNanos) {
        if (purpose.drains()) {
            heldUntilNanos.put(peer, nowNanos + 2 * rules.periodNanos());
        } else if (purpose.wantsResponse()) {
            heldUntilNanos.remove(peer);
        }
    }

    /** {@return whether a peer has asked that no commands be forwarded to it} */
    boolean holdsCommandsFor(int peer) {
        return !heldUntilNanos.isEmpty() && heldUntilNanos.containsKey(peer);
    }
}
