package dev.multipaxos.testkit;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that the store of a durable state machine opens only with the data directory that the store belongs to. A
 * store is <i>bound</i> if it has recorded which directory it belongs to. Also checks that existing data can be
 * imported.
 */
@Timeout(180)
class StoreBindingTest {

    private NamedNodes nodes;

    @BeforeEach
    void create() throws IOException {
        nodes = new NamedNodes();
    }

    @AfterEach
    void close() throws IOException {
        nodes.close();
    }

    /** {@return the store of a single-node cluster after it has applied the commands} */
    private StoredSum storeAfter(String directory, int commands) {
        StoredSum store = new StoredSum();
        try (PaxosNode<Long, Long> node = nodes.member(directory, 1, store)) {
            for (int i = 0; i < commands; i++) {
                node.propose(1L).join();
            }
        }
        long closedMillis = System.currentTimeMillis();
        Cluster.await(() -> System.currentTimeMillis() > closedMillis); // Gives the next log different timestamps.
        return store.reopened();
    }

    private static void assertRefused(StoredSum store, String reason, ThrowingCallable start) {
        List<Long> before = List.of(store.slot(), store.sum());
        assertThatThrownBy(start)
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContainingAll("FOREIGN", reason, "The store was not changed");
        assertThat(List.of(store.slot(), store.sum())).isEqualTo(before);
    }

