package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests quorums that count zones, such as sites or racks, instead of members ({@code docs/internals/membership.md} §6):
 * exhaustively for small clusters, and with selected failures for a large cluster.
 */
class ZonesTest {

    private static final int MEMBERS_MAX = 7;

    /**
     * {@return all assignments of the given number of members to zones} Zones are numbered in the order of their first
     * members.
     */
    private static List<int[]> zonings(int members) {
        List<int[]> all = List.of(new int[0]);
        for (int i = 0; i < members; i++) {
            List<int[]> longer = new ArrayList<>();
            for (int[] zoning : all) {
                for (int zone = 0; zone <= count(zoning); zone++) {
                    int[] next = Arrays.copyOf(zoning, i + 1);
                    next[i] = zone;
                    longer.add(next);
                }
            }
            all = longer;
        }
        return all;
    }

    private static int count(int[] zoning) {
        return IntStream.of(zoning).max().orElse(-1) + 1;
    }

    /** {@return a configuration with the given zones, and with member ids that start at {@code first}} */
    private static Configuration configuration(int first, int[] zoning, Quorums quorums) {
        List<Voter> voters = new ArrayList<>();
        for (int i = 0; i < zoning.length; i++) {
            voters.add(new Voter(first + i, 100L * (first + i), "zone " + zoning[i]));
        }
        return new Configuration(quorums, voters);
    }

    private static List<Configuration> configurations(int first, int members) {
        List<Configuration> all = new ArrayList<>();
        for (int[] zoning : zonings(members)) {
            int zones = count(zoning);
            for (int phase2 = 1; phase2 <= zones; phase2++) {
                all.add(configuration(first, zoning, new Quorums(zones, zones + 1 - phase2, phase2)));
            }
        }
        return all;
    }

    @Test
    @Tag("slow")
    void phase_1_and_phase_2_quorums_intersect_in_every_small_cluster() {
        int counted = 0;
        for (int members = 1; members <= MEMBERS_MAX; members++) {
            long everybody = (1L << members) - 1;
            for (Configuration configuration : configurations(1, members)) {
                counted++;
                assertThat(configuration.isPhase1Quorum(everybody)).isTrue();
                assertThat(configuration.isPhase2Quorum(everybody)).isTrue();
                for (long some = 0; some <= everybody; some++) {
                    if (configuration.isPhase1Quorum(some) && configuration.isPhase2Quorum(everybody & ~some)) {
                        throw new AssertionError(configuration + ": " + Long.toBinaryString(some)
                                + " is a phase-1 quorum, and its complement is a phase-2 quorum");
                    }
                    checkMonotonic(configuration, some);
                }
            }
        }
        assertThat(counted).isEqualTo(1 + 3 + 10 + 37 + 151 + 674 + 3263);
    }

    /**
     * Checks that adding a member to a quorum yields a quorum. Given this property, the test for quorum intersection
     * needs to check only the complement of each phase-1 quorum.
     */
    private static void checkMonotonic(Configuration configuration, long some) {
        for (int i = 0; i < configuration.size(); i++) {
            long more = some | 1L << i;
            if ((configuration.isPhase1Quorum(some) && !configuration.isPhase1Quorum(more))
                    || (configuration.isPhase2Quorum(some) && !configuration.isPhase2Quorum(more))) {
                throw new AssertionError(configuration + ": " + Long.toBinaryString(some)
                        + " is a quorum, but not after adding index " + i);
            }
        }
    }

    /**
     * Changes the members from {1, 2, 3} to {2, 3, 4}, with every possible assignment of zones. Votes are counted in a
     * bit set. A member has the same bit before and after the change, and the bits are not in the order of the node
     * ids.
     */
    @Test
    void the_quorums_of_a_slot_use_the_zones_of_the_configuration_that_applies_to_the_slot() {
        int alpha = 4;
        Parameters parameters = Changes.parameters(alpha);
        for (Configuration before : configurations(1, 3)) {
            for (Configuration after : configurations(2, 3)) {
                Members members = new Members(3, 300, parameters, Register.founded(before), 0, seat -> {});
                members.read(10, new Value.Reconfigure(7, 0, after));
                for (long nodes = 0; nodes < 32; nodes++) {
                    check(members.of(10 + alpha - 1), members, before, nodes);
                    check(members.of(10 + alpha), members, after, nodes);
                }
            }
        }
    }

    private static void check(VoterSet voterSet, Members members, Configuration deciding, long nodes) {
        long seats = 0;
        long voters = 0;
        for (int node = 1; node <= 4; node++) {
            if ((nodes & 1L << node) != 0) {
                seats |= members.bit(node);
                voters |= deciding.bit(node);
            }
        }
        assertThat(voterSet.isPhase1Quorum(seats)).as("%s", deciding).isEqualTo(deciding.isPhase1Quorum(voters));
        assertThat(voterSet.isPhase2Quorum(seats)).as("%s", deciding).isEqualTo(deciding.isPhase2Quorum(voters));
    }

    /** Creates a cluster of three zones, which contain members 1 to 3, 4 to 6, and 7 to 9. */
    private static Cluster nine() {
        Cluster cluster = new Cluster(
                configuration(1, new int[] {0, 0, 0, 1, 1, 1, 2, 2, 2}, Quorums.majority(3)), Parameters.DEFAULT);
        cluster.checkQuorums = true;
        return cluster;
    }

    @Test
    void the_cluster_survives_the_loss_of_one_zone_and_one_member_of_each_other_zone() {
        Cluster cluster = nine();
        for (int node : new int[] {1, 2, 3, 4, 7}) {
            cluster.crash(node);
        }
        cluster.elect(5);
        cluster.settle();
        cluster.propose(5, "by four of nine");
        cluster.settle();
        assertThat(cluster.choices).containsValue(Cluster.value("by four of nine"));
    }

    @Test
    void a_value_with_a_majority_in_only_one_zone_is_not_chosen() {
        Cluster cluster = nine();
        cluster.elect(1);
        cluster.settle();
        int[] alone = {1, 2, 3, 4, 7}; // Five of nine members, but a majority in only one zone.
        cluster.severed = flight -> IntStream.of(alone).noneMatch(node -> node == flight.to());
        cluster.propose(1, "too near");
        cluster.settle();
        assertThat(cluster.choices).isEmpty();
    }

    @Test
    void either_all_members_have_a_zone_or_none() {
        List<Voter> some = List.of(new Voter(1, 0, "east"), new Voter(2, 0));
        assertThatThrownBy(() -> new Configuration(Quorums.majority(2), some))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("some members have a zone, and some have none");
        List<Voter> two = List.of(new Voter(1, 0, "east"), new Voter(2, 0, "east"), new Voter(3, 0, "west"));
        assertThatThrownBy(() -> new Configuration(Quorums.majority(3), two))
                .hasMessageStartingWith("3 members in 2 zones, 3 voters: there must be as many voters as zones");
        assertThat(new Configuration(Quorums.majority(2), two))
                .isNotEqualTo(new Configuration(
                        Quorums.majority(2), List.of(two.get(0), new Voter(2, 0, "west"), two.get(2))))
                .hasToString("[1, 2, 3] in zones [east, east, west], phase 1: 2, phase 2: 2");
    }
}
