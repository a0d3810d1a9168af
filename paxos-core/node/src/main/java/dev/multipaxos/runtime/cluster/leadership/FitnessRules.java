package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.Timing;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.wire.peer.ControlMessage.Fitness;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntToLongFunction;

/**
 * Compares the fitness of two members ({@code docs/decisions/0080}). A member is clearly worse than another if it
 * exceeds the other by both a factor and an amount that matters. No rule judges a member on its own.
 *
 * @param periodNanos the interval between reports, from which all other times are derived
 */
record FitnessRules(long periodNanos) {
    /** A state machine or a disk is clearly slower if it takes this many times as long. */
    static final int SLOWER = 4;

    /** A smaller difference in fsync time or distance is not worth a transfer. */
    private static final long NEGLIGIBLE_NANOS = 20_000_000;

    /** Shorter periods would mistake the scheduling delays of a busy machine for stalls. */
    private static final long PERIOD_NANOS_MIN = 250_000_000;

    /** A slot may take this many times as long as another member's slowest slot before it counts as hung. */
    private static final int SLOT_SPREAD = 3;

    /** A single sample of a stall may be due to a pause of the process that took it. */
    private static final int STALLED_PERIODS_MIN = 2;

    /**
     * What is known about a member.
     *
     * @param process the id under which the other members' machines know this one
     * @param quorumNanos the distance to the nearest quorum; {@link DistanceTracker#UNKNOWN} if it is not known
     * @param stalledNanos for how long the links to the steadiest quorum have recently stalled; may be unknown too
     */
    record Candidate(
            int member,
            int process,
            boolean mayLead,
            Fitness.Apply apply,
            Fitness.Machine machine,
            long quorumNanos,
            long stalledNanos) {}

    static FitnessRules of(Timing timing) {
        return new FitnessRules(
                Math.max(PERIOD_NANOS_MIN, timing.electionTimeout().toNanos()));
    }

    /** {@return the time over which measurements are averaged, and after which a stall counts as a hang} */
    long windowNanos() {
        return 4 * periodNanos;
    }

    boolean hangs(Candidate one) {
        return one.apply().stallNanos() >= windowNanos() || diskHangs(one);
    }

    boolean diskHangs(Candidate one) {
        return one.machine().diskStallNanos() >= windowNanos();
    }

    /**
     * {@return whether a member's state machine is stuck at a slot that another member has applied without difficulty}
     */
    boolean applyHangs(Candidate one, Candidate other) {
        long stallNanos = one.apply().stallNanos();
        return stallNanos >= windowNanos()
                && stallNanos / SLOT_SPREAD >= other.apply().slowestSlotNanos()
                && other.apply().executedUpTo() > one.apply().executedUpTo();
    }

    /** {@return whether a member could serve commands as soon as it leads} */
    boolean isReady(Candidate one) {
        return one.mayLead()
                && one.apply().stallNanos() < 2 * periodNanos
                && one.apply().lagNanos() < windowNanos()
                && one.machine().diskStallNanos() < 2 * periodNanos;
    }

    /** {@return false if no member can be clearly better than this one, apart from a hang} */
    static boolean mayBeWorse(Candidate one) {
        return one.apply().isHeavy()
                || one.machine().diskDelayNanos() >= NEGLIGIBLE_NANOS
                || isFarther(one.quorumNanos(), 0);
    }

    static boolean appliesSlower(Candidate one, Candidate reference) {
        return one.apply().isHeavy()
                && reference.apply().commandNanos() > 0
                && one.apply().commandNanos() / SLOWER >= reference.apply().commandNanos();
    }

    static boolean writesSlower(Candidate one, Candidate reference) {
        long own = one.machine().diskDelayNanos();
        long others = reference.machine().diskDelayNanos();
        return own / SLOWER >= others && own - others >= NEGLIGIBLE_NANOS;
    }

    /**
     * Returns whether a member's links stall clearly more often, as they do if it loses packets. The other member must
     * have seen their common link stall too, which rules out a pause of either, and a report from before a stall of the
     * whole network. One of the two must have received nothing at all, which rules out a full link.
     */
    boolean stallsMore(Candidate one, Candidate reference) {
        long nanos =
                Math.min(one.stalledNanos(), reference.machine().stalledNanos().getOrDefault(one.process(), 0L));
        return one.stalledNanos() != DistanceTracker.UNKNOWN
                && stallsMore(nanos, reference.stalledNanos())
                && (reference.machine().unheard().contains(one.process())
                        || one.machine().unheard().contains(reference.process()));
    }

    /** {@return whether a time of stalls is known, and clearly exceeds another} */
    boolean stallsMore(long nanos, long referenceNanos) {
        return nanos != DistanceTracker.UNKNOWN
                && nanos >= STALLED_PERIODS_MIN * periodNanos
                && nanos / SLOWER >= referenceNanos;
    }

    boolean isSlower(Candidate one, Candidate reference) {
        return appliesSlower(one, reference) || writesSlower(one, reference) || stallsMore(one, reference);
    }

    static boolean isFarther(Candidate one, Candidate reference) {
        return isFarther(one.quorumNanos(), reference.quorumNanos());
    }

    /** {@return whether the first distance is clearly longer: by half, and by an amount that matters} */
    static boolean isFarther(long nanos, long otherNanos) {
        return nanos != DistanceTracker.UNKNOWN && nanos - otherNanos >= Math.max(NEGLIGIBLE_NANOS, otherNanos / 2);
    }

    /** {@return the distance from a member to the nearest quorum that can choose a value} */
    static long quorumNanos(Configuration members, int from, IntToLongFunction distance) {
        IntToLongFunction nanos = member -> member == from ? 0 : distance.applyAsLong(member);
        List<Integer> nearestFirst = new ArrayList<>(members.nodes());
        nearestFirst.sort(Comparator.comparingLong(nanos::applyAsLong));
        long votes = 0;
        for (int member : nearestFirst) {
            votes |= members.bit(member);
            if (members.isPhase2Quorum(votes)) {
                return nanos.applyAsLong(member);
            }
        }
        return DistanceTracker.UNKNOWN;
    }
}
