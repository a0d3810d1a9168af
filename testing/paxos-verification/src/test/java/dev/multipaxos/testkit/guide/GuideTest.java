package dev.multipaxos.testkit.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.StateReader;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples of {@code docs/guide/state-machines.md} and {@code docs/guide/configuration.md}. */
class GuideTest {

    @Test
    void the_locker_example_executes_commands_and_serves_reads() {
        try (PaxosNode<Lockers.Take, String> node = PaxosNode.builder(new Lockers(), Lockers.COMMANDS, Codec.utf8())
                .member(1, Membership.of("1=local:1"))
                .storage(new MemoryStorage())
                .transport(new LocalNetwork(1).transport(1))
                .start()) {
            String other = node.propose(new Lockers.Take(7, "ann", 3_600)).join();
            assertThat(other).isNull();
            assertThat(node.propose(new Lockers.Take(7, "bob", 60)).join()).isEqualTo("ann");

            StateReader<Lockers> lockers = node.reader(Lockers.class); // reusable
            int taken = lockers.read(Consistency.LINEARIZABLE, state -> state.everTaken())
                    .join();
            assertThat(taken).isEqualTo(1);
        }
    }

    @Test
    void a_node_starts_with_the_example_configuration(@TempDir Path directory) {
        int id = 1;
        Membership members = Membership.of("1=127.0.0.1:7001");
        String listen = "127.0.0.1:0";

        Timing timing = Timing.lan().withCallDeadline(Duration.ofSeconds(30));
        Limits limits = Limits.defaults().withMemoryBytes(128 << 20).withPendingCalls(10_000);
        Retention retention = Retention.defaults().withSnapshotEveryBytes(32 << 20);
        FileStorage storage = FileStorage.at(directory).withSegmentBytes(8 << 20);
        NettyOptions options = NettyOptions.defaults().withClientConnectionsMax(100);

        PaxosNode<Lockers.Take, String> node = PaxosNode.builder(new Lockers(), Lockers.COMMANDS, Codec.utf8())
                .member(id, members)
                .bind(listen) // defaults to the member's own address
                .storage(storage)
                .transport(NettyTransport.tcp(options))
                .timing(timing)
                .limits(limits)
                .retention(retention)
                .start();
        try (node) {
            assertThat(node.propose(new Lockers.Take(7, "ann", 3_600)).join()).isNull();
        }
    }

    @Test
    void the_codec_decodes_old_command_versions_and_rejects_unknown_ones() {
        assertThat(Lockers.COMMANDS.decode(Bytes.utf8("1\t7\tann"))).isEqualTo(new Lockers.Take(7, "ann", 3_600));
        Lockers.Take take = new Lockers.Take(8, "bob", 60);
        assertThat(Lockers.COMMANDS.decode(Lockers.COMMANDS.encode(take))).isEqualTo(take);
        assertThatThrownBy(() -> Lockers.COMMANDS.decode(Bytes.utf8("3\t7\tann")))
                .hasMessageContaining("unknown version 3");
    }
}
