package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.transport.netty.MemberList;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that nodes and clients notice when they have reached the wrong cluster. They must also notice when they have
 * reached a node of the right cluster whose information is outdated.
 */
@Timeout(180)
class WrongClusterTest {

    private NamedNodes nodes;

    @BeforeEach
    void create() throws IOException {
        nodes = new NamedNodes();
    }

    @AfterEach
    void close() throws IOException {
        nodes.close();
    }

    private PaxosClient<Long, Long> client(int... servers) {
        return PaxosClient.builder(Codec.int64(), Codec.int64())
                .servers(IntStream.of(servers).mapToObj(nodes::address).toArray(String[]::new))
                .deadline(Cluster.LONG)
                .start();
    }

    private static Throwable awaitFailure(PaxosNode<?, ?> node) {
        Cluster.await(() -> node.status().failure() != null);
        return Objects.requireNonNull(node.status().failure());
    }

    /** Seeds are the addresses through which a node joins. */
    @Test
    void a_node_that_joined_the_wrong_cluster_stops_once_its_seeds_are_corrected() {
        PaxosNode<Long, Long> staging = nodes.member("staging", 1, new Counter());
        nodes.member("production", 2, new Counter()).propose(1_000L).join();
        try (PaxosNode<Long, Long> mistaken = nodes.join("new", 3, new Counter(), 1)) {
            assertThat(mistaken.propose(7L).join()).isEqualTo(7);
        }

        PaxosNode<Long, Long> corrected = nodes.join("new", 3, new Counter(), 2, 3);

        assertThatThrownBy(() -> corrected.propose(1L).join()).hasCauseInstanceOf(PaxosException.class);
        assertThat(awaitFailure(corrected))
                .isInstanceOf(PaxosException.StorageRefused.class)
                .hasMessageContainingAll("at " + nodes.address(2) + " is node 2", "Correct the seeds");
        assertThat(staging.propose(0L).join()).isEqualTo(7);
    }

    @Test
    void a_joining_node_continues_if_one_of_its_seeds_is_a_member_of_its_cluster() {
        nodes.member("own", 1, new Counter());
        nodes.member("other", 2, new Counter());
        try (PaxosNode<Long, Long> node = nodes.join("new", 3, new Counter(), 1)) {
            node.propose(7L).join();
        }

        assertThat(nodes.join("new", 3, new Counter(), 2, 1).propose(1L).join()).isEqualTo(8);
    }

    @Test
    void a_joining_node_stops_if_its_cluster_was_bootstrapped_again_with_the_same_configuration() {
        try (PaxosNode<Long, Long> first = nodes.member("first", 1, new Counter());
                PaxosNode<Long, Long> joiner = nodes.join("new", 2, new Counter(), 1)) {
            first.propose(1L).join();
            joiner.propose(1L).join();
            joiner.snapshot().join();
        }
        PaxosNode<Long, Long> second = nodes.member("second", 1, new Counter());
        second.propose(100L).join();

        assertThat(awaitFailure(nodes.join("new", 2, new Counter(), 1))).hasMessageContaining("instance");

        assertThat(second.propose(0L).join()).isEqualTo(100);
    }

    @ParameterizedTest(name = "the new cluster is in use: {0}")
    @ValueSource(booleans = {false, true})
    void a_client_does_not_continue_its_session_in_a_cluster_that_was_bootstrapped_again(boolean inUse) {
        PaxosNode<Long, Long> first = nodes.member("first", 1, new Counter());
        try (PaxosClient<Long, Long> client = client(1)) {
            client.propose(1L).join();
            client.listMembers().join();
            first.close();
            PaxosNode<Long, Long> second = nodes.member("second", 1, new Counter());
            if (inUse) {
                second.propose(0L).join();
            }

            Cluster.await(() -> {
                Throwable failure = client.propose(1L, Duration.ofMillis(300))
                        .handle((sum, thrown) -> thrown)
                        .join();
                assertThat(failure).isNotNull();
                return String.valueOf(failure).contains("create a new client");
            });

            assertThat(second.propose(0L).join()).isZero();
        }
    }

