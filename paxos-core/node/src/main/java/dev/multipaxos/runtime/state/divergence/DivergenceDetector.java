package dev.multipaxos.runtime.state.divergence;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.state.execution.ExecutedHistory;
import dev.multipaxos.runtime.state.execution.IntervalDigest;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.peer.ControlMessage.ReplicaDigest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Detects replica divergence by comparing the members' digests, which are hashes of their results and state ({@code
 * docs/decisions/0043-copies-that-differ.md}). A member stops only if its digest differs from the digest of a majority.
 * Each member decides for itself whether to stop. If another member has diverged, this class only reports the
 * divergence. {@link HistoryCheck} compares the executed commands. Owned by the event loop.
 */
public final class DivergenceDetector implements Deadlines.Task {
    private static final OneLineLog LOG = NodeLog.of(DivergenceDetector.class);

    /**
     * The number of intervals (ranges of slots) whose digests are kept while waiting for members that lag or have not
     * reported.
     */
    private static final int KEPT = 8;

    /** The minimum time between reports of the same divergence: one hour. */
    private static final long AGAIN_NANOS = 3_600_000_000_000L;

    private static final String CAUSES =
            "Either a machine has faulty memory, or the state machine is not deterministic and depends on a"
                    + " clock, random numbers or its environment, or its snapshots lose a part of the state"
                    + " (docs/guide/differing-copies.md)";

    private static final String OTHER_BUILD =
            "These members run different builds. If the new one changes the behaviour, guard that with at.version(). If"
                    + " it changes only the wording or the encoding of responses, raise responseFormat. There are other causes too. ";

    /** The operations that the node provides. */
    public interface Context {
        /** {@return the members that are not known to be witnesses} */
        Set<Integer> holders();

        /** {@return all members} A witness has no state, but it has a history. */
        Set<Integer> members();

        /** {@return whether this node knows of a chosen slot} */
        boolean hasHistory();

        boolean isConnected(int peer);

        void send(int peer, ReplicaDigest digest);

        /** Sends a digest to all peers that support digests. */
        void broadcast(ReplicaDigest digest);

        /** Stops the node, and prevents its data directory from being used again. */
        void stop(StorageRefused why);

        /** {@return how the operator replaces a member} */
        String replacementAdvice(int member);

        /** Reports a divergence that does not stop this node. */
        void reportDivergence(String what);
    }

    /** The kind of digest that is compared. */
    private enum Part {
        RESULTS,
        STATE;

        private @Nullable Long of(ReplicaDigest digest) {
            if (this == RESULTS) {
                return digest.commands() == 0 ? null : digest.results();
            }
            return digest.state().isPresent() ? digest.state().getAsLong() : null;
        }
    }

    /** Members that reported the same digest. */
    private record DigestGroup(long value, List<Integer> nodes) {}

    /** A disagreement between members. */
    private record Difference(Part part, IntervalDigest own, List<DigestGroup> digestGroups, Round round) {

        Disagreement disagreement(int self, boolean isOutvoted) {
            List<Integer> peers = digestGroups.stream()
                    .filter(digestGroup -> !digestGroup.nodes.contains(self))
                    .flatMap(digestGroup -> digestGroup.nodes.stream())
                    .toList();
            return new Disagreement(
                    (isOutvoted ? "this member is outvoted; " : "no majority agrees; ") + text(self),
                    peers,
                    isOutvoted);
        }

        String causes() {
            long builds = digestGroups.stream()
                    .flatMap(digestGroup -> digestGroup.nodes.stream())
                    .map(node -> Objects.requireNonNull(round.digests.get(node)).program())
                    .distinct()
                    .count();
            return builds > 1 ? OTHER_BUILD + CAUSES : CAUSES;
        }

        String text(int self) {
            String where = part == Part.STATE
                    ? "the state after slot " + own.upTo()
                    : "the results of slots " + own.from() + " to " + own.upTo();
            StringJoiner values = new StringJoiner(", ", "members differ in " + where + ": nodes ", "");
            digestGroups.forEach(
                    digestGroup -> values.add(digestGroup.nodes + " computed " + Long.toHexString(digestGroup.value)));
            if (part == Part.STATE) {
                return values.toString();
            }
            int other = digestGroups.stream()
                    .filter(digestGroup -> !digestGroup.nodes.contains(self))
                    .findFirst()
                    .orElseThrow()
                    .nodes
                    .get(0);
            return values + ". The first differing result is that of "
                    + own.firstDifference(Objects.requireNonNull(round.digests.get(other)));
        }
    }

