package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests groups that are created while the hosts of a new cluster are still reporting their roles. */
class FirstGroupsTest {
    private static final int WITNESS = 3;

    /** In about one seed of twenty, the request overtakes both the witness's report and its first heartbeat. */
    @Test
    @Tag("slow")
    void a_group_waits_for_a_witness_that_has_not_reported_its_role() {
        LongStream.rangeClosed(1, 60).forEach(FirstGroupsTest::createGroups);
    }

    /** A retry would come after four heartbeats, which is later than the deadline of the call. */
    @Test
    void a_group_waits_for_a_host_although_the_heartbeat_is_long() {
        SteppedHosts world = withLongHeartbeat();
        SteppedHost host = world.host(1);
        SteppedHost joining = world.join();
        world.await(
                "the new host is a member",
                world.elections(10),
                () -> host.runtime()
                        .catalogNode()
                        .status()
                        .membership()
                        .members()
                        .contains(joining.id));
        assertThat(world.catalog().host(joining.id)).as("the new host's report").isNull();

        world.awaitSuccess(host.calls().create(host.type(Ledger.Kind.SMALL), "first", 3));

        assertThat(world.catalog().groups()).hasSize(1);
    }

    @Test
    void a_group_is_refused_at_its_deadline_if_the_host_never_comes() {
        SteppedHosts world = withLongHeartbeat();
        SteppedHost host = world.host(1);

        CompletableFuture<Integer> call = host.calls().create(host.type(Ledger.Kind.SMALL), "first", 3);
        world.pass(world.timing.callDeadline().plusSeconds(1));

        assertThatThrownBy(() -> call.getNow(0)).hasCauseInstanceOf(PaxosException.NotExecuted.class);
    }

    private static SteppedHosts withLongHeartbeat() {
        SteppedHosts world = new SteppedHosts(1);
        Duration heartbeat = world.timing.callDeadline().dividedBy(3);
        world.timing = world.timing.withHeartbeat(heartbeat).withElectionTimeout(heartbeat.multipliedBy(4));
        world.bootstrap(2);
        return world;
    }

    private static void createGroups(long seed) {
        SteppedHosts world = new SteppedHosts(seed);
        world.witnesses.add(WITNESS);
        world.bootstrap(3);

        List<CompletableFuture<Integer>> calls = Stream.of(1, 2)
                .map(world::host)
                .map(host -> host.calls().create(host.type(Ledger.Kind.SMALL), "of-" + host.id, 3))
                .toList();

        calls.forEach(world::awaitSuccess);
        assertThat(world.catalog().groups()).as("seed " + seed).hasSize(2).allMatch(group -> group.on(WITNESS) != null);
    }
}
