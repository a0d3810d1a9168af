package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.testkit.sim.AutomaticCluster.Kind;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests, on nodes and hosts, a member that returns with a wrong state or with another history. */
@Tag("slow")
class OutvotedMemberTest {
    /** Proposes one command per second, for at most two and a half intervals between comparisons. */
    private static void workUntil(AutomaticCluster cluster, AutomaticProcess at, BooleanSupplier condition) {
        for (int left = at.isHost ? 155 : 27; left > 0 && !condition.getAsBoolean(); left--) {
            cluster.await(at.increment());
            cluster.pass(Duration.ofSeconds(1));
        }
        cluster.check(condition.getAsBoolean(), "the difference has no effect");
    }

    @ParameterizedTest
    @EnumSource
    void wrong_responses_since_the_start_cause_a_warning_and_then_a_stop_once_a_majority_agrees(Kind kind) {
        AutomaticCluster cluster = new AutomaticCluster(kind, 3, Duration.ZERO, 1);
        List<AutomaticProcess> all = cluster.bootstrap(false);
        cluster.stopLoad();
        AutomaticProcess right = all.get(0);
        AutomaticProcess wrong = cluster.restart(all.get(2), all.get(2).config);
        cluster.await(wrong.increment());
        requireNonNull(wrong.counter()).sum = 1_000;

        all.get(1).kill();
        workUntil(
                cluster,
                right,
                () -> right.health().has(Reason.REPLICAS_DIFFER)
                        && wrong.health().has(Reason.REPLICAS_DIFFER));

        cluster.start(all.get(1).config);
        workUntil(cluster, right, () -> wrong.replicaFailure() != null);
        assertThat(wrong.replicaFailure()).hasMessageContaining("has diverged from the majority");
        assertThat(right.health().has(Reason.REPLICAS_DIFFER)).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void a_witness_counts_when_the_histories_are_compared(Kind kind) {
        DamagedCluster cluster = new DamagedCluster(new DamagedMember.Setup(
                kind == Kind.HOSTS,
                DamagedMember.Layout.WITNESS,
                false,
                0,
                new AddressNetwork(Duration.ZERO),
                new SplittableRandom(1)));
        DamagedMember first = cluster.members.get(0);
        DamagedMember second = cluster.members.get(1);
        DamagedMember witness = cluster.members.get(2);
        assertThat(cluster.heals()).isTrue();
        second.stop(false);
        cluster.await(first.propose(100));
        cluster.pass(Duration.ofSeconds(1));
        SimulatedDisk earlier = witness.directory.disk.copy();
        cluster.await(first.propose(101));
        cluster.pass(Duration.ofSeconds(1));
        first.stop(true);
        witness.stop(false);

        witness.directory.disk.become(earlier);
        witness.start();
        second.start();
        for (int number = 200; number < 210; number++) {
            cluster.await(second.propose(number));
        }
        first.start();
        cluster.pass(Duration.ofSeconds(5));

        assertThat(first.report()).contains("nodes [2, 3] have executed other commands than node 1");
        assertThat(cluster.failed()).containsExactly(first);
    }
}
