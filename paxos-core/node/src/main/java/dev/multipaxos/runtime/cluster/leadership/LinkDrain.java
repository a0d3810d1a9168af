package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.runtime.replication.peer.PeerLinks;
import dev.multipaxos.wire.peer.ControlMessage.Fitness.Purpose;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Measures distances while the links carry no commands. Commands can fill a leader's links,
 * which then look long, and would look just as long to its successor. So before a leader leaves because of distance:
 *
 * <ol>
 *   <li>Its process holds back proposals, and asks its peers to hold back their proposals and forwards.
 *   <li>It waits until probes have shown, to it and to its peers, that the earlier frames have arrived.
 *   <li>It waits until the round trips stop shrinking, because heartbeats have queued behind those frames.
 *   <li>It measures the round trips, and resumes without waiting for the result.
 * </ol>
 *
 * <p>The drain ends early if the links turn out to be no longer than those of the would-be successor. A drain pauses
 * all peers, so they share the limit on drains, and a process that waits for its turn joins the drain of a peer. Owned
 * by the event loop.
 */
final class LinkDrain {
    /** The result is valid for this many windows, which is also the shortest interval between two drains. */
    private static final int VALID_WINDOWS = 10;

    /** A drain ends after this many windows and two round trips, without a result if its own frames fill all links. */
    private static final int WINDOWS_MAX = 2;

    /** A leader that looks distant asks for a drain at least once in this many windows. */
    private static final int WANTED_WINDOWS = 2;

    private record Hold(long sinceNanos, long untilNanos) {}

    private final FitnessRules rules;
    private final Map<Integer, DistanceTracker> links;
    private final TransferRateLimit drains;
    private final Map<Integer, Hold> holds = new TreeMap<>(); // The peers that are draining their links.
    private final Set<Integer> drainedPeers = new TreeSet<>(); // The peers whose links to this process are empty.
    private boolean isActive;
    private boolean hasResult;
    private boolean isWanted;
    private long wantedNanos; // When the last drain was asked for.
    private long startNanos;
    private long roundTripNanos;
    private long rivalNanos; // The distance of the would-be successor from its quorum.
    private long requestedNanos; // When the peers were last asked to hold back their commands.

    LinkDrain(FitnessRules rules, Map<Integer, DistanceTracker> links) {
        this.rules = rules;
        this.links = links;
        this.drains =
                new TransferRateLimit(VALID_WINDOWS * rules.windowNanos(), 8 * VALID_WINDOWS * rules.windowNanos());
    }

    /** Starts to drain the links, unless a process did so recently. Much more distant peers are not waited for. */
    void begin(long quorumNanos, long successorNanos, long nowNanos) {
        if (!isActive) {
            isWanted = true;
            wantedNanos = nowNanos;
            roundTripNanos = quorumNanos;
            rivalNanos = successorNanos;
            takeTurn(nowNanos);
        }
    }

    /** Counts a drain if the limit allows one, and measures in it if that is still wanted. */
    private void takeTurn(long nowNanos) {
        if (!drains.allows(nowNanos)) {
            return;
        }
        drains.count(nowNanos);
        if (isWanted && nowNanos - wantedNanos <= WANTED_WINDOWS * rules.windowNanos()) {
            isActive = true;
            hasResult = false;
            startNanos = nowNanos;
            drainedPeers.clear();
            requestedNanos = nowNanos - rules.periodNanos();
        }
    }

    /** {@return whether this process or one of its peers is draining its links} */
    boolean holdsCommands() {
        return isActive || !holds.isEmpty();
    }

    /** Advances the drain. Returns the report that the caller must send to all peers before it proposes, if any. */
    @Nullable
    Purpose advance(PeerLinks transit, long nowNanos) {
        if (!holds.isEmpty()) {
            holds.values().removeIf(hold -> nowNanos - hold.untilNanos() >= 0);
        }
        if (!isActive) {
            return null;
        }
        hasResult = true;
        links.forEach((peer, link) -> hasResult &= link.recentNanos() / 2 > roundTripNanos
                || (transit.isDrained(peer, startNanos) && drainedPeers.contains(peer) && !link.isShrinking()));
        boolean isNear =
                links.values().stream().noneMatch(link -> FitnessRules.isFarther(link.recentNanos(), rivalNanos));
        boolean isLate = nowNanos - startNanos >= WINDOWS_MAX * rules.windowNanos() + 2 * roundTripNanos;
        if (hasResult || isNear || isLate) {
            // A link that is too slow for a peer's backlog never empties. It must not keep a distant leader in place.
            hasResult |= isLate && links.keySet().stream().anyMatch(peer -> transit.isDrained(peer, startNanos));
            isActive = false;
            links.values().forEach(link -> link.onDrained(startNanos, nowNanos));
            return Purpose.REQUEST;
        } else if (nowNanos - requestedNanos >= rules.periodNanos() / 8) {
            requestedNanos = nowNanos;
            return Purpose.DRAIN;
        }
        return null;
    }

    /** {@return the distance to a peer after the last drain, if that drain is recent} */
    long distanceNanos(int peer, long nowNanos) {
        DistanceTracker link = links.get(peer);
        return link != null && hasResult && nowNanos - startNanos < VALID_WINDOWS * rules.windowNanos()
                ? link.drainedNanos()
                : DistanceTracker.UNKNOWN;
    }

    // ---- the drains of peers

    void onReport(int peer, Purpose purpose, long nowNanos) {
        if (purpose.drains()) {
            Hold hold = holds.get(peer);
            holds.put(peer, new Hold(hold == null ? nowNanos : hold.sinceNanos(), nowNanos + 2 * rules.periodNanos()));
            takeTurn(nowNanos);
        } else if (purpose.wantsResponse()) {
            holds.remove(peer);
        } else if (purpose.isDrained() && isActive) {
            drainedPeers.add(peer);
        }
    }

    /** {@return whether a peer has asked that no commands be forwarded to it} */
    boolean holdsCommandsFor(int peer) {
        return !holds.isEmpty() && holds.containsKey(peer);
    }

    /** {@return whether everything that was sent to a peer before its request has arrived} */
    boolean isDrainedFor(int peer, PeerLinks transit) {
        Hold hold = holds.get(peer);
        return hold != null && transit.isDrained(peer, hold.sinceNanos());
    }
}
