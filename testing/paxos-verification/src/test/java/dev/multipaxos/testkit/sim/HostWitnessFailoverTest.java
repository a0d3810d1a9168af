package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a lagging full host takes over from a witness when the other full host is lost. A witness votes and keeps
 * the logs. Unlike a <i>full</i> host, it runs no state machines.
 */
class HostWitnessFailoverTest {
    private static final int LEADER = 1;
    private static final int WITNESS = 2;
    private static final int LAGGING = 3;

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void a_lagging_host_leads_every_group_after_the_leader_is_lost(long seed) {
        SteppedHosts world = new SteppedHosts(seed);
        world.witnesses.add(WITNESS);
        if (seed % 2 == 0) {
            world.retention = world.retention.withSnapshotEveryBytes(64 << 20);
        }
        world.bootstrap(3);
        List<String> names = world.createMany(4);
        BusyGroups load = new BusyGroups(world, LEADER, names);
        load.awaitProgress(names, 10, SteppedHosts.TIMEOUT);
        world.host(LAGGING).stall("loop", Duration.ofMinutes(10));
        load.awaitProgress(names, 30, SteppedHosts.TIMEOUT);
        load.finish();
        names.forEach(name -> world.await(
                Objects.requireNonNull(world.host(LEADER).open(name)).node().snapshot()));
        world.pass(world.elections(6));

        world.host(LEADER).kill();
        world.host(LAGGING).stall("loop", Duration.ZERO);

        world.await(
                "the lagging host leads",
                world.elections(40),
                () -> names.stream().allMatch(name -> world.leader(name) == LAGGING));
        for (String name : names) {
            assertThat(world.await(world.read(LAGGING, name, SteppedHosts.TIMEOUT)))
                    .isEqualTo(load.acknowledged(name));
        }
    }

    /** The lagging host has missed the move of a replica to the witness, and the leader is then killed. */
    @Test
    void a_host_that_missed_the_addition_of_a_witness_can_still_become_leader() {
        leadsAfterMissingTheWitness(world -> world.host(LEADER).kill());
    }

    /** The hosts of all members that the lagging host knows stay reachable, but they no longer run those members. */
    @Test
    void such_a_host_also_becomes_leader_if_the_leaders_replica_is_replaced_with_an_empty_one() {
        leadsAfterMissingTheWitness(world -> {
            CompletableFuture<?> unused = world.host(LEADER).calls().move("a", LEADER, LEADER);
            world.await("the replica is deleted", world.elections(8), () -> world.leader("a") == 0);
        });
    }

    private static void leadsAfterMissingTheWitness(Consumer<SteppedHosts> loseLeader) {
        SteppedHosts world = new SteppedHosts(1);
        world.witnesses.add(WITNESS);
        world.bootstrap(4);
        world.create(Ledger.Kind.SMALL, "a");
        world.lead(LEADER, "a");
        world.await(world.propose(LEADER, "a"));
        world.network.filter =
                (from, to, frame) -> !(SteppedHosts.isOfGroup(frame) && (from == LAGGING || to == LAGGING));
        world.await(world.host(LEADER).calls().move("a", 4, WITNESS));
        long count = world.await(world.propose(LEADER, "a"));
        world.pass(world.elections(6));

        loseLeader.accept(world);
        world.network.filter = (from, to, frame) -> true;

        world.await("the lagging host leads", world.elections(20), () -> world.leader("a") == LAGGING);
        assertThat(world.await(world.propose(LAGGING, "a"))).isEqualTo(count + 1);
    }
}