    /** The digests that were reported for one interval. */
    private static final class Round {
        private final TreeMap<Integer, ReplicaDigest> digests = new TreeMap<>();
        private @Nullable IntervalDigest own;
        private long ownNanos;
        private boolean judged; // no more digests are awaited
    }

    private final int self;
    private final BuildFingerprint program;
    private final int format;
    private final long timeoutNanos;
    private final Context context;
    private final Deadlines.Timer timer;
    private final HistoryCheck historyCheck;
    private final TreeMap<Long, Round> rounds = new TreeMap<>(); // keyed by the last slot of the interval
    // whether this node's state digest has agreed with a majority since its last start or restore
    private boolean hasAgreedOnState;
    private volatile Disagreement onResults = Disagreement.NONE;
    private volatile Disagreement onState = Disagreement.NONE;
    // when each disagreement was last logged; the key describes which members disagree
    private final Map<String, Long> reportedNanos = new HashMap<>();
    private boolean stopping;

    /**
     * Creates the detector.
     *
     * @param program the fingerprint of the code that this node runs
     * @param format the format of this node's hashes of results
     * @param timeoutNanos how long to wait for members that report no digest; 0 if this node compares nothing
     */
    public DivergenceDetector(
            int self,
            BuildFingerprint program,
            int format,
            long timeoutNanos,
            ExecutedHistory history,
            Context context,
            Deadlines deadlines) {
        this.timer = deadlines.whileActive(this);
        this.self = self;
        this.program = new BuildFingerprint(program.id() + format, program.isKnown());
        this.format = format;
        this.timeoutNanos = timeoutNanos;
        this.context = context;
        this.historyCheck = new HistoryCheck(self, history, context);
    }

    /** Handles an interval that this node has executed. */
    public void onInterval(IntervalDigest interval, long nowNanos) {
        ReplicaDigest digest = interval.digest(program.id(), format);
        context.broadcast(digest);
        historyCheck.onReported(interval.history());
        if (!digest.coversReplica()) {
            return;
        }
        Round round = round(interval.upTo());
        round.own = interval;
        round.ownNanos = nowNanos;
        recordDigest(self, digest, round, nowNanos);
    }

    /**
     * Called after a snapshot is restored. A state digest that differs from the majority's stops this node only if it
     * has agreed before. This method forgets that agreement, because a restore, like a restart, may change the order in
     * which the same state is hashed.
     */
    public void restored() {
        hasAgreedOnState = false;
    }

    /** {@return how this replica differs from those of the given members} Any thread may call this. */
    public Disagreement disagreement(Configuration members) {
        return Disagreement.NONE
                .or(historyCheck.disagreement(), members)
                .or(onResults, members)
                .or(onState, members);
    }

    /** Handles another member's digest. */
    public void onDigest(int from, ReplicaDigest digest, long nowNanos) {
        historyCheck.onDigest(from, digest);
        if (digest.coversReplica()) {
            recordDigest(from, digest, round(digest.upTo()), nowNanos);
        }
    }

    /** Called when a peer has become reachable. */
    public void onConnected(int peer) {
        if (timeoutNanos > 0 && context.hasHistory()) {
            historyCheck.onConnected(peer);
        }
    }

    /** Evaluates each interval whose missing digests have not arrived within the timeout. */
    @Override
    public void onDeadline(long nowNanos) {
        historyCheck.poll();
        for (Round round : rounds.values()) {
            if (round.judged || round.own == null) {
                continue;
            }
            if (nowNanos - round.ownNanos >= timeoutNanos) {
                round.judged = true;
                judge(round, nowNanos);
            } else {
                timer.at(round.ownNanos + timeoutNanos);
            }
        }
    }

    private Round round(long upTo) {
        Round round = rounds.computeIfAbsent(upTo, slot -> new Round());
        if (rounds.size() > KEPT) {
            rounds.pollFirstEntry(); // this may remove the round that was just added
        }
        return round;
    }

    private void recordDigest(int node, ReplicaDigest digest, Round round, long nowNanos) {
        round.digests.put(node, digest);
        if (round.own != null && round.digests.keySet().containsAll(context.holders())) {
            round.judged = true;
            rounds.remove(digest.upTo());
        }
        judge(round, nowNanos);
    }

    private void judge(Round round, long nowNanos) {
        IntervalDigest own = round.own;
        if (own == null || stopping) {
            return;
        }
        for (Part part : Part.values()) {
            if (part.of(own.digest(program.id(), format)) != null && !stopping) {
                judge(part, own, round, nowNanos);
            }
        }
    }

