package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests permanent one-way and two-way link failures. If any member can exchange messages with a quorum, commands must
 * be chosen and leadership must be stable.
 */
@Tag("long")
@Tag("slow")
@Tag("search")
class PermanentLinkFailuresTest {

    private static final Parameters PARAMETERS = new Parameters(16, 32, 2, 10, 1, 1 << 20, 1 << 20, 1 << 20);
    private static final int SETTLED = 20 * PARAMETERS.electionTicks();
    private static final int WATCHED = 20 * PARAMETERS.electionTicks();
    private static final int SAMPLE = 200;

    /** The failed links. Each bit of {@code lost} represents one direction of one link. */
    private record Cuts(int size, long lost) {
        boolean isCut(int from, int to) {
            return (lost >> ((from - 1) * size + to - 1) & 1) != 0;
        }

        /** {@return whether some member can exchange messages with a majority, including itself} */
        boolean leavesLeader() {
            return IntStream.rangeClosed(1, size)
                    .anyMatch(one -> IntStream.rangeClosed(1, size)
                                    .filter(other -> one == other || (!isCut(one, other) && !isCut(other, one)))
                                    .count()
                            > size / 2);
        }
    }

    @Test
    void three_members_make_progress_with_any_failed_links_and_any_initial_leader() {
        for (long lost = 0; lost < 1 << 9; lost++) {
            if ((lost & 0b100_010_001) == 0) { // A node is never cut off from itself.
                for (int leader = 1; leader <= 3; leader++) {
                    assertProgress(new Cuts(3, lost), leader);
                }
            }
        }
    }

    @Test
    void five_and_seven_members_make_progress_with_random_failed_links() {
        Random random = new Random(1);
        for (int i = 0; i < SAMPLE; i++) {
            int size = i % 2 == 0 ? 5 : 7;
            double cut = random.nextDouble();
            long lost = IntStream.range(0, size * size)
                    .filter(bit -> bit / size != bit % size && random.nextDouble() < cut)
                    .mapToLong(bit -> 1L << bit)
                    .reduce(0, (one, other) -> one | other);
            assertProgress(new Cuts(size, lost), 1 + random.nextInt(size));
        }
    }

    private static void assertProgress(Cuts cuts, int leader) {
        if (!cuts.leavesLeader()) {
            return;
        }
        Cluster cluster = new Cluster(
                Configuration.majority(IntStream.rangeClosed(1, cuts.size()).toArray()), PARAMETERS);
        cluster.elect(leader);
        cluster.settle();
        cluster.severed = flight -> cuts.isCut(flight.from(), flight.to());
        run(cluster, SETTLED);
        int chosen = cluster.choices.size();
        long round = highestRound(cluster);
        run(cluster, WATCHED);
        assertThat(cluster.choices.size() - chosen)
                .as("slots chosen in %d ticks, %s, initial leader %d", WATCHED, cuts, leader)
                .isGreaterThan(WATCHED / 2);
        assertThat(highestRound(cluster) - round)
                .as("ballots in %d ticks, %s, initial leader %d", WATCHED, cuts, leader)
                .isLessThanOrEqualTo(1);
    }

    /** Runs the cluster. Every leader proposes one value per tick. */
    private static void run(Cluster cluster, int ticks) {
        for (int tick = 0; tick < ticks; tick++) {
            for (Cluster.Node node : cluster.nodes()) {
                if (node.replica().openSlots() > 0) {
                    cluster.propose(node.id, "tick " + tick + " at " + node.id);
                }
            }
            cluster.tickAll(1);
        }
    }

    private static long highestRound(Cluster cluster) {
        long highest = 0;
        for (Cluster.Node node : cluster.nodes()) {
            highest = Math.max(highest, node.replica().promised().round());
        }
        return highest;
    }
}
