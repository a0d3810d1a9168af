package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;
import static dev.multipaxos.testkit.Hosts.COUNTER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupStatus;
import dev.multipaxos.GroupType;
import dev.multipaxos.HostListener;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests hosts through the public API, with real threads, files and sockets. */
class PaxosHostTest {

    private final Hosts hosts;

    PaxosHostTest(@TempDir Path directory) {
        hosts = new Hosts(directory);
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    private void assertSums(int host, int groups) {
        assertThat(Hosts.all(
                        groups,
                        i -> hosts.counter(host, "g" + i).read(Consistency.LINEARIZABLE, counter -> counter.sum - i)))
                .containsOnly(0L);
    }

    @Test
    @Tag("extended")
    void groups_have_separate_states_become_quiescent_and_survive_a_restart_of_all_hosts() {
        hosts.start(1, 2, 3);
        hosts.createCounters(200);
        assertSums(2, 200);
        await(() -> IntStream.of(1, 2, 3).allMatch(id -> hosts.get(id).status().resting() == 200));

        hosts.stop(1, 2, 3);
        hosts.start(1, 2, 3);

        assertSums(3, 200);
        assertThat(hosts.get(3).names()).hasSize(200);
    }

    @Test
    @Tag("extended")
    void a_dead_host_is_replaced_by_one_call() {
        hosts.start(1, 2, 3);
        hosts.createCounters(300);
        hosts.stop(3);
        hosts.start(4);

        assertThat(hosts.get(1).retire(3).join()).isEqualTo(300);

        await(() -> hosts.get(4).status().hosts().equals(List.of(1, 2, 4)));
        hosts.stop(1);
        assertSums(4, 300);
    }

    @Test
    @Tag("slow")
    void a_new_host_gets_its_share_of_groups_and_a_running_host_can_retire_itself() {
        hosts.start(1, 2, 3);
        hosts.createCounters(20);
        hosts.start(4);
        await(() -> hosts.get(1).status().inTouch().contains(4));

        assertThat(hosts.get(1).spread().join()).isEqualTo(15);
        await(() ->
                IntStream.of(1, 2, 3, 4).allMatch(id -> hosts.get(id).status().groups() == 15));

        assertThat(hosts.get(2).retire(2).join()).isEqualTo(15);
        await(() -> !hosts.get(2).status().running());
        assertSums(4, 20);
    }

    @Test
    @Tag("slow")
    void a_group_can_move_off_a_host_and_back() {
        hosts.start(1, 2, 3);
        hosts.createCounters(8);
        hosts.start(4);
        PaxosGroup<Counter, Long, Long> group = hosts.counter(3, "g7");

        group.move(3, 4).join();
        assertThat(hosts.counter(4, "g7").propose(1L).join()).isEqualTo(8);
        assertThatThrownBy(() -> group.propose(1L).join())
                .cause()
                .isInstanceOfSatisfying(
                        PaxosException.NotHere.class,
                        elsewhere -> assertThat(elsewhere.hosts()).containsExactly(1, 2, 4));

        group.move(1, 3).join();
        assertThat(group.propose(1L).join()).isEqualTo(9);
    }

    @Test
    @Tag("slow")
    void a_replica_that_is_recreated_on_its_host_does_not_reuse_its_old_session() {
        hosts.start(1, 2, 3);
        PaxosGroup<Counter, Long, Long> group =
                hosts.get(1).create(COUNTER, "renewed").join();
        group.propose(1L).join();
        await(() -> hosts.get(1).status().inTouch().size() == 2);

        CompletableFuture<Void> renewal = group.move(1, 1);
        await(() ->
                renewal.isDone() || group.status().filter(GroupStatus::moving).isPresent());

        assertThat(group.propose(10L).join()).isEqualTo(11);
        renewal.join();
    }

    @Test
    @Tag("slow")
    void a_recreated_group_starts_empty_even_on_a_host_that_missed_the_removal() {
        hosts.start(1, 2, 3);
        hosts.createCounters(3);
        assertSums(3, 3);
        hosts.stop(3);

        hosts.get(1).remove("g2").join();
        assertThatThrownBy(() -> hosts.sum(1, "g2")).hasMessageContaining("there is no group \"g2\"");
        hosts.get(2).create(COUNTER, "g2").join().propose(40L).join();
        hosts.start(3);
        hosts.get(3).create(COUNTER, "g2").join();

        assertThat(hosts.sum(3, "g2")).isEqualTo(40);
    }

    @Test
    void a_state_machine_that_throws_stops_its_group_only() {
        Queue<String> stopped = new ConcurrentLinkedQueue<>();
        hosts.settings = host -> host.listener(new HostListener() {
            @Override
            public void groupStopped(String group, Throwable cause) {
                stopped.add(group);
            }
        });
        hosts.start(1, 2, 3);
        hosts.createCounters(3);

        assertThatThrownBy(() -> hosts.counter(1, "g2").propose(-1L).join())
                .hasCauseInstanceOf(PaxosException.NodeStopped.class)
                .hasMessageContaining("apply threw at slot")
                .hasRootCauseMessage("the counter cannot be decremented");

        await(() -> !stopped.isEmpty());
        assertThat(stopped).containsOnly("g2");
        assertThatThrownBy(() -> hosts.sum(1, "g2")).hasMessageContaining("group \"g2\" has stopped on host 1");
        hosts.stop(1);
        hosts.start(1);
        assertSums(1, 2);
        hosts.get(1).remove("g2").join();
        await(() -> hosts.get(1).status().groups() == 2);
    }

    @Test
    void a_host_does_not_delete_a_replica_that_the_other_hosts_cannot_rebuild() {
        hosts.start(1, 2, 3);
        hosts.createCounters(2);
        hosts.stop(3);
        await(() -> !hosts.get(1).status().inTouch().contains(3));

        assertThatThrownBy(() -> hosts.counter(1, "g1").move(2, 2).join()).hasMessageContaining("not a majority");
        assertSums(2, 2);
    }

    @Test
    void a_new_group_is_also_placed_on_a_host_that_has_just_joined_a_single_host() {
        hosts.settings = host -> host.member(1, Membership.of("1=" + hosts.address(1)));
        hosts.start(1);
        hosts.createCounters(1);
        hosts.stop(1);
        hosts.settings = host -> host.join(new Member(1, hosts.address(1)), hosts.address(1));
        hosts.start(1);
        hosts.settings = host -> host;
        hosts.start(4);

        PaxosGroup<Counter, Long, Long> group =
                hosts.get(4).create(COUNTER, "later").join();

        assertThat(group.propose(1L).join()).isEqualTo(1);
        assertThat(group.status().orElseThrow().hosts()).containsExactly(1, 4);
    }

    @Test
    @Tag("slow")
    void a_hung_state_machine_is_reported_and_blocks_no_other_group() {
        hosts.start(1, 2, 3);
        hosts.createCounters(5);
        CompletableFuture<Long> released = new CompletableFuture<>();
        CompletableFuture<Long> held = hosts.counter(1, "g4").read(Consistency.LOCAL, counter -> released.join());

        await(() -> hosts.get(1).status().hanging().contains("g4"));
        assertSums(1, 4);

        released.complete(7L);
        assertThat(held.join()).isEqualTo(7);
    }

    @Test
    @Tag("slow")
    void a_preferred_host_leads() {
        hosts.start(1, 2, 3);
        hosts.createCounters(6);
        Hosts.all(6, i -> hosts.counter(1, "g" + i).prefer(2));
        await(() -> hosts.get(2).status().leading() == 6);
        assertThatThrownBy(() -> hosts.counter(1, "g0").prefer(7).join())
                .hasMessageContaining("which is on hosts [1, 2, 3]");
    }

    @Test
    void a_factory_that_returns_the_same_state_machine_twice_is_rejected() {
        Counter shared = new Counter();
        GroupType<Counter, Long, Long> type = GroupType.of("shared", name -> shared, Codec.int64(), Codec.int64());
        hosts.settings =
                host -> host.member(1, Membership.of("1=" + hosts.address(1))).types(type);
        hosts.start(1);

        assertThatThrownBy(() ->
                        hosts.get(1).create(type, "one").join().propose(5L).join())
                .hasMessageContaining("the factory must create a new one each time");
    }

    /**
     * A directory is unsuitable for a host if it contains a group of an unknown type or belongs to a node. A host's
     * directory is unsuitable for a node.
     */
    @Test
    @Tag("slow")
    void a_start_fails_on_an_unsuitable_data_directory() {
        hosts.start(1, 2, 3);
        hosts.createCounters(1);
        // A chosen slot is not marked as chosen in the journal until the next vote is written. This command makes the
        // host record the first group's creation as chosen.
        hosts.get(1).create(COUNTER, "later").join();
        await(() -> hosts.get(1).status().resting() == 2);
        hosts.stop(1, 2, 3);
        GroupType<Counter, Long, Long> other =
                GroupType.of("other", name -> new Counter(), Codec.int64(), Codec.int64());
        assertThatThrownBy(() -> hosts.builder(1).types(other).start())
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining("is of type \"counter\"");

        assertThatThrownBy(() -> node(hosts.directory(1))).hasMessageContaining("belongs to a PaxosHost");
        node(hosts.directory(5)).close();
        assertThatThrownBy(() -> hosts.builder(1)
                        .types(COUNTER)
                        .storage(FileStorage.at(hosts.directory(5)))
                        .start())
                .hasMessageContaining("belongs to a PaxosNode");
    }

    private PaxosNode<Long, Long> node(Path directory) {
        return PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                .member(1, hosts.founders())
                .storage(FileStorage.at(directory).withSegmentBytes(Hosts.SEGMENT_BYTES))
                .transport(NettyTransport.tcp())
                .start();
    }

    @Test
    void all_configuration_errors_are_reported_together() {
        assertThatThrownBy(() -> PaxosHost.builder()
                        .timing(Timing.defaults().withLease(Duration.ofMillis(200)))
                        .start())
                .hasMessageContainingAll(
                        "member(id, membership)", "storage(…)", "transport(…)", "types(…)", "Timing.lease");
        assertThatThrownBy(() -> GroupType.of("alice ", name -> new Counter(), Codec.int64(), Codec.int64()))
                .hasMessageContaining("U+0020 after \"alice\"");
    }
}
