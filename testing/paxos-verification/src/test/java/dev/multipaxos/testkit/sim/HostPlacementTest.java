package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.runtime.host.HostCalls;
import dev.multipaxos.wire.catalog.GroupEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how the groups of simulated hosts change their size, cancel moves, and use zones and witnesses. A witness host
 * votes and keeps the logs. Unlike a <i>full</i> host, it runs no state machines.
 */
class HostPlacementTest {

    private final SteppedHosts world = new SteppedHosts(1);
    private final NeededReplicas needed = new NeededReplicas(world);

    private void bootstrap(int hosts) {
        world.bootstrap(hosts);
        world.pass(world.elections(1));
    }

    private HostCalls calls() {
        return world.up().get(0).calls();
    }

    private void create(String name, int replicas) {
        world.await(calls().create(world.up().get(0).type(Ledger.Kind.SMALL), name, replicas));
        world.await(world.propose(entry(name).hosts().get(0), name));
    }

    private GroupEntry entry(String name) {
        return requireNonNull(world.catalog().group(name));
    }

    private GroupStatus status(int host) {
        return world.host(host).runtime().groups().iterator().next().status();
    }

    private void awaitMove(String name) {
        world.await("the move begins", SteppedHosts.TIMEOUT, () -> entry(name).isMoving());
    }

    private void assertRefused(CompletableFuture<?> call, String why) {
        assertThatThrownBy(() -> world.await(call))
                .hasCauseInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContaining(why);
    }

    // ---- sizes

    @Test
    void a_group_grows_and_shrinks_without_failing_a_command() {
        bootstrap(5);
        create("a", 3);
        world.await(calls().prefer("a", 1));
        List<CompletableFuture<Long>> commands = new ArrayList<>();

        for (int replicas : List.of(5, 2, 1, 4, 3)) {
            CompletableFuture<Integer> resized = calls().setReplicas("a", replicas);
            world.await("the group is resized", SteppedHosts.TIMEOUT, () -> {
                commands.add(world.propose(1, "a"));
                return resized.isDone();
            });
            resized.join();
            assertThat(needed.register("a").members().size()).isEqualTo(replicas);
            assertThat(needed.register("a").members().quorums().phase2()).isEqualTo(replicas / 2 + 1);
            assertThat(List.of(status(1).replicas(), status(1).wantedReplicas()))
                    .containsOnly(replicas);
        }

        commands.forEach(world::await);
        world.up().forEach(SteppedHost::losePower);
        world.all().forEach(SteppedHost::start);
        assertThat(world.await(world.propose(1, "a"))).isEqualTo(commands.size() + 2);
        world.awaitQuiescence();
    }

    @Test
    void a_shrinking_group_drops_its_dead_hosts_and_then_survives_another_failure() {
        bootstrap(5);
        create("a", 5);
        world.host(2).kill();
        world.host(4).kill();
        world.pass(world.elections(2));

        world.await(calls().setReplicas("a", 3));

        assertThat(entry("a").hosts()).containsExactly(1, 3, 5);
        world.host(1).kill();
        assertThat(world.await(world.propose(3, "a"))).isEqualTo(2);
    }

    @Test
    void a_group_gets_its_third_replica_when_a_host_joins() {
        bootstrap(2);
        create("a", 0);
        assertThat(List.of(status(1).replicas(), status(1).wantedReplicas())).containsExactly(2, 3);
        assertRefused(calls().create(world.host(1).type(Ledger.Kind.SMALL), "a", 2), "already exists with 3");

        world.join();

        world.await("the group has grown", SteppedHosts.TIMEOUT, () -> status(1).replicas() == 3);
        world.host(1).kill();
        assertThat(world.await(world.propose(3, "a"))).isEqualTo(2);
    }

    // ---- cancellation

    @Test
    @Tag("slow")
    void a_move_can_be_cancelled_at_any_moment() {
        bootstrap(4);
        Set<String> outcomes = new TreeSet<>();
        for (int millis = 0; !outcomes.contains("too late"); millis += 10) {
            String name = "g" + millis;
            create(name, 3);
            List<Integer> hosts = entry(name).hosts();
            int from = hosts.get(millis / 10 % 3);
            int to = 10 - hosts.stream().mapToInt(host -> host).sum();
            CompletableFuture<Integer> move = calls().move(name, from, to);
            awaitMove(name);
            world.pass(Duration.ofMillis(millis));

            if (world.await(calls().cancelMove(name))) {
                assertThat(entry(name).hosts()).isEqualTo(hosts);
                assertRefused(move, "was cancelled");
                outcomes.add(requireNonNull(entry(name).on(from)).moves() == 0 ? "kept" : "rebuilt");
            } else {
                world.await(move);
                outcomes.add("too late");
            }
            assertThat(world.await(world.propose(entry(name).hosts().get(0), name)))
                    .isEqualTo(2);
        }
        assertThat(outcomes).containsExactly("kept", "rebuilt", "too late");
    }

    /** The group's only replica is moving. The move is cancelled before the target host has the complete state. */
    @Test
    void a_cancellation_keeps_the_only_replica_until_the_target_has_taken_over() {
        bootstrap(3);
        create("a", 1);
        CompletableFuture<Integer> move = calls().move("a", 1, 2);
        while (world.host(1).replica("a").register().isSettled()) {
            world.pass(Duration.ofNanos(100_000)); // The target needs only a round trip to execute the change.
        }
        world.host(2).stall("apply", SteppedHosts.TIMEOUT);

        CompletableFuture<Boolean> cancelled = calls().cancelMove("a");
        world.pass(world.elections(4));
        assertThat(needed.register("a").isSettled()).isFalse();
        world.host(2).heal();

        assertThat(world.await(cancelled)).isTrue();
        assertRefused(move, "was cancelled");
        assertThat(world.await(world.propose(1, "a"))).isEqualTo(2);
    }

