package dev.multipaxos.testkit;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that no path into the log accepts a command that some member cannot decode. */
class CommandVersionTest {

    /** A command is the number of the version that it needs. The codec cannot represent a negative command. */
    private static final Codec<Long> COMMANDS = new Codec<>() {
        @Override
        public Bytes encode(Long value) {
            return Codec.int64().encode(value);
        }

        @Override
        public Bytes encodeExactly(Long value) {
            if (value < 0) {
                throw new PaxosException.NotExecuted("the sign would be lost");
            }
            return encode(value);
        }

        @Override
        public Long decode(Bytes bytes) {
            return Codec.int64().decode(bytes);
        }

        @Override
        public Long decodeAtVersion(Bytes bytes, int version) {
            Long needed = decode(bytes);
            if (needed > version) {
                throw new PaxosException.NotExecuted("the command needs version " + needed);
            }
            return needed;
        }
    };

    private static class Echo implements StateMachine<Long, Long> {
        @Override
        public Long apply(Context at, Long command) {
            return command;
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private static final class Doubling extends Echo implements AdmittingStateMachine<Long, Long> {
        @Override
        public Long admit(Sender sender, Long command) {
            return 2 * command;
        }
    }

    private final List<String> addresses = Ports.freeAddresses(3);
    private final Map<Integer, MemoryStorage> disks = new TreeMap<>();
    private final Map<Integer, PaxosNode<Long, Long>> nodes = new TreeMap<>();
    private Supplier<StateMachine<Long, Long>> machines = Echo::new;

    @AfterEach
    void stopNodes() {
        nodes.values().forEach(PaxosNode::close);
    }

    private void start(int id, int version) {
        Membership members = Membership.of("1=" + addresses.get(0), "2=" + addresses.get(1), "3=" + addresses.get(2));
        nodes.put(
                id,
                PaxosNode.builder(machines.get(), COMMANDS, Codec.int64())
                        .member(id, members)
                        .version(version)
                        .timing(Timing.defaults().withCallDeadline(Cluster.LONG))
                        .storage(disks.computeIfAbsent(id, none -> new MemoryStorage()))
                        .transport(NettyTransport.tcp())
                        .start());
    }

    private PaxosNode<Long, Long> node(int id) {
        return requireNonNull(nodes.get(id));
    }

    private void awaitVersion(int version) {
        Cluster.await(() -> nodes.values().stream()
                .allMatch(node -> node.status().membership().version() == version));
    }

    /** A leader change can make the outcome of a command unknown, so the type of the exception is not checked. */
    private static void assertRefused(CompletableFuture<Long> call, String message) {
        assertThatThrownBy(call::join).hasCauseInstanceOf(PaxosException.class).hasMessageContaining(message);
    }

    @Test
    void members_and_clients_can_propose_a_new_command_only_after_the_last_member_is_upgraded() {
        start(1, 20);
        start(2, 20);
        start(3, 10);
        try (PaxosClient<Long, Long> client = PaxosClient.builder(COMMANDS, Codec.int64())
                .servers(addresses.toArray(String[]::new))
                .start()) {
            awaitVersion(10);
            for (PaxosNode<Long, Long> node : nodes.values()) {
                assertThatThrownBy(node.propose(11L)::join)
                        .hasCauseInstanceOf(PaxosException.NotExecuted.class)
                        .hasMessageContaining("needs version 11");
                assertThat(node.propose(10L).join()).isEqualTo(10);
                assertRefused(node.propose(-1L), "the sign would be lost");
            }
            assertRefused(client.propose(11L), "needs version 11");
            assertRefused(client.propose(-1L), "the sign would be lost");

            node(3).close();
            start(3, 20);
            awaitVersion(20);
            assertThat(client.propose(11L).join()).isEqualTo(11);
            assertThat(node(3).propose(20L).join()).isEqualTo(20);
            assertRefused(node(3).propose(21L), "needs version 21");
        }
    }

    @Test
    void a_node_that_has_not_executed_the_log_yet_decides_with_the_version_of_the_cluster() {
        start(1, 20);
        CompletableFuture<Long> supported = node(1).propose(10L);
        CompletableFuture<Long> tooNew = node(1).propose(11L);
        start(2, 20);
        start(3, 10);
        assertThat(supported.join()).isEqualTo(10);
        assertRefused(tooNew, "needs version 11");
    }

    @Test
    void a_command_that_admit_rewrites_is_checked_again() {
        machines = Doubling::new;
        start(1, 20);
        start(2, 20);
        start(3, 10);
        awaitVersion(10);
        assertThat(node(1).propose(5L).join()).isEqualTo(10);
        assertRefused(node(1).propose(6L), "needs version 12");
    }

    @Test
    @Tag("slow")
    void a_new_group_accepts_the_version_that_all_hosts_run(@TempDir Path directory) {
        GroupType<Echo, Long, Long> type = GroupType.of("echo", name -> new Echo(), COMMANDS, Codec.int64());
        try (Hosts hosts = new Hosts(directory);
                PaxosHost one = hosts.builder(1).types(type).version(20).start();
                PaxosHost two = hosts.builder(2).types(type).version(20).start();
                PaxosHost three = hosts.builder(3).types(type).version(10).start();
                HostClient client =
                        HostClient.builder().servers(three.address()).start()) {
            for (int i = 0; i < 5; i++) {
                assertThat(one.create(type, "g" + i)
                                .thenCompose(group -> group.propose(10L))
                                .join())
                        .isEqualTo(10);
            }
            assertRefused(one.group(type, "g0").propose(11L), "needs version 11");
            assertRefused(two.create(type, "g0").thenCompose(group -> group.propose(11L)), "needs version 11");
            assertRefused(client.group("g0", COMMANDS, Codec.int64()).propose(11L), "needs version 11");
        }
    }
}
