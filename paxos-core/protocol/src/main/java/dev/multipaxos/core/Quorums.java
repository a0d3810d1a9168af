package dev.multipaxos.core;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The quorum sizes: electing a leader takes {@code phase1} votes, and choosing a value takes {@code phase2} votes. The
 * two quorums always intersect (Howard et al., "Flexible Paxos"). A voter is a member, or a zone if the members have
 * zones ({@link Configuration}).
 *
 * @param voters the number of voters
 * @param phase1 the number of voters that must promise
 * @param phase2 the number of voters that must accept
 */
public record Quorums(int voters, int phase1, int phase2) {

    /**
     * Checks that the quorums intersect.
     *
     * @throws IllegalArgumentException if two quorums could be disjoint, or a size is out of range
     */
    public Quorums {
        if (voters < 1 || phase1 < 1 || phase2 < 1 || phase1 > voters || phase2 > voters) {
            throw new IllegalArgumentException("quorums of " + phase1 + " (phase 1) and " + phase2
                    + " (phase 2) must each be between 1 and the number of voters, " + voters);
        }
        if (phase1 + phase2 <= voters) {
            throw new IllegalArgumentException(
                    "the first " + phase1 + " voters (phase 1) and the last " + phase2 + " voters (phase 2) of "
                            + voters + " do not intersect: the two sizes must add up to more than " + voters);
        }
    }

    /**
     * Returns majority quorums for both phases.
     *
     * @param voters the number of voters
     * @return the quorum system
     */
    public static Quorums majority(int voters) {
        return new Quorums(voters, voters / 2 + 1, voters / 2 + 1);
    }

    // A start calls this, and the generated method would keep the class loader (docs/decisions/0037).
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Quorums that && voters == that.voters && phase1 == that.phase1 && phase2 == that.phase2;
    }

    @Override
    public int hashCode() {
        return Objects.hash(voters, phase1, phase2);
    }
}