    @Test
    void a_target_that_dies_at_any_moment_of_a_move_can_be_retired() {
        bootstrap(4);
        List<String> names = List.of("a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l");
        world.host(4).kill();
        world.pass(world.elections(2));
        names.forEach(name -> create(name, 3));
        world.host(4).start();
        world.pass(world.elections(2));
        for (String name : names) {
            CompletableFuture<Integer> unused = calls().move(name, 3, 4);
            world.pass(Duration.ofMillis(25));
        }
        assertThat(world.catalog().moves()).as("some moves are complete").isBetween(3, names.size() - 1);
        world.host(4).scrap();

        world.await(world.retire(world.host(1), 4));

        world.host(1).kill();
        for (String name : names) {
            assertThat(entry(name).hosts()).containsExactly(1, 2, 3);
            assertThat(world.await(world.propose(3, name))).isEqualTo(2);
        }
    }

    @Test
    void overlapping_moves_are_cancelled_together_although_one_has_taken_effect() {
        bootstrap(5);
        create("a", 3);
        world.host(5).kill();
        CompletableFuture<Integer> first = calls().move("a", 3, 4);
        while (needed.register("a").isSettled()) {
            world.pass(Duration.ofMillis(1));
        }
        CompletableFuture<Integer> second = calls().move("a", 2, 5);
        world.pass(world.elections(4));
        assertThat(needed.register("a").isRemoved(3)).isTrue();

        assertThat(world.await(calls().cancelMove("a"))).isTrue();

        assertRefused(first, "was cancelled");
        assertRefused(second, "was cancelled");
        world.host(1).kill();
        assertThat(world.await(world.propose(3, "a"))).isEqualTo(2);
    }

    // ---- zones and witnesses

    @Test
    void the_first_groups_of_a_cluster_survive_the_loss_of_any_zone() {
        for (int id = 1; id <= 6; id++) {
            world.zones.put(id, "z" + (id - 1) / 2);
        }
        world.bootstrap(6);
        List<String> names = world.createMany(6);

        for (int lost = 1; lost <= 5; lost += 2) {
            world.host(lost).losePower();
            world.host(lost + 1).losePower();
            for (String name : names) {
                int at = entry(name).hosts().stream()
                        .filter(id -> world.host(id).isUp())
                        .findFirst()
                        .orElseThrow();
                world.await(world.propose(at, name));
            }
            world.all().forEach(SteppedHost::start);
        }
        assertThat(names).allMatch(name -> entry(name).moves() == 0);
    }

    /**
     * Host 2 misses some commands. Then host 1, the only other full host, is lost for good, so only the witness still
     * has those commands.
     */
    @Test
    void a_full_host_fetches_missed_commands_from_a_witness() {
        world.witnesses.add(3);
        world.bootstrap(3);
        create("a", 0);
        world.host(2).kill();
        world.write(1, "a", 8);
        long count = world.await(world.propose(1, "a"));
        world.host(1).scrap();
        world.host(3).losePower();
        world.host(3).start();

        world.host(2).start();

        assertThat(world.await(world.propose(2, "a"))).isEqualTo(count + 1);
        assertThatThrownBy(() -> world.await(world.propose(3, "a")))
                .hasCauseInstanceOf(PaxosException.NotHere.class)
                .hasMessageContaining("runs on hosts [1, 2], and this is host 3, a witness");
    }

    @Test
    void leadership_is_transferred_to_a_witness_only_after_it_has_become_a_full_host() {
        world.witnesses.add(3);
        world.bootstrap(3);
        create("a", 0);
        world.lead(1, "a");
        world.await(calls().prefer("a", 0));
        var leader = requireNonNull(world.host(1).open("a")).node();
        assertThatThrownBy(() -> world.await(leader.transferLeadership(3, SteppedHosts.TIMEOUT)))
                .hasMessageContaining("nodes [3] cannot take over");

        world.host(3).kill();
        world.witnesses.clear();
        world.host(3).start();
        assertThat(world.await(world.propose(3, "a"))).isEqualTo(2);
        world.pass(world.elections(1));

        assertThat(world.await(leader.transferLeadership(3, SteppedHosts.TIMEOUT)))
                .isEqualTo(3);
    }

    @Test
    @Tag("slow")
    void a_witness_keeps_its_journal_short_and_never_leads() {
        world.witnesses.add(1);
        world.bootstrap(3);
        List<String> names = world.createMany(6);
        world.create(Ledger.Kind.STORED, "stored");
        world.create(Ledger.Kind.LARGE, "large");
        List<String> old = world.host(1).segments();

        for (int i = 0; i < 12; i++) {
            world.write(2, i % 3 == 0 ? "large" : "stored", 1);
            world.pass(world.elections(10));
        }

        assertThat(world.host(1).segments()).doesNotContainAnyElementsOf(old).hasSizeLessThan(8);
        world.awaitQuiescence();
        assertThat(world.host(1).runtime().catalogNode().replica().isLeader()).isFalse();
        world.host(2).kill();
        world.await(
                "host 3 leads all groups",
                world.elections(1),
                () -> names.stream().allMatch(name -> world.leader(name) == 3));
    }
}