    @Test
    @Tag("slow")
    void a_client_does_not_list_outdated_members_from_a_joining_node_that_is_catching_up() {
        try (PaxosNode<Long, Long> alone = nodes.member("1", 1, new Counter())) {
            alone.propose(1L).join();
        }
        PaxosNode<Long, Long> first = nodes.join("1", 1, new Counter(), 1);
        for (int i = 0; i < 3 * NamedNodes.RING; i++) {
            first.propose(1L).join();
        }
        nodes.join("2", 2, new Counter(), 1);
        first.members().add(2).future().join();
        CountDownLatch applying = new CountDownLatch(1);
        CountDownLatch released = new CountDownLatch(1);
        nodes.join(
                "3",
                3,
                new Counter() {
                    @Override
                    public Long apply(Context at, Long delta) {
                        applying.countDown();
                        Cluster.await(() -> released.getCount() == 0);
                        return super.apply(at, delta);
                    }
                },
                1);
        Cluster.await(() -> applying.getCount() == 0);

        try {
            for (int i = 0; i < 8; i++) {
                try (PaxosClient<Long, Long> client = client(3)) {
                    assertThat(client.listMembers().join().members()).containsExactly(1, 2);
                }
            }
        } finally {
            released.countDown();
        }
    }

    @Test
    @Tag("slow")
    void a_member_without_a_leader_does_not_list_the_members_as_settled() {
        nodes.member("1", 1, new Counter(), 1, 2, 3);

        try (PaxosClient<Long, Long> client = client(1)) {
            MemberList list = client.listMembers().join();

            assertThat(list.members()).containsExactly(1, 2, 3);
            assertThat(list.settled()).isFalse();
        }
    }

    @Test
    @Tag("slow")
    void a_stale_copy_of_a_directory_is_rejected_even_after_many_failed_starts() throws IOException {
        PaxosNode<Long, Long> first = nodes.member("1", 1, new Counter(), 1, 2, 3);
        PaxosNode<Long, Long> second = nodes.member("2", 2, new Counter(), 1, 2, 3);
        try (PaxosNode<Long, Long> third = third("3")) {
            Cluster.awaitBootstrapped(first, second, third);
            third.propose(1L).join();
        }
        copy("3");
        try (PaxosNode<Long, Long> third = third("3")) {
            third.propose(1L).join();
        }
        failToStart("3");
        try (PaxosNode<Long, Long> original = third("3")) {
            assertThat(original.propose(1L).join())
                    .as("failed starts do not count against the original")
                    .isEqualTo(3);
        }
        failToStart("copy");
        failToStart("copy");

        assertThat(awaitFailure(third("copy")))
                .isInstanceOfSatisfying(
                        PaxosException.StorageRefused.class,
                        refused ->
                                assertThat(refused.reason()).isEqualTo(PaxosException.StorageRefused.Reason.OLD_COPY));
    }

    /** The directory was copied while the node was the only member. The cluster has grown since then. */
    @Test
    void a_node_on_a_copy_of_its_single_member_directory_acknowledges_no_command() throws IOException {
        try (PaxosNode<Long, Long> alone = nodes.member("1", 1, new Counter())) {
            alone.propose(1L).join();
        }
        copy("1");
        try (PaxosNode<Long, Long> first = nodes.join("1", 1, new Counter(), 1, 2, 3)) {
            PaxosNode<Long, Long> second = nodes.join("2", 2, new Counter(), 1);
            PaxosNode<Long, Long> third = nodes.join("3", 3, new Counter(), 1);
            first.members().change(Set.of(), Set.of(2, 3)).future().join();
            second.propose(1L).join();
            third.propose(1L).join();
        }

        PaxosNode<Long, Long> copy = nodes.join("copy", 1, new Counter(), 1, 2, 3);

        assertThatThrownBy(() -> copy.propose(1L).join()).hasCauseInstanceOf(PaxosException.class);
        assertThat(awaitFailure(copy)).hasMessageContaining("old copy");
    }

    private void copy(String directory) throws IOException {
        Files.createDirectory(nodes.directory("copy"));
        try (Stream<Path> files = Files.list(nodes.directory(directory))) {
            for (Path file : files.toList()) {
                Files.copy(file, nodes.directory("copy").resolve(file.getFileName()));
            }
        }
    }

    private PaxosNode<Long, Long> third(String directory) {
        return nodes.member(directory, 3, new Counter(), 1, 2, 3);
    }

    private void failToStart(String directory) throws IOException {
        int port = Integer.parseInt(nodes.address(3).substring("127.0.0.1:".length()));
        try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            for (int i = 0; i < 12; i++) {
                assertThatThrownBy(() -> third(directory)).hasMessageContaining(String.valueOf(taken.getLocalPort()));
            }
        }
    }
}
