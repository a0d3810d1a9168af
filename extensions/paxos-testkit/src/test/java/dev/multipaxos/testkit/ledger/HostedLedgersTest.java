package dev.multipaxos.testkit.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.testkit.junit.ClusterSimulation;
import dev.multipaxos.testkit.junit.ClusterTest;
import dev.multipaxos.testkit.ledger.Ledger.Kind;
import dev.multipaxos.testkit.ledger.Ledger.Order;
import dev.multipaxos.testkit.ledger.Ledger.Receipt;
import dev.multipaxos.testkit.sim.Fault;
import dev.multipaxos.testkit.sim.GroupWorkload;
import dev.multipaxos.testkit.sim.Result;
import java.util.List;
import java.util.SplittableRandom;

/** The examples for many groups in {@code docs/guide/testing-your-state-machine.md}. */
class HostedLedgersTest {

    static final GroupType<Ledger, Order, Receipt> LEDGER = GroupType.of(
            "ledger",
            name -> new Ledger(),
            Codec.of(Order::toBytes, Order::of),
            Codec.of(Receipt::toBytes, Receipt::of));

    record Ledgers(GroupType<?, Order, Receipt> type) implements GroupWorkload<Order, Receipt> {

        @Override
        public Order command(SplittableRandom random) {
            return new Order(Kind.DEPOSIT, 0, random.nextInt(4), 1 + random.nextInt(9));
        }
    }

    @ClusterTest(seeds = 2)
    void many_ledgers_share_their_hosts(ClusterSimulation cluster) {
        cluster.groups(2, 6).run(new LedgerWorkload());
    }

    @ClusterTest(seeds = 1)
    void ledgers_survive_moves_and_removals(ClusterSimulation cluster) {
        cluster.groups(4, 4).faults(Fault.MOVE_GROUP, Fault.REMOVE_GROUP, Fault.POWER_LOSS);
        cluster.run(new Ledgers(LEDGER));
    }

    @ClusterTest(seed = 2, events = 1_000)
    void two_types_run_on_the_same_hosts(ClusterSimulation cluster) {
        Result result = cluster.groups(4, 4)
                .nodes(3, 3)
                .without(Fault.ROT)
                .run(List.of(new Ledgers(LEDGER), new LedgerWorkload()));

        assertThat(result.coverage().missing()).as("the run has hosts").contains("MANY_GROUPS_BUSY");
    }

    @ClusterTest(seeds = 1, events = 1_000)
    void the_workload_of_a_group_type_also_runs_on_standalone_nodes(ClusterSimulation cluster) {
        assertThat(cluster.run(new Ledgers(LEDGER)).choices()).isPositive();
    }
}
