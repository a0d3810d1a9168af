package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.GrownSimulation.ADDRESSES;
import static dev.multipaxos.testkit.sim.GrownSimulation.LONG;
import static dev.multipaxos.testkit.sim.GrownSimulation.assertWhole;
import static dev.multipaxos.testkit.sim.GrownSimulation.grow;
import static dev.multipaxos.testkit.sim.GrownSimulation.lagOfLogTime;
import static dev.multipaxos.testkit.sim.GrownSimulation.trimJournal;
import static dev.multipaxos.testkit.sim.GrownSimulation.work;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.host.HostCalls;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.testkit.sim.AutomaticCluster.Kind;
import dev.multipaxos.testkit.sim.AutomaticProcess.Config;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Executes the remedies whose faults need simulated time or a simulated disk, on a cluster that has grown from one
 * member and trimmed its log.
 */
@Tag("slow")
class SimulatedRemediesTest {

    @ParameterizedTest
    @EnumSource
    void a_diverged_replica_starts_again_with_forget_refusal_and_is_then_replaced(Kind kind) {
        AutomaticCluster cluster = new AutomaticCluster(kind, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        AutomaticProcess first = all.get(0);
        AutomaticProcess second = all.get(1);
        String advice = kind == Kind.HOSTS ? "move(1, 1)" : "members().replace(1, ";
        assertThat(diverge(kind, cluster, first, second)).contains(advice);
        first = cluster.restart(first, first.config);
        assertThat(awaitFailure(cluster, first)).contains(advice, "once with forgetRefusal(true)");

        for (boolean forgetsRefusal : List.of(true, false)) {
            first.kill();
            first = cluster.start(first.config, forgetsRefusal);
            cluster.await(first.increment());
            cluster.pass(Duration.ofSeconds(1));
            assertThat(first.replicaFailure()).isNull();
        }

        if (kind == Kind.HOSTS) {
            cluster.await(second.host().calls().move(AutomaticProcess.GROUP, 1, 1));
        } else {
            first = cluster.restart(first, first.config.wiped());
        }
        all.set(0, first);
        assertWhole(cluster, all, cluster.await(second.increment()));
    }

    @ParameterizedTest
    @EnumSource
    void a_member_whose_disk_has_failed_is_restarted(Kind kind) {
        AutomaticCluster cluster = new AutomaticCluster(kind, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        AutomaticProcess first = all.get(0);
        AutomaticProcess second = all.get(1);
        first.config.disk().failIn(1); // The next write succeeds, and its fsync fails.
        assertThatThrownBy(() -> work(cluster, second))
                .hasStackTraceContaining("Check the disk and its free space, then restart");
        first.kill();
        trimJournal(cluster, second);
        long count = cluster.await(second.increment());

        all.set(0, cluster.start(first.config));
        assertWhole(cluster, all, count);
    }

    @ParameterizedTest
    @EnumSource
    void space_is_freed_on_a_full_disk_with_and_without_a_restart(Kind kind) {
        AutomaticCluster cluster = new AutomaticCluster(kind, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        AutomaticProcess second = all.get(1);
        for (boolean restarts : List.of(false, true)) {
            AutomaticProcess first = all.get(0);
            first.config.disk().fill(0);
            cluster.await("the disk is full", LONG, () -> {
                CompletableFuture<?> unused = second.increment();
                return first.health().has(Reason.DISK_FULL);
            });
            assertThat(first.health().toString()).contains("Free up space", "recovers automatically");
            trimJournal(cluster, second);
            work(cluster, second);
            long count = cluster.await(second.increment());

            first.config.disk().freeSpace();
            if (restarts) {
                all.set(0, cluster.restart(first, first.config));
            } else {
                first.idle();
                cluster.pass(Duration.ofSeconds(1));
            }
            assertWhole(cluster, all, count);
        }
    }

    @ParameterizedTest
    @EnumSource
    void space_is_freed_after_crashes_on_a_full_disk_have_used_up_the_reserve(Kind kind) throws IOException {
        AutomaticCluster cluster = new AutomaticCluster(kind, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        AutomaticProcess second = all.get(1);
        Config config = all.get(0).config;
        assertThat(reserveBytes(config.disk())).isPositive();
        assertThatThrownBy(() -> {
                    for (int crashes = 0; crashes < 10; crashes++) {
                        config.disk().fill(0);
                        all.set(0, cluster.restart(all.get(0), config));
                        work(cluster, second);
                    }
                })
                .hasStackTraceContaining("IO_FAILED")
                .hasStackTraceContaining("Check the disk and its free space");
        assertThat(reserveBytes(config.disk())).isZero();
        all.get(0).kill();
        config.disk().release(); // The process whose start has failed ends.
        trimJournal(cluster, second);
        long count = cluster.await(second.increment());

        config.disk().freeSpace();
        all.set(0, cluster.start(config));
        assertWhole(cluster, all, count);
        assertThat(reserveBytes(config.disk())).isPositive();
    }

    @Test
    void a_replacement_in_the_wrong_zone_is_restarted_in_the_right_one() {
        AutomaticCluster cluster = new AutomaticCluster(Kind.NODES, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        for (int i = 0; i < all.size(); i++) {
            all.set(i, cluster.restart(all.get(i), all.get(i).config.inZone("zone-" + i)));
            cluster.awaitWhole(all);
        }
        AutomaticProcess second = all.get(1);
        cluster.await(
                second.changes().withZones(true).change(Set.of(), Set.of()).future());
        long count = cluster.await(second.increment());
        AutomaticProcess wrong =
                cluster.restart(all.get(0), all.get(0).config.wiped().inZone("zone-1"));
        cluster.await(
                "the replacement is refused",
                LONG,
                () -> wrong.hasId()
                        && wrong.health()
                                .toString()
                                .contains("Restart it like member 1, which it replaces: in zone zone-0"));

        all.set(0, cluster.restart(wrong, wrong.config.inZone("zone-0")));
        assertWhole(cluster, all, count);
        assertThat(second.status().membership().zones())
                .containsEntry(all.get(0).id(), "zone-0");
    }

    @Test
    void a_move_to_a_failed_host_is_cancelled() {
        AutomaticCluster cluster = new AutomaticCluster(Kind.HOSTS, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        AutomaticProcess second = all.get(1);
        AutomaticProcess fourth = add(cluster, second, "m3:1");
        int destination = fourth.id();
        CompletableFuture<?> move = second.host().calls().move(AutomaticProcess.GROUP, 1, destination);
        fourth.kill();
        cluster.await(
                "the move is stuck",
                LONG,
                () -> move.isDone() || second.health().has(Reason.MOVES_STUCK));
        assertThat(move).isNotDone();
        assertThat(second.health().toString()).contains("cancel the move");
        long count = cluster.await(second.increment());

        assertThat(cluster.await(second.host().calls().cancelMove(AutomaticProcess.GROUP)))
                .isTrue();
        assertThatThrownBy(() -> cluster.await(move)).hasCauseInstanceOf(PaxosException.NotExecuted.class);
        cluster.await("the move has ended", LONG, () -> !second.health().has(Reason.MOVES_STUCK));
        cluster.await(second.host().calls().retire(destination));
        assertWhole(cluster, all, count);
    }

    @Test
    void a_move_that_cannot_be_cancelled_is_directed_to_another_host() {
        AutomaticCluster cluster = new AutomaticCluster(Kind.HOSTS, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        AutomaticProcess second = all.get(1);
        HostCalls calls = second.host().calls();
        AutomaticProcess fourth = add(cluster, second, "m3:1");
        AutomaticProcess fifth = add(cluster, second, "m4:1");
        long count = cluster.await(second.increment());
        cluster.dropSnapshots(true);
        CompletableFuture<?> retirement = calls.retire(1);
        cluster.await("the group moves", LONG, () -> second.host().status().moving() == 1);
        assertThatThrownBy(() -> cluster.await(calls.cancelMove(AutomaticProcess.GROUP)))
                .hasMessageContaining("Move the group to another host instead");

        boolean goesToFourth = fourth.host().status().groups() == 1;
        AutomaticProcess from = goesToFourth ? fourth : fifth;
        AutomaticProcess to = goesToFourth ? fifth : fourth;
        CompletableFuture<?> move = calls.move(AutomaticProcess.GROUP, from.id(), to.id());
        cluster.pass(Duration.ofSeconds(1));
        cluster.dropSnapshots(false);
        cluster.await(move);
        cluster.await(retirement);
        assertThat(cluster.await(to.increment())).isEqualTo(count + 1);
    }

    @Test
    void a_replica_is_rebuilt_once_the_other_hosts_are_back() {
        AutomaticCluster cluster = new AutomaticCluster(Kind.HOSTS, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        HostCalls calls = all.get(1).host().calls();
        long count = cluster.await(all.get(1).increment());
        all.get(2).kill();
        cluster.pass(Duration.ofSeconds(10));
        assertThatThrownBy(() -> cluster.await(calls.move(AutomaticProcess.GROUP, 1, 1)))
                .hasMessageContaining("Bring the others back first");

        all.set(2, cluster.start(all.get(2).config));
        cluster.awaitWhole(all);
        cluster.await(calls.move(AutomaticProcess.GROUP, 1, 1));
        assertWhole(cluster, all, count);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_host_without_a_successor_is_retired_after_a_new_host_or_fewer_replicas(boolean addsHost) {
        AutomaticCluster cluster = new AutomaticCluster(Kind.HOSTS, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        AutomaticProcess second = all.get(1);
        HostCalls calls = second.host().calls();
        cluster.await(calls.create(AutomaticProcess.COUNTERS, "late", 3)); // The first group may shrink again.
        long count = cluster.await(second.increment());
        assertThatThrownBy(() -> cluster.await(calls.retire(1)))
                .hasMessageContainingAll("Start a new host first", "reduce the group's replicas with setReplicas");

        if (addsHost) {
            all.add(add(cluster, second, "m3:1"));
        } else {
            cluster.await(calls.setReplicas("late", 2));
        }
        cluster.await(calls.retire(1));
        all.remove(0).kill();
        assertWhole(cluster, all, count);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void the_only_host_of_a_group_gets_its_directory_back_or_the_group_is_deleted(boolean findsDirectory) {
        AutomaticCluster cluster = new AutomaticCluster(Kind.HOSTS, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        long count = cluster.await(all.get(0).increment());
        cluster.await(all.get(0).host().calls().create(AutomaticProcess.COUNTERS, "single", 1));
        cluster.pass(Duration.ofSeconds(1));
        AutomaticProcess lost = all.stream()
                .filter(process -> process.host().status().groups() == 2)
                .findFirst()
                .orElseThrow();
        all.remove(lost);
        AutomaticProcess successor = cluster.restart(lost, lost.config.wiped());
        awaitAdvice(cluster, successor, "with the original directories. If those are lost, delete the groups");

        if (findsDirectory) {
            successor = cluster.restart(successor, lost.config);
        } else {
            cluster.await(all.get(0).host().calls().remove("single", true));
        }
        all.add(successor);
        assertWhole(cluster, all, count);
    }

    @Test
    void hosts_are_added_in_other_zones() {
        AutomaticCluster cluster = new AutomaticCluster(Kind.HOSTS, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        for (int i = 0; i < all.size(); i++) {
            all.set(i, cluster.restart(all.get(i), all.get(i).config.inZone(i < 2 ? "east" : "west")));
            cluster.awaitWhole(all);
        }
        AutomaticProcess third = all.get(2);
        awaitAdvice(cluster, third, "add hosts in other zones");
        long count = cluster.await(third.increment());

        for (String address : List.of("m3:1", "m4:1")) {
            all.add(cluster.start(newMachine(third, address).inZone("zone of " + address)));
            cluster.awaitWhole(all);
        }
        cluster.await("the placement is safe", LONG, () -> !third.health().has(Reason.UNSAFE_PLACEMENT));
        all.subList(0, 2).forEach(AutomaticProcess::kill);
        assertThat(cluster.await(third.increment())).isEqualTo(count + 1);
    }

    @ParameterizedTest
    @EnumSource
    void an_incomplete_address_list_is_completed(Kind kind) {
        AutomaticCluster cluster = new AutomaticCluster(kind, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        long count = cluster.await(all.get(0).increment());
        AutomaticProcess first = cluster.restart(all.get(0), all.get(0).config.listing(cluster.list));
        awaitAdvice(cluster, first, "Add the missing addresses to the list, and restart");

        all.set(0, cluster.restart(first, first.config.listing(ADDRESSES)));
        assertWhole(cluster, all, count);
        assertThat(all.get(0).health().has(Reason.ADDRESSES_INCOMPLETE)).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void a_lost_member_whose_successor_has_another_address_is_replaced_by_a_call(Kind kind) {
        AutomaticCluster cluster = new AutomaticCluster(kind, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        AutomaticProcess second = all.get(1);
        long count = cluster.await(second.increment());
        all.get(0).kill();
        AutomaticProcess successor =
                cluster.start(all.get(0).config.renamed("m3:1").wiped());
        awaitAdvice(cluster, successor, kind == Kind.HOSTS ? "call retire(1)" : "call members().replace(1, ");

        cluster.await(second.replace(1, successor.id()));
        all.set(0, successor);
        assertWhole(cluster, all, count);
    }

    @ParameterizedTest
    @EnumSource
    void a_member_that_has_lost_its_snapshots_needs_only_a_restart(Kind kind) throws IOException {
        AutomaticCluster cluster = new AutomaticCluster(kind, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        long count = cluster.await(all.get(1).increment());
        Config config = all.get(0).config;
        all.get(0).kill();
        for (String name : config.disk().list()) {
            if (name.endsWith(".snap")) {
                config.disk().delete(name);
            }
        }

        all.set(0, cluster.start(config));
        assertWhole(cluster, all, count);
    }

    @ParameterizedTest
    @EnumSource
    void a_new_machine_joins_once_it_has_its_own_address_and_a_second_cluster_is_stopped(Kind kind) {
        AutomaticCluster cluster = new AutomaticCluster(kind, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        long count = cluster.await(all.get(0).increment());
        Config config = newMachine(all.get(0), "m3:1");
        AutomaticProcess added = cluster.startAt("m3:1", config.at("m0:1").listing(ADDRESSES));
        awaitWaiting(cluster, added, "Check that two processes do not use the same address");
        added = cluster.restart(added, config.at(AddressNetwork.secondSpelling("m3:1")));
        awaitWaiting(cluster, added, "Give each node its own address, spelled as in the list");

        AutomaticProcess stray =
                cluster.start(config.at("m4:1").listing(List.of("m4:1")).wiped());
        cluster.awaitWhole(List.of(stray));
        added = cluster.restart(added, config.listing(List.of("m0:1", "m1:1", "m2:1", "m3:1", "m4:1")));
        awaitWaiting(cluster, added, "different clusters with the same name. Stop the nodes of the wrong cluster");

        stray.kill();
        all.add(added);
        cluster.awaitWhole(all);
        assertThat(cluster.await(all.get(0).increment())).isEqualTo(count + 1);
    }

    @ParameterizedTest
    @EnumSource
    void a_machine_that_a_restore_has_left_out_is_restored_too(Kind kind) throws IOException {
        AutomaticCluster cluster = new AutomaticCluster(kind, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        long count = cluster.await(all.get(0).increment());
        cluster.pass(Duration.ofSeconds(5));
        all.forEach(AutomaticProcess::kill);
        FileStorage survivor = storage(cluster, all.get(0).config);
        Membership founders = Membership.of("1=m0:1", "2=m1:1", "3=m2:1");
        try (Restoration restoration = kind == Kind.HOSTS
                ? Restoration.ofSurvivingHosts(List.of(survivor))
                : Restoration.ofSurvivor(survivor)) {
            for (int i = 0; i < 2; i++) {
                Config config = all.get(i).config.wiped();
                restoration.restore(i + 1, founders, "restored", storage(cluster, config));
                all.set(i, cluster.start(config));
            }
            AutomaticProcess third = cluster.start(all.get(2).config.wiped());
            awaitWaiting(cluster, third, "Restore the backup on every machine that was listed in the restore");

            third.kill();
            restoration.restore(3, founders, "restored", storage(cluster, third.config));
            all.set(2, cluster.start(third.config));
        }
        assertWhole(cluster, all, count);
    }

    /** ClockWarningTest checks the advice, which appears only in the log. */
    @Test
    void clocks_that_are_weeks_ahead_are_corrected_or_confirmed_by_a_restart_of_all_members() {
        AutomaticCluster cluster = new AutomaticCluster(Kind.NODES, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        Duration weeks = Duration.ofDays(30);
        cluster.network.wallClockOffset = weeks;
        assertThat(lagOfLogTime(cluster, all.get(0))).isGreaterThan(weeks.minusDays(1));
        cluster.network.wallClockOffset = Duration.ZERO;
        assertThat(lagOfLogTime(cluster, all.get(0)).abs()).isLessThan(Duration.ofSeconds(5));

        cluster.network.wallClockOffset = weeks;
        assertThat(lagOfLogTime(cluster, all.get(0))).isGreaterThan(weeks.minusDays(1));
        long count = cluster.await(all.get(0).increment());
        all.forEach(AutomaticProcess::kill);
        all.replaceAll(process -> cluster.start(process.config));
        assertWhole(cluster, all, count);
        assertThat(lagOfLogTime(cluster, all.get(0)).abs()).isLessThan(Duration.ofSeconds(5));
    }

    /** Without its snapshot, the first member knows only the initial membership, in which it was alone. */
    @Test
    void a_rebuilding_first_member_waits_out_the_lease_that_it_had_granted() throws IOException {
        AutomaticCluster cluster = new AutomaticCluster(Kind.NODES, 1, Duration.ZERO, 1);
        List<AutomaticProcess> all = grow(cluster);
        Duration lease = Duration.ofSeconds(3);
        cluster.timing = Timing.defaults().withElectionTimeout(lease).withLease(lease);
        all.forEach(AutomaticProcess::kill);
        all.set(1, cluster.start(all.get(1).config));
        all.set(2, cluster.start(all.get(2).config));
        cluster.await("another member leads", LONG, () -> all.get(1).isReady());
        all.set(0, cluster.start(all.get(0).config));
        cluster.awaitWhole(all);
        boolean secondLeads = all.get(1).status().leader() == all.get(1).id();
        AutomaticProcess leader = all.get(secondLeads ? 1 : 2);
        AutomaticProcess candidate = all.get(secondLeads ? 2 : 1);
        AutomaticProcess first = all.get(0);
        long count = cluster.await(leader.increment());
        cluster.pass(lease);
        cluster.network.cut(leader.config.address(), candidate.config.address());
        cluster.pass(lease.multipliedBy(4)); // From now on, the leader owes its lease to the first member alone.

        first.kill();
        corruptSnapshots(first.config.disk());
        cluster.network.cut(leader.config.address(), first.config.address());
        cluster.timing = Timing.defaults(); // Only the journal knows how long the lease was.
        AutomaticProcess rebuilding = cluster.start(first.config);
        assertThat(rebuilding.status().log().rebuilding()).isTrue();
        assertThat(rebuilding.members()).containsExactly(1);
        assertThat(cluster.await(leader.readUnderLease())).isEqualTo(count);

        assertThat(cluster.await(rebuilding.increment())).isEqualTo(count + 1);
        CompletableFuture<Long> stale = leader.readUnderLease();
        assertThatThrownBy(() -> cluster.await(stale), "the old leader has served a stale read")
                .hasCauseInstanceOf(PaxosException.class);
    }

    private static long reserveBytes(SimulatedDisk disk) throws IOException {
        try (DiskFile file = disk.open("RESERVE", false)) {
            return file.size();
        }
    }

    private static void corruptSnapshots(SimulatedDisk disk) throws IOException {
        for (String name : disk.list()) {
            if (name.endsWith(".snap")) {
                try (DiskFile file = disk.open(name, true)) {
                    file.truncate(file.size() / 2);
                }
            }
        }
    }

    private static void awaitAdvice(AutomaticCluster cluster, AutomaticProcess process, String advice) {
        cluster.await(
                "the health advises: " + advice,
                LONG,
                () -> process.hasId() && process.health().toString().contains(advice));
    }

    private static void awaitWaiting(AutomaticCluster cluster, AutomaticProcess process, String advice) {
        cluster.await(
                "the process advises: " + advice,
                LONG,
                () -> process.waitingReason().contains(advice));
    }

    private static FileStorage storage(AutomaticCluster cluster, Config config) {
        return FileStorage.on(config.disk(), Runnable::run, cluster.random::nextLong)
                .withSegmentBytes(32 << 10);
    }

    /** {@return the configuration of an additional machine with an empty disk} */
    private static Config newMachine(AutomaticProcess member, String address) {
        return member.config
                .listing(Stream.concat(ADDRESSES.stream(), Stream.of(address)).toList())
                .at(address)
                .wiped();
    }

    private static AutomaticProcess add(AutomaticCluster cluster, AutomaticProcess member, String address) {
        AutomaticProcess added = cluster.start(newMachine(member, address));
        cluster.await(
                "the new host is ready",
                LONG,
                () -> added.isReady() && member.host().status().hosts().contains(added.id()));
        return added;
    }

    /** Changes the state of a replica after it has agreed with the others, and returns its error message. */
    private static String diverge(
            Kind kind, AutomaticCluster cluster, AutomaticProcess victim, AutomaticProcess caller) {
        for (int i = 0; i < 30; i++) {
            work(cluster, caller);
        }
        Counter counter = requireNonNull(victim.counter());
        counter.sum = 1_000_000;
        // Without a snapshot of the changed state, a replay would contradict the victim's responses.
        GroupRuntime<?, ?> member = kind == Kind.HOSTS
                ? requireNonNull(requireNonNull(
                                        victim.host().calls().find(AutomaticProcess.COUNTERS, AutomaticProcess.GROUP))
                                .running())
                        .node()
                : victim.node().group();
        cluster.await(member.snapshot());
        for (int i = 0; i < 60 && victim.replicaFailure() == null; i++) {
            work(cluster, caller);
        }
        return awaitFailure(cluster, victim);
    }

    private static String awaitFailure(AutomaticCluster cluster, AutomaticProcess process) {
        cluster.await("the replica stops", LONG, () -> process.replicaFailure() != null);
        return requireNonNull(requireNonNull(process.replicaFailure()).getMessage());
    }
}
