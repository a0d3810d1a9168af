package dev.multipaxos.runtime.copies;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.runtime.execution.Interval;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.wire.Edge.CopyDigest;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Detects replica divergence by comparing the members' digests ({@code docs/decisions/0043-copies-that-differ.md}).
 * Only a member that differs from a majority stops. Each member makes that decision for itself, and only reports the
 * divergence of others. Owned by the event loop.
 */
public final class Copies {
    private static final Logger LOG = NodeLog.of(Copies.class);

    /** The number of intervals that are kept for members that lag or have not reported. */
    private static final int KEPT = 8;

    /** The minimum interval between reports of the same divergence: one hour. */
    private static final long AGAIN_NANOS = 3_600_000_000_000L;

    private static final String CAUSES =
            "Either a machine has faulty memory, or the state machine is not deterministic and depends on a"
                    + " clock, random numbers or its environment (docs/guide/differing-copies.md)";

    /** The operations that the node provides. */
    public interface Host {
        /** {@return the members that are not known to be witnesses} */
        Set<Integer> holders();

        /** Sends a digest to all peers that support digests. */
        void say(CopyDigest digest);

        /** Stops the node, and prevents its storage from being used again. */
        void stop(StorageRefused why);

        /** Reports a divergence that does not stop this node. */
        void differ(String what);
    }

    /** The kind of digest that is compared. */
    private enum Part {
        ANSWERS,
        STATE;

        private @Nullable Long of(CopyDigest digest) {
            if (this == ANSWERS) {
                return digest.commands() == 0 ? null : digest.answers();
            }
            return digest.state().isPresent() ? digest.state().getAsLong() : null;
        }
    }

    /** Members that reported the same digest. */
    private record Camp(long value, List<Integer> nodes) {}

    /** A disagreement between members. */
    private record Difference(Part part, Interval own, List<Camp> camps, Round round) {

        String text(int self) {
            String where = part == Part.STATE
                    ? "the state after slot " + own.upTo()
                    : "the results of slots " + own.from() + " to " + own.upTo();
            StringJoiner values = new StringJoiner(", ", "members differ in " + where + ": nodes ", "");
            camps.forEach(camp -> values.add(camp.nodes + " computed " + Long.toHexString(camp.value)));
            if (part == Part.STATE) {
                return values.toString();
            }
            int other = camps.stream()
                    .filter(camp -> !camp.nodes.contains(self))
                    .findFirst()
                    .orElseThrow()
                    .nodes
                    .get(0);
            return values + ". The first differing result is that of "
                    + own.firstOther(Objects.requireNonNull(round.said.get(other)));
        }
    }

    /** The digests that were reported for one interval. */
    private static final class Round {
        private final TreeMap<Integer, CopyDigest> said = new TreeMap<>();
        private @Nullable Interval own;
        private long ownNanos;
        private boolean judged; // no more digests are awaited
    }

    private final int self;
    private final Program program;
    private final long patienceNanos;
    private final Host host;
    private final TreeMap<Long, Round> rounds = new TreeMap<>(); // by the last slot of the interval
    private final Set<Part> agreed = EnumSet.noneOf(Part.class); // the parts that have matched a majority in this run
    private final Map<String, Long> namedNanos = new HashMap<>(); // when each grouping of members was last logged
    private boolean stopping;

    /**
     * Creates the detector.
     *
     * @param program the fingerprint of the code that this node runs
     * @param patienceNanos how long to wait for members that report no digest
     */
    public Copies(int self, Program program, long patienceNanos, Host host) {
        this.self = self;
        this.program = program;
        this.patienceNanos = patienceNanos;
        this.host = host;
    }

    /** Handles an interval that this node has executed. */
    public void onInterval(Interval interval, long nowNanos) {
        CopyDigest digest = interval.digest(program.id());
        host.say(digest);
        Round round = round(interval.upTo());
        round.own = interval;
        round.ownNanos = nowNanos;
        hear(self, digest, round, nowNanos);
    }

