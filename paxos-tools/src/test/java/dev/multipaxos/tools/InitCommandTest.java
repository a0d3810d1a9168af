package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.NonLocalTransport;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.spi.Authorizer.Action;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class InitCommandTest {

    @TempDir
    private Path files;

    private final List<String> addresses = Ports.freeAddresses(2);
    private final String at = addresses.get(0);
    private volatile boolean mayOperate = true;

    private Transport transport() {
        return new NonLocalTransport(
                NettyTransport.tcp().withAuthorizer((client, action) -> mayOperate || action != Action.OPERATE));
    }

    private PaxosNode.Builder<Long, Long> node(int index) {
        return PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                .cluster("orders", addresses, addresses.get(index))
                .bind(NonLocalTransport.bind(addresses.get(index)))
                .allowEphemeralStorage(true)
                .storage(FileStorage.at(files.resolve("node-" + index)).withSegmentBytes(64 << 10))
                .transport(transport());
    }

    private CommandOutput init(String timeout) {
        return paxos("init", "--at", at, "--timeout", timeout);
    }

    private void assertDenied() {
        mayOperate = false;
        CommandOutput denied = init("60");
        assertThat(denied.err()).contains(at, "may not operate");
        assertThat(denied.code()).isEqualTo(CommandFailed.FAILED);
        mayOperate = true;
    }

    @Test
    void nodes_wait_until_an_operator_creates_their_cluster() {
        try (var first = node(0).start();
                var second = node(1).start()) {
            Cluster.await(() -> first.status().health().toString().contains("paxos init --at " + at));
            assertDenied();
            assertThat(first.status().node()).isZero();

            assertThat(init("60").out()).contains("created the cluster");
            assertThat(second.propose(3L, Cluster.LONG).join()).isEqualTo(3);

            assertThat(init("60").out()).contains("exists already; nothing was changed");
            assertThat(paxos("init", "--at", at, "--timeout", "60", "--json").out())
                    .contains("{\"created\":false}");
            assertDenied();
            assertThat(first.propose(1L, Cluster.LONG).join()).isEqualTo(4);
            assertThat(first.status().health().has(Reason.BOOTSTRAP_ALLOWED)).isFalse();
        }
    }

    @Test
    @Tag("slow")
    void a_host_waits_for_init_too() {
        try (PaxosHost host = PaxosHost.builder()
                .types(GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64()))
                .cluster("orders", List.of(at), at)
                .bind(NonLocalTransport.bind(at))
                .allowEphemeralStorage(true)
                .storage(FileStorage.at(files).withSegmentBytes(64 << 10))
                .transport(transport())
                .start()) {
            Cluster.await(() -> host.status().health().toString().contains("paxos init --at " + at));
            assertDenied();

            assertThat(init("60").out()).contains("created the cluster");
            Cluster.await(() -> host.status().health().isReady());
            assertThat(init("60").out()).contains("exists already");
            assertDenied();
        }
    }

    @Test
    @Tag("slow")
    void a_failed_init_gives_the_reason_of_the_member() {
        assertThat(init("500ms").err()).contains("nothing was changed", "Start a member");
        try (var first = node(0).start();
                var second = node(1).allowBootstrap(false).start()) {
            Cluster.await(() -> first.status().health().toString().contains("allowBootstrap(false)"));

            CommandOutput forbidden = init("4");

            assertThat(forbidden.err()).contains("nothing was changed", "allowBootstrap(false) forbids");
            assertThat(forbidden.code()).isEqualTo(CommandFailed.UNAVAILABLE);
            assertThat(second.status().node()).isZero();
            assertThat(paxos("init", "--at", at, "--group", "2", "--timeout", "2")
                            .err())
                    .contains("this node serves group 1");
        }
    }

    @Test
    void a_malformed_address_or_the_name_of_a_group_is_a_usage_error() {
        assertThat(paxos("init", "--at", "127.0.0.1").code()).isEqualTo(CommandFailed.USAGE);
        assertThat(paxos("init", "--at", at, "--group", "orders").code()).isEqualTo(CommandFailed.USAGE);
    }
}
