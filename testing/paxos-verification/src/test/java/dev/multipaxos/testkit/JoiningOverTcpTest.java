package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.multipaxos.Member;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests nodes that join and members that change their address, over local sockets. */
@Timeout(180)
class JoiningOverTcpTest {

    private static final Timing TIMING = Timing.defaults().withCallDeadline(Duration.ofSeconds(60));

    private final Cluster cluster = new Cluster(3).overTcp();
    private final String[] before = {cluster.address(1), cluster.address(2), cluster.address(3)};
    private final String[] after = Ports.freeAddresses(3).toArray(String[]::new);

    @BeforeEach
    void configure() {
        cluster.timing = TIMING;
    }

    @AfterEach
    void end() {
        cluster.close();
    }

    private void stop(int id) {
        PaxosNode<Long, Long> node = cluster.nodes.remove(id);
        if (node != null) {
            node.close();
        }
    }

    /** Starts or restarts a member with its original configuration. */
    private void start(int id) {
        stop(id);
        cluster.start(id);
    }

    private void move(int id, String... seeds) {
        stop(id);
        cluster.join(new Member(id, after[id - 1]), seeds);
    }

    private void startAll() {
        cluster.startAll();
        add(1);
    }

    /** Proposes the delta at every member. */
    private void add(long delta) {
        cluster.nodes.values().forEach(node -> node.propose(delta).join());
    }

    private void awaitEachOther() {
        Cluster.await(() -> cluster.nodes.values().stream()
                .allMatch(node -> node.status().peers().connected().size() == 2));
    }

    /**
     * Each member in turn moves to a new address. Every member keeps the original addresses as its seeds (the addresses
     * that it contacts first). After the last move, no member listens on any of them.
     */
    @Test
    void the_last_member_to_move_remembers_the_new_addresses_of_the_others() {
        startAll();
        for (int id = 1; id <= 3; id++) {
            move(id, before);
            awaitEachOther();
        }
        add(1);
        start(3); // Restarts the member with its outdated configuration.
        awaitEachOther();
        add(1);
    }

    @Test
    @Tag("slow")
    void all_members_can_move_back_to_their_original_addresses() {
        startAll();
        for (int id = 1; id <= 3; id++) {
            move(id, after);
            awaitEachOther();
        }
        for (int id = 1; id <= 3; id++) {
            stop(id);
        }
        for (int id = 1; id <= 3; id++) {
            start(id);
        }
        awaitEachOther();
        add(1);
    }

    @Test
    void an_unresponsive_seed_does_not_delay_a_join_through_other_seeds() throws Exception {
        startAll();
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            String gone = "127.0.0.1:" + silent.getLocalPort(); // A request to this address times out after 5 s.
            cluster.timing = TIMING.withCallDeadline(Duration.ofSeconds(15));
            PaxosNode<Long, Long> node = cluster.join(new Member(4, after[0]), gone, gone, gone, gone, before[0]);
            assertThat(node.members().add(4).future().get(60, TimeUnit.SECONDS)).containsExactly(1, 2, 3, 4);
        }
    }

    /**
     * Two nodes join with the same id. Both find the id unused, because they check it before the members know of either
     * node.
     */
    @Test
    @Tag("slow")
    void when_two_nodes_join_with_one_id_the_node_that_is_not_added_stops_and_reports_why() throws Exception {
        startAll();
        PaxosNode<Long, Long> one = cluster.join(new Member(4, after[0]), before);
        cluster.nodes.put(5, one); // Keeps the first node under another key, so the cluster closes both nodes.
        cluster.disks.put(4, new MemoryStorage());
        PaxosNode<Long, Long> other = cluster.join(new Member(4, after[1]), before);
        assertThat(cluster.node(1).members().add(4).future().get(60, TimeUnit.SECONDS))
                .containsExactly(1, 2, 3, 4);
        Cluster.await(() -> one.status().failure() != null || other.status().failure() != null);
        PaxosNode<Long, Long> refused = one.status().failure() != null ? one : other;
        assertThat(refused.status().failure())
                .isInstanceOfSatisfying(
                        PaxosException.StorageRefused.class,
                        failure -> assertThat(failure.reason())
                                .isEqualTo(PaxosException.StorageRefused.Reason.LOST_MEMORY))
                .hasMessageContaining(
                        "node id 4 belongs to a member on another machine, or in another directory on this machine");
        PaxosNode<Long, Long> member = refused == one ? other : one;
        assertThat(member.propose(1L).get(60, TimeUnit.SECONDS)).isEqualTo(4);
    }

    @Test
    void adding_a_node_with_an_older_application_version_reports_the_version() {
        cluster.customizer = (id, builder) -> builder.version(2);
        startAll();
        PaxosNode<Long, Long> member = cluster.node(1);
        Cluster.await(() -> member.status().membership().version() == 2);
        cluster.customizer = (id, builder) -> builder.version(1);
        cluster.join(new Member(4, after[0]), before);
        MembershipChange change = member.members().add(4);
        Cluster.await(() -> change.progress().why().startsWith("node 4 runs version 1 of the application"));
        change.cancel();
    }

    @Test
    void a_join_that_reaches_no_seed_reports_the_error_for_each_address() {
        cluster.timing = TIMING.withCallDeadline(Duration.ofSeconds(1));
        AtomicReference<Throwable> failure = new AtomicReference<>();
        Cluster.await(() -> {
            failure.set(catchThrowable(() -> cluster.join(new Member(4, after[0]), before[0], before[1])));
            // This text means that the connection attempt has no result yet, for example because the transport's thread
            // has stalled.
            return !String.valueOf(failure.get()).contains(" does not respond");
        });
        assertThat(failure.get())
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining(before[0] + ": it cannot be reached: Connection refused")
                .hasMessageContaining(before[1] + ": it cannot be reached: Connection refused");
    }
}