    /**
     * Resets earlier agreement after a snapshot is restored. Like a restart, a restore may change the order in which
     * equal state is encoded.
     */
    public void restored() {
        agreed.clear();
    }

    /** Handles another member's digest. */
    public void onSaid(int from, CopyDigest digest, long nowNanos) {
        hear(from, digest, round(digest.upTo()), nowNanos);
    }

    /** Evaluates the intervals whose wait has timed out. */
    public void sweep(long nowNanos) {
        for (Round round : rounds.values()) {
            if (!round.judged && round.own != null && nowNanos - round.ownNanos >= patienceNanos) {
                round.judged = true;
                judge(round, nowNanos);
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

    private void hear(int node, CopyDigest digest, Round round, long nowNanos) {
        round.said.put(node, digest);
        if (round.own != null && round.said.keySet().containsAll(host.holders())) {
            round.judged = true;
            rounds.remove(digest.upTo());
        }
        judge(round, nowNanos);
    }

    private void judge(Round round, long nowNanos) {
        Interval own = round.own;
        if (own == null || stopping) {
            return;
        }
        for (Part part : Part.values()) {
            if (part.of(own.digest(program.id())) != null && !stopping) {
                judge(part, own, round, nowNanos);
            }
        }
    }

    private void judge(Part part, Interval own, Round round, long nowNanos) {
        List<Camp> camps = camps(round, part);
        Camp most = majority(camps);
        boolean agrees = most != null && most.nodes.contains(self);
        if (agrees) {
            agreed.add(part);
        }
        if (camps.size() == 1 || (most == null && !round.judged)) {
            return;
        }
        Difference difference = new Difference(part, own, camps, round);
        if (agrees) {
            name(difference, "Members that differ from the majority stop, or log why they continue", nowNanos);
        } else if (most == null) {
            name(difference, "No majority agrees, so no member stops", nowNanos);
        } else if (program.isKnown() && agreed.contains(part)) {
            stop(difference);
        } else { // another run may encode equal state differently, for example by object identity or host name
            name(
                    difference,
                    "Node " + self + " continues although the majority disagrees with it, because "
                            + (program.isKnown()
                                    ? "it has not agreed with them at any time since it was started"
                                    : "it is not known whether they run the same classes"),
                    nowNanos);
        }
    }

    /** {@return the members that run the same program, grouped by digest} */
    private List<Camp> camps(Round round, Part part) {
        Map<Long, Camp> camps = new LinkedHashMap<>();
        round.said.forEach((node, digest) -> {
            Long value = part.of(digest);
            if (value != null && digest.program() == program.id()) {
                camps.computeIfAbsent(value, other -> new Camp(value, new ArrayList<>()))
                        .nodes
                        .add(node);
            }
        });
        return List.copyOf(camps.values());
    }

    /** {@return the group that holds a majority of all members with state, counting those that have not reported} */
    private @Nullable Camp majority(List<Camp> camps) {
        Set<Integer> holders = host.holders();
        for (Camp camp : camps) {
            if (2 * camp.nodes.stream().filter(holders::contains).count() > holders.size()) {
                return camp;
            }
        }
        return null;
    }

    private void name(Difference difference, String what, long nowNanos) {
        String who = difference.part
                + difference.camps.stream().map(Camp::nodes).toList().toString();
        Long before = namedNanos.get(who);
        if (before != null && nowNanos - before < AGAIN_NANOS) {
            return;
        }
        namedNanos.put(who, nowNanos);
        String text = "node " + self + ": " + difference.text(self) + ". " + what + ". " + CAUSES;
        LOG.error(text);
        host.differ(text);
    }

    private void stop(Difference difference) {
        stopping = true;
        host.stop(new StorageRefused(
                StorageRefused.Reason.DIFFERENT_STATE,
                "node " + self + " has diverged from the majority: " + difference.text(self) + ". " + CAUSES
                        + ". The directory of node " + self
                        + " may also hold the wrong state, and will not be used again: replace the node with"
                        + " members().replace(" + self + ", …)"));
    }
}
