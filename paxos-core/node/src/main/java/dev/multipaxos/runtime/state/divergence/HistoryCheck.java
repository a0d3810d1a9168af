package dev.multipaxos.runtime.state.divergence;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.state.execution.ExecutedHistory;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.HistoryDigest;
import dev.multipaxos.wire.peer.ControlMessage.ReplicaDigest;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Stops a member that has executed other commands than the majority. This can only happen after a disk has lost votes
 * without a trace. Unlike a difference in results, such a difference is never harmless, so neither the members' builds
 * nor earlier agreement matter. Every voter counts, including the witnesses.
 *
 * <p>The members exchange their {@link HistoryDigest}s at the end of each interval. An idle cluster ends no interval,
 * so a member that has connected to a peer also requests the digests for its last executed slot, until it has been
 * compared. Owned by the event loop.
 */
final class HistoryCheck {
    private static final OneLineLog LOG = NodeLog.of(HistoryCheck.class);

    private static final String CAUSE =
            "A disk has lost or rolled back data that it had confirmed, so the commands on one side may have been"
                    + " acknowledged and are missing on the other side (docs/guide/differing-copies.md)";

    private final int self;
    private final ExecutedHistory history;
    private final DivergenceDetector.Context context;
    private final Map<Integer, HistoryDigest> latest = new TreeMap<>(); // the last report of each peer
    private final Map<Integer, Long> requests = new HashMap<>(); // the slot for which each peer awaits a response
    private HistoryDigest own = HistoryDigest.NONE; // the last digest that this node has reported
    private boolean wantsComparison;
    private long requestedSlot;
    private List<Integer> logged = List.of(); // the peers that differed when a difference was last logged
    private volatile Disagreement disagreement = Disagreement.NONE;
    private boolean stopping;

    HistoryCheck(int self, ExecutedHistory history, DivergenceDetector.Context context) {
        this.self = self;
        this.history = history;
        this.context = context;
    }

    /** {@return the difference that no majority has decided} Any thread may call this. */
    Disagreement disagreement() {
        return disagreement;
    }

    /** Handles a new connection. The peer may have chosen other values than this node while they were apart. */
    void onConnected(int peer) {
        latest.remove(peer);
        wantsComparison = true;
        requestedSlot = 0;
    }

    /** Handles a digest that this node has sent to all peers. */
    void onReported(HistoryDigest digest) {
        own = digest;
        judge();
    }

    void onDigest(int peer, ReplicaDigest digest) {
        latest.put(peer, digest.history());
        if (digest.wantsResponse()) {
            requests.put(peer, digest.upTo());
            respond(history.digest());
        }
        judge();
    }

    /** Sends the request and the responses that are due at the last executed slot. */
    void poll() {
        if (!wantsComparison && requests.isEmpty()) {
            return;
        }
        HistoryDigest now = history.digest();
        respond(now);
        if (wantsComparison && now.upTo() > requestedSlot) {
            requestedSlot = now.upTo();
            context.broadcast(ReplicaDigest.of(now, true));
            onReported(now);
        }
    }

    /** A peer whose slot this node has passed gets no response. It repeats its request when it has caught up. */
    private void respond(HistoryDigest now) {
        requests.forEach((peer, slot) -> {
            if (slot == now.upTo()) {
                context.send(peer, ReplicaDigest.of(now, false));
                onReported(now);
            }
        });
        requests.values().removeIf(slot -> slot <= now.upTo());
    }

    private void judge() {
        if (stopping || own.upTo() == 0) {
            return;
        }
        Set<Integer> members = context.members();
        latest.keySet().retainAll(members);
        Map<Integer, HistoryDigest> round = new TreeMap<>(latest);
        round.values().removeIf(digest -> digest.upTo() != own.upTo());
        if (members.contains(self)) {
            round.put(self, own);
        }
        List<Integer> differing = round.keySet().stream()
                .filter(node -> contradicts(round.getOrDefault(node, own)))
                .toList();
        if (round.values().stream().anyMatch(digest -> contradicts(digest) && isMajority(digest, round, members))) {
            stop(differing);
        } else if (!differing.isEmpty() && !differing.equals(logged)) {
            logged = differing;
            String text = "node " + self + ": members differ in their history: " + difference(differing)
                    + ". A member stops if a majority agrees against it. " + CAUSE;
            LOG.error(text);
            context.reportDivergence(text);
        }
        boolean agrees = isMajority(own, round, members);
        disagreement = agrees || differing.isEmpty()
                ? disagreement.without(peer -> agrees || own.equals(round.get(peer)))
                : new Disagreement("members differ in their history: " + difference(differing), differing, false);
        wantsComparison &= !agrees
                && !members.stream()
                        .allMatch(node -> round.containsKey(node)
                                || !context.isConnected(node)
                                || HistoryDigest.NONE.equals(latest.get(node)));
        if (round.size() == members.size()) {
            extend(round);
        }
    }

    private boolean contradicts(HistoryDigest other) {
        return other.from() == own.from() && other.hash() != own.hash();
    }

    private static boolean isMajority(HistoryDigest digest, Map<Integer, HistoryDigest> round, Set<Integer> members) {
        return 2 * round.values().stream().filter(digest::equals).count() > members.size();
    }

    /**
     * Adopts the digest that reaches back furthest, so that all members come to cover the same slots after an upgrade.
     * All members must have reported, and those with that range must agree. Otherwise this node could adopt the digest
     * of a diverged member, and the two could then outvote a correct one.
     */
    private void extend(Map<Integer, HistoryDigest> round) {
        HistoryDigest longest = round.values().stream()
                .min(Comparator.comparingLong(HistoryDigest::from))
                .orElse(own);
        if (longest.from() < own.from()
                && round.values().stream().allMatch(other -> other.from() > longest.from() || other.equals(longest))) {
            history.extend(own, longest);
        }
    }

    private String difference(List<Integer> differing) {
        return "nodes " + differing + " have executed other commands than node " + self + " in slots " + own.from()
                + " to " + own.upTo();
    }

    private void stop(List<Integer> differing) {
        stopping = true;
        context.stop(new StorageRefused(
                StorageRefused.Reason.DIFFERENT_STATE,
                "node " + self + " has diverged from the majority: " + difference(differing) + ". " + CAUSE
                        + ". Keep the directory of node " + self + ", because it may hold the only copy of such"
                        + " commands. It will not be used again: " + context.replacementAdvice(self)));
    }
}