    private void judge(Part part, IntervalDigest own, Round round, long nowNanos) {
        List<DigestGroup> digestGroups = digestGroups(round, part, own);
        DigestGroup most = majority(digestGroups);
        boolean agrees = most != null && most.nodes.contains(self);
        hasAgreedOnState |= agrees && part == Part.STATE;
        Disagreement before = part == Part.RESULTS ? onResults : onState;
        if (digestGroups.size() == 1) {
            publish(part, before.without(peer -> agrees || hasReported(peer, part, round)));
            return;
        } else if (most == null && !round.judged) {
            return;
        }
        Difference difference = new Difference(part, own, digestGroups, round);
        publish(part, agrees ? Disagreement.NONE : difference.disagreement(self, most != null || before.isOutvoted()));
        if (agrees) {
            report(
                    difference,
                    "Each member that differs from the majority either stops or logs why it continues",
                    nowNanos);
        } else if (most == null) {
            report(difference, "No majority agrees, so no member stops", nowNanos);
        } else if (part == Part.RESULTS || (program.isKnown() && hasAgreedOnState)) {
            stop(difference);
        } else {
            // The difference may be harmless: a digest can depend on the identity or the order of equal objects.
            report(
                    difference,
                    "Node " + self + " continues although the majority disagrees with it, because "
                            + (program.isKnown()
                                    ? "its digest has not agreed with the majority at any time since it was started"
                                    : "it is not known whether the other members run the same classes"),
                    nowNanos);
        }
    }

    private static boolean hasReported(int peer, Part part, Round round) {
        ReplicaDigest digest = round.digests.get(peer);
        return digest != null && part.of(digest) != null;
    }

    private void publish(Part part, Disagreement disagreement) {
        if (part == Part.RESULTS) {
            onResults = disagreement;
        } else {
            onState = disagreement;
        }
    }

    /**
     * {@return whether a member's digest must equal this node's} Results must be equal in all builds of one format. A
     * release is free to change the digest of the state, and to repair a result that could not be encoded.
     */
    private boolean isComparable(Part part, IntervalDigest own, ReplicaDigest other) {
        boolean isSameProgram = other.program() == program.id();
        if (part == Part.STATE) {
            return isSameProgram;
        }
        return (own.hasUnknown() || other.resultsFormat() == 0)
                ? isSameProgram && program.isKnown()
                : other.resultsFormat() == format;
    }

    /** {@return this node and the members that can be compared with it, grouped by digest} */
    private List<DigestGroup> digestGroups(Round round, Part part, IntervalDigest own) {
        Map<Long, DigestGroup> digestGroups = new LinkedHashMap<>();
        round.digests.forEach((node, digest) -> {
            Long value = part.of(digest);
            if (value != null && (node == self || isComparable(part, own, digest))) {
                digestGroups
                        .computeIfAbsent(value, other -> new DigestGroup(value, new ArrayList<>()))
                        .nodes
                        .add(node);
            }
        });
        return List.copyOf(digestGroups.values());
    }

    /**
     * {@return the members that agree on one digest, if they are a majority of all members that have a state machine}
     * Members that have not reported count toward the total.
     */
    private @Nullable DigestGroup majority(List<DigestGroup> digestGroups) {
        Set<Integer> holders = context.holders();
        for (DigestGroup digestGroup : digestGroups) {
            if (2 * digestGroup.nodes.stream().filter(holders::contains).count() > holders.size()) {
                return digestGroup;
            }
        }
        return null;
    }

    private void report(Difference difference, String what, long nowNanos) {
        String who = difference.part
                + difference.digestGroups.stream()
                        .map(DigestGroup::nodes)
                        .toList()
                        .toString();
        Long before = reportedNanos.get(who);
        if (before != null && nowNanos - before < AGAIN_NANOS) {
            return;
        }
        reportedNanos.put(who, nowNanos);
        String text = "node " + self + ": " + difference.text(self) + ". " + what + ". " + difference.causes();
        LOG.error(text);
        context.reportDivergence(text);
    }

    private void stop(Difference difference) {
        stopping = true;
        context.stop(new StorageRefused(
                StorageRefused.Reason.DIFFERENT_STATE,
                "node " + self + " has diverged from the majority: " + difference.text(self) + ". "
                        + difference.causes()
                        + ". The directory of node " + self
                        + " may also hold the wrong state, and will not be used again: "
                        + context.replacementAdvice(self)));
    }
}
