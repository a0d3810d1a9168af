package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.AutomaticProcess.COUNTERS;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.remote.InitCall;
import dev.multipaxos.testkit.sim.AutomaticCluster.Kind;
import dev.multipaxos.testkit.sim.AutomaticProcess.Config;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.catalog.HostEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests each rule of automatic membership in simulated time. */
class AutomaticMembershipTest {
    private static final Duration SHORTLY = Duration.ofSeconds(10);

    private static AutomaticCluster cluster(Kind kind, int machines) {
        return new AutomaticCluster(kind, machines, Duration.ZERO, 1);
    }

    private static List<String> with(List<String> list, String address) {
        return Stream.concat(list.stream(), Stream.of(address)).toList();
    }

    /** {@return the configuration of an additional machine that lists itself} */
    private static Config added(AutomaticCluster cluster, String address) {
        return cluster.machine(0, false).at(address).listing(with(cluster.list, address));
    }

    private static void awaitText(AutomaticCluster cluster, AutomaticProcess process, String text) {
        cluster.await(
                "the status says: " + text, SHORTLY, () -> process.toString().contains(text));
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void no_voter_is_added_until_an_unreachable_member_is_back(Kind kind) {
        AutomaticCluster cluster = cluster(kind, 3);
        List<AutomaticProcess> all = cluster.bootstrap(false);
        all.get(2).kill();
        AutomaticProcess added = cluster.start(added(cluster, "new:1"));

        awaitText(cluster, added, "members [3] are unreachable, so no voter is added");
        CompletableFuture<?> probe = added.read();
        assertThatThrownBy(() -> cluster.await(probe)).hasCauseInstanceOf(PaxosException.Unavailable.class);
        assertThat(added.isReady()).isFalse();

        all.set(2, cluster.start(all.get(2).config));
        all.add(added);
        cluster.awaitWhole(all);
    }

    @Test
    void no_voter_is_added_while_a_member_is_connected_but_does_not_respond() {
        AutomaticCluster cluster = cluster(Kind.NODES, 3);
        List<AutomaticProcess> all = cluster.bootstrap(false);
        AutomaticProcess leader = all.remove(all.get(0).status().leader() - 1);
        all.get(0).freeze();

        AutomaticProcess added = cluster.start(added(cluster, "new:1"));
        cluster.pass(SHORTLY);

        assertThat(added.hasId()).isTrue();
        assertThat(leader.members()).containsExactly(1, 2, 3);
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void the_advised_call_replaces_a_lost_member_by_a_machine_with_another_address(Kind kind) {
        AutomaticCluster cluster = cluster(kind, 3);
        List<AutomaticProcess> all = cluster.bootstrap(false);
        all.set(2, cluster.restart(all.get(2), added(cluster, "new:1")));
        awaitText(cluster, all.get(2), kind == Kind.HOSTS ? "call retire(3)" : "call members().replace(3, 4)");

        cluster.await(all.get(0).replace(3, 4));

        cluster.awaitWhole(all);
        cluster.await(all.get(2).increment());
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void a_replacement_may_spell_its_address_differently(Kind kind) {
        AutomaticCluster cluster = cluster(kind, 3);
        List<AutomaticProcess> all = cluster.bootstrap(false);
        Config lost = all.get(2).config;

        all.set(2, cluster.restart(all.get(2), lost.wiped().renamed(AddressNetwork.secondSpelling(lost.address()))));

        cluster.awaitWhole(all);
        cluster.pass(Duration.ofSeconds(3));
        assertThat(all).noneMatch(process -> process.health().has(Reason.ADDRESSES_INCOMPLETE));
    }

    @Test
    void a_replacement_in_the_zone_of_another_member_waits_and_says_which_zone_it_needs() {
        AutomaticCluster cluster = cluster(Kind.NODES, 3);
        List<AutomaticProcess> all = cluster.bootstrap(true);
        AutomaticProcess misplaced =
                cluster.restart(all.get(2), all.get(2).config.wiped().inZone("zone-1"));

        awaitText(cluster, misplaced, "machines that may fail from 1 to 0. Restart it like member 3");
        assertThat(misplaced.toString()).contains("in zone zone-2");

        // The next process gets the same id, so the members must not remember the earlier zone.
        all.set(2, cluster.restart(misplaced, cluster.machine(2, true)));
        cluster.awaitWhole(all);
        assertThat(all.get(0).status().membership().zones()).containsEntry(4, "zone-2");
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    @Tag("slow")
    void a_process_that_no_list_names_serves_at_once_and_votes_after_minutes(Kind kind) {
        AutomaticCluster cluster = cluster(kind, 3);
        List<AutomaticProcess> all = cluster.bootstrap(false);
        AutomaticProcess job = cluster.start(cluster.machine(0, false).at("job:1"));

        cluster.await("the process is ready", SHORTLY, job::isReady);
        cluster.await(job.read());
        assertThat(job.health().toString()).contains("serves but does not vote yet");
        cluster.pass(Duration.ofSeconds(290));
        assertThat(all.get(0).members()).containsExactly(1, 2, 3);
        if (kind == Kind.HOSTS) {
            assertThat(cluster.await(all.get(0).host().calls().spread())).isZero();
        }

        all.add(job);
        cluster.awaitWhole(all);
        awaitText(cluster, all.get(0), "the address list of cluster(…) lacks members [4]");
    }

    @Test
    void a_process_that_only_a_members_list_names_votes_at_once() {
        AutomaticCluster cluster = cluster(Kind.NODES, 3);
        List<AutomaticProcess> all = cluster.bootstrap(false);
        all.set(1, cluster.restart(all.get(1), all.get(1).config.listing(with(cluster.list, "new:1"))));

        all.add(cluster.start(cluster.machine(0, false).at("new:1")));

        cluster.awaitWhole(all);
        cluster.pass(Duration.ofSeconds(1));
        assertThat(all.get(0).status().membership().unlisted()).containsExactly(4);
        assertThat(all.get(1).health().has(Reason.ADDRESSES_INCOMPLETE)).isFalse();
    }

    @Test
    @Tag("slow")
    void members_stop_connecting_to_a_process_that_has_left_without_a_vote() {
        AutomaticCluster cluster = cluster(Kind.HOSTS, 1);
        AutomaticProcess member = cluster.bootstrap(false).get(0);
        AutomaticProcess job = cluster.start(cluster.machine(0, false).at("job:1"));
        cluster.await("the process is ready", SHORTLY, job::isReady);
        assertThat(member.host().catalogNode().network().addresses().contacts()).hasSize(2);

        job.kill();
        cluster.pass(Duration.ofMinutes(11));

        assertThat(member.host().catalogNode().network().addresses().contacts()).hasSize(1);
    }

    @Test
    void a_node_warns_while_a_member_is_unreachable() {
        AutomaticCluster cluster = cluster(Kind.NODES, 5);
        List<AutomaticProcess> all = cluster.bootstrap(false);
        assertThat(all.get(0).health().problems()).isEmpty();

        all.get(4).kill();
        awaitText(cluster, all.get(0), "ready; members [5] are unreachable, so only 1 more may fail");
        all.get(3).kill();
        awaitText(cluster, all.get(0), "members [4, 5] are unreachable, so one more failure can stop the cluster");
        assertThat(all.get(0).isReady()).isTrue();
    }

    @Test
    void hosts_that_exchange_their_addresses_are_not_retired() {
        AutomaticCluster cluster = cluster(Kind.HOSTS, 3);
        List<AutomaticProcess> all = cluster.bootstrap(false);
        all.add(cluster.start(added(cluster, "new:1")));
        cluster.awaitWhole(all);
        Config third = all.get(2).config;
        Config fourth = all.get(3).config;
        all.get(2).kill();

        all.set(3, cluster.restart(all.get(3), fourth.at(third.address())));
        cluster.pass(SHORTLY);
        all.set(2, cluster.start(third.at(fourth.address())));

        cluster.awaitWhole(all);
        assertThat(all.get(0).host().catalog().hosts()).hasSize(4).noneMatch(HostEntry::retired);
    }

    @Test
    void a_host_that_has_the_only_replica_of_a_group_is_not_replaced() {
        AutomaticCluster cluster = cluster(Kind.HOSTS, 3);
        List<AutomaticProcess> all = cluster.bootstrap(false);
        cluster.await(all.get(0).host().calls().create(COUNTERS, "single", 1));
        int index = requireNonNull(all.get(0).host().catalog().group("single"))
                        .hosts()
                        .get(0)
                - 1;
        Config mounted = all.get(index).config;

        AutomaticProcess unmounted = cluster.restart(all.get(index), mounted.wiped());
        awaitText(cluster, unmounted, "groups [\"single\"] have no reachable majority without host " + (index + 1));
        all.set(index, cluster.restart(unmounted, mounted));
        cluster.awaitWhole(all);

        all.set(index, cluster.restart(all.get(index), mounted.wiped()));
        awaitText(cluster, all.get(index), "delete the groups with forceRemove");
        cluster.await(all.get((index + 1) % 3).host().calls().remove("single", true));
        cluster.awaitWhole(all);
    }

    @Test
    void a_new_host_is_ready_only_when_it_has_its_groups_even_if_it_restarts() {
        AutomaticCluster cluster = new AutomaticCluster(Kind.HOSTS, 3, Duration.ofMillis(30), 1);
        List<AutomaticProcess> all = cluster.bootstrap(false);
        AutomaticProcess first = cluster.restart(all.get(2), all.get(2).config.wiped());
        awaitText(cluster, first, "the groups of the replaced hosts [3] are getting new replicas");
        assertThat(first.members()).containsExactly(1, 2, 4);

        AutomaticProcess again = cluster.restart(first, first.config);
        cluster.await("the host is ready", SHORTLY, again::isReady);

        assertThat(again.host().catalog().moves()).isZero();
        assertThat(again.host().replicaStatus(AutomaticProcess.GROUP)).isNotNull();
    }

    /** The process loses its directory at each crash. It lives too briefly to join, or long enough to be a member. */
    @Test
    @Tag("slow")
    void a_crash_loop_uses_few_ids() {
        for (Duration life : List.of(Duration.ofMillis(60), Duration.ofSeconds(3))) {
            AutomaticCluster cluster = cluster(Kind.HOSTS, 3);
            List<AutomaticProcess> all = cluster.bootstrap(false);
            cluster.mustServe(all.subList(0, 2));
            for (int crashes = 0; crashes < 40; crashes++) {
                all.set(2, cluster.restart(all.get(2), all.get(2).config.wiped()));
                cluster.pass(life);
            }
            cluster.awaitWhole(all);
            assertThat(all.get(2).id()).isLessThanOrEqualTo(7);
        }
    }

    @Test
    void hosts_get_the_ids_of_processes_that_never_voted_when_ids_are_scarce() {
        AutomaticCluster cluster = cluster(Kind.HOSTS, 3);
        List<AutomaticProcess> all = cluster.bootstrap(false);
        // New ids are higher than all known ones, so this has the effect of thousands of jobs.
        all.forEach(host ->
                host.host().catalogNode().network().addresses().learn(new Contact(HostEntry.ID_MAX, "last:1", 1)));

        AutomaticProcess job = cluster.start(cluster.machine(0, false).at("job:1"));
        all.set(2, cluster.restart(all.get(2), all.get(2).config.wiped()));

        cluster.awaitWhole(all);
        cluster.await("the job is ready", SHORTLY, job::isReady);
        assertThat(List.of(job.id(), all.get(2).id())).containsExactlyInAnyOrder(4, 5);
    }

    @ParameterizedTest
    @Tag("slow")
    @EnumSource(Kind.class)
    void a_new_member_is_not_ready_before_its_snapshot_has_arrived(Kind kind) {
        AutomaticCluster cluster = cluster(kind, 3);
        List<AutomaticProcess> all = cluster.bootstrap(false);
        for (int commands = 0; commands < 5; commands++) {
            List<CompletableFuture<Long>> batch =
                    Stream.generate(all.get(0)::increment).limit(2_000).toList();
            batch.forEach(cluster::await);
        }
        cluster.pass(Duration.ofSeconds(2));
        cluster.dropSnapshots(true);

        all.set(2, cluster.restart(all.get(2), all.get(2).config.wiped()));
        assertThat(cluster.within(Duration.ofSeconds(5), all.get(2)::isReady)).isFalse();

        cluster.dropSnapshots(false);
        cluster.awaitWhole(all);
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void a_volume_that_is_mounted_late_is_found_before_a_second_cluster_forms(Kind kind) {
        AutomaticCluster cluster = cluster(kind, 3);
        List<AutomaticProcess> all = cluster.bootstrap(false);
        cluster.pass(Duration.ofSeconds(1));
        all.forEach(AutomaticProcess::kill);
        List<AutomaticProcess> waiting = new ArrayList<>();
        all.subList(0, 2).forEach(process -> waiting.add(cluster.start(process.config.wiped())));
        cluster.pass(Duration.ofSeconds(30));

        for (int i = 0; i < 2; i++) {
            waiting.get(i).config.disk().become(all.get(i).config.disk());
        }
        waiting.add(cluster.start(all.get(2).config.wiped()));

        cluster.awaitWhole(waiting);
        assertThat(waiting.get(0).members()).containsExactly(1, 2, 4);
        assertThat(cluster.await(waiting.get(2).increment())).isGreaterThan(1);
    }

    @ParameterizedTest
    @EnumSource
    void an_empty_majority_follows_the_first_node_of_a_lost_cluster_only_after_another_init(Kind kind) {
        AutomaticCluster cluster = cluster(kind, 5);
        cluster.network.isInProcess = false;
        cluster.list.forEach(other -> cluster.network.isolate("m0:1", other));
        List<AutomaticProcess> all = new ArrayList<>();
        cluster.list.forEach(address -> all.add(cluster.start(cluster.machine(all.size(), false))));
        InitCall first = new InitCall(cluster.network.new Endpoint(), 1, List.of("m0:1"));
        cluster.await("the others serve", Duration.ofMinutes(1), () -> {
            first.poll();
            return all.stream().skip(1).allMatch(AutomaticProcess::isReady);
        });

        all.forEach(AutomaticProcess::kill);
        cluster.network.healCuts();
        AutomaticProcess absent = all.getFirst();
        all.replaceAll(machine -> cluster.start(machine == absent ? absent.config : machine.config.wiped()));
        cluster.pass(SHORTLY);
        assertThat(all.subList(1, 5))
                .noneMatch(AutomaticProcess::hasId)
                .allSatisfy(machine -> assertThat(machine.waitingReason())
                        .contains("most listed directories are empty", "paxos init --at " + machine.config.address()));

        InitCall second = new InitCall(cluster.network.new Endpoint(), 1, List.of("m0:1"));
        cluster.await("init succeeds", SHORTLY, second::poll);
        assertThat(second.isNew()).isTrue();
        cluster.awaitWhole(all);
    }

    @Test
    void an_empty_minority_that_restarts_during_the_bootstrap_needs_no_second_init() {
        AutomaticCluster cluster = cluster(Kind.NODES, 3);
        cluster.network.isInProcess = false;
        List<AutomaticProcess> all = new ArrayList<>();
        cluster.list.forEach(address -> all.add(cluster.start(cluster.machine(all.size(), false))));
        InitCall init = new InitCall(cluster.network.new Endpoint(), 1, List.of("m0:1"));
        cluster.list.forEach(other -> cluster.network.isolate("m0:1", other));
        cluster.await(
                "the first node has data",
                SHORTLY,
                () -> init.poll() || all.getFirst().hasId());
        assertThat(all.get(2).hasId()).isFalse();

        all.set(2, cluster.restart(all.get(2), all.get(2).config));
        cluster.network.healCuts();

        cluster.awaitWhole(all);
    }

    @Test
    void one_node_that_forbids_bootstrapping_keeps_all_from_it_but_still_replaces_a_member() {
        AutomaticCluster empty = cluster(Kind.NODES, 2);
        AutomaticProcess allowing = empty.start(empty.machine(0, false));
        AutomaticProcess forbidding = empty.start(empty.machine(1, false).withoutBootstrap());
        empty.pass(SHORTLY);
        assertThat(allowing.toString()).contains("allowBootstrap(false) forbids a new cluster at [m1:1]");
        assertThat(forbidding.hasId()).isFalse();
        AutomaticProcess alike = empty.restart(allowing, allowing.config.withoutBootstrap());
        empty.pass(SHORTLY);
        assertThat(alike.toString()).contains("allowBootstrap(false) forbids a new cluster");

        AutomaticCluster cluster = cluster(Kind.NODES, 3);
        List<AutomaticProcess> all = cluster.bootstrap(false);
        all.set(2, cluster.restart(all.get(2), all.get(2).config.wiped().withoutBootstrap()));
        cluster.awaitWhole(all);
    }
}
