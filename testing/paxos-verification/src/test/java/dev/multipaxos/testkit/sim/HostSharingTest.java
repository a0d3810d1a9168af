package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.wire.catalog.HostHeartbeat;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that one group cannot harm the other groups on its simulated host. */
class HostSharingTest {

    private final SteppedHosts world = new SteppedHosts(1);

    private List<CompletableFuture<Long>> flood(String name, int calls) {
        return Stream.generate(() -> world.propose(1, name)).limit(calls).toList();
    }

    @Test
    void an_overloaded_group_does_not_starve_other_groups() {
        world.limits = world.limits.withPendingCalls(200);
        world.bootstrap(3);
        world.createMany(2);
        for (int round = 0; round < 5; round++) {
            assertThat(flood("g0", 300)).anyMatch(CompletableFuture::isCompletedExceptionally);
            CompletableFuture<Long> quiet = world.propose(1, "g1");
            world.pass(world.timing.heartbeat());
            assertThat(quiet).isCompleted();
        }
        new HostRecovery(world).checkAllServe();
    }

    @Test
    void a_slow_state_machine_yields_its_thread_to_other_groups() {
        world.bootstrap(3);
        world.createMany(2);
        new HostRecovery(world).checkAllServe();
        SteppedHost host = world.host(1);
        host.stall("apply", SteppedHosts.TIMEOUT);
        for (int slot = 0; slot < 60; slot++) {
            world.await(world.propose(2, "g0"));
        }
        CompletableFuture<Long> slowCount = world.propose(1, "g1").thenApply(line -> host.ledger("g0").count);
        world.pass(world.elections(1));
        host.ledger("g0").whileApplying = () -> world.spend(Duration.ofMillis(1));
        host.heal();
        assertThat(world.await(slowCount)).isLessThan(40);
    }

    /**
     * The test advances simulated time from inside {@code apply}. The rest of the simulation then runs before {@code
     * apply} returns, as it would on a second thread.
     */
    @Test
    void a_hung_state_machine_is_not_entered_by_a_second_thread_and_blocks_no_other_group() {
        world.bootstrap(3);
        world.createMany(2);
        Ledger hanging = world.host(1).ledger("g0");
        hanging.whileApplying = () -> {
            hanging.whileApplying = () -> {};
            world.await(world.propose(2, "g0"));
            world.await(world.propose(1, "g1"));
            world.pass(Duration.ofMillis(1_100));
            assertThat(hanging.count).isZero();
            assertThat(world.host(1).runtime().status().hanging()).containsExactly("g0");
        };
        world.await(world.propose(1, "g0"));
        new HostRecovery(world).checkAllQuiescent();
    }

    @Test
    void a_state_machine_that_throws_stops_only_its_replica_and_another_replica_becomes_leader() {
        world.bootstrap(3);
        world.createMany(2);
        int leader = world.leader("g0");
        world.host(leader).ledger("g0").throwsNext = true;
        CompletableFuture<Long> fatal = world.propose(leader, "g0");
        world.pass(world.elections(4));

        assertThat(fatal).isCompletedExceptionally();
        assertThat(world.leader("g0")).isNotIn(0, leader);
        assertThat(world.await(world.propose(leader, "g1"))).isOne();
        assertThat(world.host(leader).runtime().status().pendingCalls()).isZero();
    }

    @Test
    @Tag("slow")
    void host_heartbeats_are_sent_in_the_middle_of_a_long_event_loop_iteration() {
        world.bootstrap(3);
        List<String> names = world.createMany(270);
        StringBuilder sent = new StringBuilder();
        world.network.filter = (from, to, frame) -> {
            if (from == 1 && SteppedHosts.isOfGroup(frame)) {
                world.spend(Duration.ofNanos(200_000));
                sent.append('g');
            } else if (from == 1 && HostHeartbeat.isIn(frame)) {
                sent.append('b');
            }
            return true;
        };
        List<CompletableFuture<Long>> calls =
                names.stream().map(name -> world.propose(1, name)).toList();
        assertThat(world.host(1).runtime().turn()).isNull();
        assertThat(sent).contains("gbbg");
        world.network.heal();
        calls.forEach(world::await);
    }
}