    private static long read(PaxosNode<Long, Long> node) {
        return node.reader(StoredSum.class)
                .read(Consistency.LINEARIZABLE, StoredSum::sum)
                .join();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 20})
    void a_member_does_not_start_on_the_store_of_another_cluster_with_the_same_configuration(int commands) {
        StoredSum foreign = storeAfter("other", commands);
        StoredSum own = storeAfter("own", 10);

        assertRefused(foreign, "another data directory", () -> nodes.member("own", 1, foreign));

        assertThat(read(nodes.member("own", 1, own))).isEqualTo(10);
    }

    @Test
    void a_joining_node_does_not_start_on_a_leftover_store_however_often_it_tries() throws IOException {
        StoredSum foreign = storeAfter("other", 20);
        PaxosNode<Long, Long> member = nodes.member("own", 1, new StoredSum());
        member.propose(7L).join();

        for (int attempt = 0; attempt < 3; attempt++) {
            StoredSum bound = foreign.reopened();
            StoredSum unbound = foreign.withoutBinding();
            assertRefused(bound, "another data directory", () -> nodes.join("new", 2, bound, 1));
            assertRefused(unbound, "no log in this directory", () -> nodes.join("new", 2, unbound, 1));
        }

        assertThat(read(nodes.join("new", 2, new StoredSum(), 1))).isEqualTo(7);
    }

    @Test
    void an_unbound_store_opens_with_its_own_journal_and_is_bound_by_the_next_command() throws IOException {
        StoredSum store = storeAfter("own", 5).withoutBinding();

        try (PaxosNode<Long, Long> node = nodes.member("own", 1, store)) {
            assertThat(node.propose(1L).join()).isEqualTo(6);
        }

        StoredSum bound = store.reopened();
        assertRefused(bound, "another data directory", () -> nodes.member("other", 1, bound));
    }

    @Test
    void an_unbound_store_is_refused_if_the_log_contradicts_it() throws IOException {
        StoredSum olderAhead = storeAfter("first", 20).withoutBinding();
        StoredSum olderBehind = storeAfter("second", 2).withoutBinding();
        storeAfter("own", 10);
        StoredSum newerBehind = storeAfter("third", 2).withoutBinding();

        for (StoredSum foreign : List.of(olderAhead, olderBehind, newerBehind)) {
            assertRefused(foreign, "other commands than the log", () -> nodes.member("own", 1, foreign));
        }
    }

    @Test
    @Tag("slow")
    void existing_data_reaches_the_members_that_are_added() {
        growToThree(DurableStateMachine.EXISTING_DATA);
    }

    /** The store holds data, but its {@code open} method returns 0 instead of {@code EXISTING_DATA}. */
    @Test
    void added_members_receive_existing_data_even_if_the_store_does_not_declare_it() {
        growToThree(0);
    }

    /** The store holds data, and its {@code open} method returns slot 1 instead of {@code EXISTING_DATA}. */
    @Test
    void added_members_receive_existing_data_if_the_store_reports_a_slot_for_it() {
        growToThree(1);
    }

    private void growToThree(long opened) {
        StoredSum existing = new StoredSum(1_000, opened);
        try (PaxosNode<Long, Long> alone = nodes.member("1", 1, existing)) {
            assertThat(alone.propose(1L).join()).isEqualTo(1_001);
        }
        PaxosNode<Long, Long> first = nodes.join("1", 1, existing.reopened(), 1);
        PaxosNode<Long, Long> second = nodes.join("2", 2, new StoredSum(), 1);
        PaxosNode<Long, Long> third = nodes.join("3", 3, new StoredSum(55, 0), 1);

        first.members().change(Set.of(), Set.of(2, 3)).future().join();

        assertThat(List.of(read(first), read(second), read(third))).containsOnly(1_001L);
    }

    @Test
    void an_import_is_repeated_if_a_crash_has_undone_the_first_slots_of_the_store() {
        try (PaxosNode<Long, Long> node =
                nodes.member("1", 1, new StoredSum(1_000, DurableStateMachine.EXISTING_DATA))) {
            node.propose(1L).join();
        }

        assertThat(read(nodes.member("1", 1, new StoredSum(1_000, DurableStateMachine.EXISTING_DATA))))
                .isEqualTo(1_001);
    }

    @Test
    void imported_data_is_not_silently_replaced_by_a_replay_of_the_log_into_an_empty_store() {
        try (PaxosNode<Long, Long> node =
                nodes.member("1", 1, new StoredSum(1_000, DurableStateMachine.EXISTING_DATA))) {
            node.propose(1L).join();
        }

        assertThatThrownBy(() -> nodes.member("1", 1, new StoredSum()))
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining("put the store back");
    }

    @Test
    void existing_data_is_refused_unless_the_node_bootstraps_a_new_cluster_alone() {
        StoredSum own = storeAfter("own", 3);
        StoredSum existing = new StoredSum(1_000, DurableStateMachine.EXISTING_DATA);

        assertRefused(existing, "already holds a log", () -> nodes.member("own", 1, existing));
        StoredSum founder = existing.reopened();
        assertRefused(
                founder, "does not bootstrap a new cluster alone", () -> nodes.member("three", 1, founder, 1, 2, 3));
        try (PaxosNode<Long, Long> corrected = nodes.member("three", 1, existing.reopened())) {
            assertThat(read(corrected))
                    .as("the rejected start left the directory usable")
                    .isEqualTo(1_000);
        }
        nodes.member("own", 1, own);
        StoredSum joiner = existing.reopened();
        assertRefused(joiner, "does not bootstrap a new cluster alone", () -> nodes.join("new", 2, joiner, 1));
    }

    @Test
    void a_hosted_group_does_not_open_the_store_of_another_group() {
        Map<String, StoredSum> stores = new ConcurrentHashMap<>();
        GroupType<StoredSum, Long, Long> type = GroupType.stored(
                "sum",
                (group, number) -> stores.compute(group, (name, old) -> old == null ? new StoredSum() : old.reopened()),
                Codec.int64(),
                Codec.int64());
        try (PaxosHost host = startHost(type)) {
            for (String name : List.of("a", "b")) {
                host.create(type, name).join().propose(5L).join();
            }
        }
        stores.put("b", stores.get("a"));

        try (PaxosHost host = startHost(type)) {
            assertThat(host.group(type, "a").propose(1L).join()).isEqualTo(6);
            Cluster.await(() -> host.group(type, "b")
                    .status()
                    .map(status -> status.failure() != null)
                    .orElse(false));
            assertThat(host.group(type, "b").status().orElseThrow().failure())
                    .hasStackTraceContaining("by another group");
        }
    }

    @Test
    void a_host_that_closes_right_after_creating_a_stored_group_does_not_start_without_the_store() {
        var stored = GroupType.stored("sum", (group, number) -> new StoredSum(), Codec.int64(), Codec.int64());
        try (PaxosHost host = startHost(stored)) {
            host.create(stored, "a").join().propose(5L).join();
        }

        var inHeap = GroupType.of("sum", name -> new Counter(), Codec.int64(), Codec.int64());
        assertThatThrownBy(() -> startHost(inHeap).close()).hasMessageContaining("no store is configured");
    }

    private PaxosHost startHost(GroupType<?, Long, Long> type) {
        return PaxosHost.builder()
                .member(1, Membership.of("1=" + nodes.address(1)))
                .types(type)
                // The next heartbeat would record in the journal that the creation of a group is chosen.
                .timing(Timing.defaults().withHeartbeat(ofSeconds(10)).withElectionTimeout(ofSeconds(40)))
                .storage(FileStorage.at(nodes.directory("host")).withSegmentBytes(1 << 20))
                .transport(NettyTransport.tcp())
                .start();
    }
}
