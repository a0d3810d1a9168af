package dev.multipaxos.runtime.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Voter;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FaultToleranceTest {
    @Test
    void the_tolerance_is_one_less_than_the_fewest_failures_that_leave_no_quorum() {
        for (int seed = 0; seed < 500; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            Configuration members = randomMembers(random);
            long all = (1L << members.size()) - 1;
            long failed = random.nextBoolean() ? 0 : random.nextLong() & all;
            int fewest = members.size();
            for (long more = 0; more <= all; more++) {
                long left = all & ~failed & ~more;
                if (!members.isPhase1Quorum(left) || !members.isPhase2Quorum(left)) {
                    fewest = Math.min(fewest, Long.bitCount(more));
                }
            }

            FaultTolerance tolerance = FaultTolerance.of(
                    members.nodes(),
                    members::zone,
                    Math.max(members.quorums().phase1(), members.quorums().phase2()),
                    member -> (failed & members.bit(member)) != 0);

            assertThat(tolerance.machines()).as("seed %d: %s", seed, members).isEqualTo(fewest - 1);
        }
    }

    private static Configuration randomMembers(SplittableRandom random) {
        boolean hasZones = random.nextBoolean();
        List<Voter> voters = IntStream.rangeClosed(1, 1 + random.nextInt(9))
                .mapToObj(node -> new Voter(node, 0, hasZones ? "zone-" + random.nextInt(4) : ""))
                .toList();
        int count = hasZones ? (int) voters.stream().map(Voter::zone).distinct().count() : voters.size();
        int phase1 = 1 + random.nextInt(count);
        return new Configuration(
                random.nextBoolean() ? Quorums.majority(count) : new Quorums(count, phase1, count + 1 - phase1),
                voters);
    }
}
