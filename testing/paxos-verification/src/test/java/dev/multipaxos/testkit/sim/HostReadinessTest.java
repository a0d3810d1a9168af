package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeHealth;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** Tests when a host with one group is ready. Host 1 leads that group at first. */
class HostReadinessTest {
    private static final String GROUP = "a";

    private final SteppedHosts world = new SteppedHosts(1);

    private void start(int hosts) {
        world.bootstrap(hosts);
        world.await(world.host(1).calls().create(world.host(1).type(Ledger.Kind.SMALL), GROUP, hosts));
        world.lead(1, GROUP);
        world.awaitQuiescence();
    }

    private NodeHealth health(int host) {
        return world.host(host).runtime().status().health();
    }

    private void awaitReady(int host, boolean isReady) {
        world.await(
                "the health changes", Duration.ofSeconds(10), () -> health(host).isReady() == isReady);
    }

    private void work(List<Integer> hosts, int tenthsOfSeconds) {
        for (int i = 0; i < tenthsOfSeconds; i++) {
            for (int host : hosts) {
                CompletableFuture<Long> unused = world.propose(host, GROUP);
            }
            world.pass(Duration.ofMillis(100));
        }
    }

    @Test
    void a_host_that_could_not_send_serves_as_soon_as_it_is_ready_again() {
        start(3);
        SteppedHost mute = world.host(3);
        mute.kill(); // After a restart, it needs new sessions.
        mute.start();
        world.network.filter = (from, to, frame) -> from != 3;
        work(List.of(1, 3), 200);
        assertThat(health(3).isReady()).isFalse();

        world.network.heal();
        awaitReady(3, true);

        CompletableFuture<?> calls =
                CompletableFuture.allOf(world.propose(3, GROUP), mute.calls().prefer(GROUP, 1));
        world.await("the group and the catalog serve", Duration.ofSeconds(1), calls::isDone);
        calls.join();
    }

    @Test
    void an_idle_follower_forgets_a_leader_that_has_lost_its_quorum() {
        start(4);

        world.host(3).kill();
        world.host(4).kill();

        awaitReady(2, false);
    }

    @Test
    void a_host_is_not_ready_while_hung_state_machines_on_other_hosts_block_its_group() {
        start(3);
        world.host(2).workers().hangApply();
        world.host(3).workers().hangApply();
        world.await(world.propose(1, GROUP));
        world.pass(Duration.ofSeconds(10));
        assertThat(health(1).isReady()).as("the others still vote").isTrue();

        work(List.of(1), 2 * world.limits.ring());
        awaitReady(1, false);
        assertThat(health(1).toString()).startsWith("not ready").contains("lacks a quorum, because members [2, 3]");

        world.host(2).workers().endHangs();
        awaitReady(1, true);
    }

    @Test
    void an_idle_leader_does_not_count_a_replica_that_has_stopped() {
        start(3);
        world.host(2).ledger(GROUP).throwsNext = true;
        world.await(world.propose(1, GROUP));
        world.pass(Duration.ofSeconds(5));

        world.host(3).kill();

        awaitReady(1, false);
    }

    @Test
    void an_idle_leader_that_could_not_commit_stays_unready_when_a_command_makes_it_step_down() {
        start(3);
        world.host(2).ledger(GROUP).throwsNext = true;
        world.host(3).ledger(GROUP).throwsNext = true;
        world.await(world.propose(1, GROUP));
        awaitReady(1, false);
        world.pass(Duration.ofSeconds(10));
        assertThat(world.leader(GROUP)).isEqualTo(1);

        CompletableFuture<Long> unused = world.propose(1, GROUP);
        world.await("the leader steps down", Duration.ofSeconds(5), () -> world.leader(GROUP) == 0);
        world.pass(Duration.ofSeconds(1));

        assertThat(health(1).isReady()).isFalse();
    }

    /** Host 3 still answers heartbeats, so the leader stays. Host 2 could vote, but not as the member that it was. */
    @Test
    void a_replica_that_its_host_has_deleted_does_not_count_as_a_voter() {
        start(3);
        world.host(3).disk.fill(3 * world.segmentBytes);
        awaitReady(3, false);
        world.pass(Duration.ofSeconds(2));
        assertThat(health(1).isReady()).as("two replicas still vote").isTrue();

        CompletableFuture<?> rebuilt = world.host(1).calls().move(GROUP, 2, 2);

        awaitReady(1, false);
        world.pass(Duration.ofSeconds(2));
        assertThat(health(1).toString()).startsWith("not ready").contains("lacks a quorum, because members [2, 3]");
        world.host(3).disk.heal();
        world.await(rebuilt);
        awaitReady(1, true);
    }

    /** Starts five hosts, and returns those of the group. The catalog keeps its quorum without two of them. */
    private List<Integer> startWithSpareHosts() {
        world.bootstrap(5);
        world.create(Ledger.Kind.SMALL, GROUP);
        return requireNonNull(world.catalog().group(GROUP)).hosts();
    }

    /** Drops the group's frames until the host knows no leader, and then waits for a new one. */
    private void loseAndElectLeader(int host, Runnable whileLeaderless) {
        BooleanSupplier knowsLeader = () -> world.host(host).replica(GROUP).leader() != 0;
        world.network.filter = (from, to, frame) -> !SteppedHosts.isOfGroup(frame);
        CompletableFuture<Long> unused = world.propose(host, GROUP, Duration.ofSeconds(1));
        world.await("the leader is lost", Duration.ofSeconds(10), () -> !knowsLeader.getAsBoolean());
        world.pass(Duration.ofMillis(200));
        whileLeaderless.run();
        world.network.heal();
        world.await("a leader is elected", Duration.ofSeconds(10), knowsLeader);
        world.pass(Duration.ofSeconds(3));
    }

    @Test
    void leaders_that_cannot_commit_do_not_restart_the_time_without_a_leader() {
        List<Integer> hosts = startWithSpareHosts();
        int host = hosts.get(0);
        world.lead(host, GROUP);
        world.host(hosts.get(1)).kill();
        world.host(hosts.get(2)).disk.fill(3 * world.segmentBytes);
        awaitReady(host, false);
        loseAndElectLeader(host, () -> {});
        loseAndElectLeader(host, () -> {});

        loseAndElectLeader(host, () -> assertThat(health(host).isReady()).isFalse());
    }

    @Test
    void a_host_stays_ready_through_repeated_short_elections() {
        int host = startWithSpareHosts().get(0);
        world.lead(host, GROUP);

        for (int i = 0; i < 4; i++) {
            loseAndElectLeader(host, () -> assertThat(health(host).isReady()).isTrue());
        }
    }

    @Test
    void no_host_is_ready_while_the_leader_checks_no_commands() {
        start(3);
        world.host(1).stall("check", Duration.ofMinutes(1));

        CompletableFuture<Long> unused = world.propose(2, GROUP, Duration.ofSeconds(1));

        awaitReady(1, false);
        awaitReady(2, false);
        world.host(1).heal();
        awaitReady(1, true);
        awaitReady(2, true);
    }

    @Test
    void a_host_whose_only_group_does_not_open_is_not_ready() {
        start(3);
        SteppedHost added = world.join();
        added.stall("apply", Duration.ofMinutes(1));
        world.await(
                "the host joins", SimulatedHosts.TIMEOUT, () -> world.catalog().host(added.id) != null);
        awaitReady(added.id, true);

        CompletableFuture<?> unused = world.host(1).calls().move(GROUP, 3, added.id);

        awaitReady(added.id, false);
    }
}
