package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.CertificateAuthority;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Lists and deletes the cursors of a node and of a hosted group. */
@Timeout(300)
class CursorsCommandTest {
    private static final Timing PATIENT = Timing.defaults().withCallDeadline(Cluster.LONG);

    /** Contains the right-to-left override character, which must not reach a terminal. */
    private static final String NAME = "a, \"b\" %s" + Character.toString(0x202e) + "c";

    private static final String QUOTED = "\"a, \\\"b\\\" %s\\u202ec\"";

    private final String address = Ports.freeAddresses(1).get(0);
    private final List<String> options = new ArrayList<>(List.of("--at", address, "--timeout", "60"));

    private CommandOutput cursors(String... words) {
        return paxos(Stream.of(List.of("cursors"), List.of(words), options)
                .flatMap(List::stream)
                .toArray(String[]::new));
    }

    @Test
    void the_cursors_of_a_node_are_listed_and_deleted(@TempDir Path directory) {
        try (var node = PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                .member(1, Membership.of("1=" + address))
                .storage(FileStorage.at(directory))
                .transport(NettyTransport.tcp())
                .timing(PATIENT)
                .start()) {
            listAndDelete(node);
        }
    }

    @Test
    @Tag("extended")
    void the_cursors_of_a_hosted_group_are_listed_and_deleted_over_tls(@TempDir Path directory)
            throws IOException, InterruptedException {
        assumeTrue(CertificateAuthority.isAvailable(), "OpenSSL 3 is needed to make certificates");
        CertificateAuthority authority = new CertificateAuthority(directory);
        authority.issue("operator", "operator.test");
        options.addAll(List.of("--certificate", directory + "/operator.pem", "--key", directory + "/operator.key"));
        options.addAll(List.of("--trust", directory + "/ca.pem", "--member-names", "host.test"));
        var type = GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64());
        try (PaxosHost host = PaxosHost.builder()
                .member(1, Membership.of("1=" + address))
                .types(type)
                .storage(FileStorage.at(directory.resolve("host")))
                .transport(NettyTransport.tls(authority
                        .issue("host", "host.test")
                        .withMembers("host.test")
                        .withClients("operator.test")))
                .timing(PATIENT)
                .start()) {
            var group = host.create(type, "orders").join();
            assertFails(cursors(), 2, "specify --group");
            assertFails(cursors("--group", "other"), 1, "paxos status --groups");

            options.addAll(List.of("--group", "orders"));
            listAndDelete(group);
        }
    }

    private void listAndDelete(GroupHandle<Long, Long> group) {
        group.propose(1L).join();
        assertThat(cursors()).isEqualTo(new CommandOutput(0, "there are no cursors\n", ""));
        ChangeFeed<Long> feed = group.changeFeed();
        long slot = feed.withRetainedBytes(1 << 20)
                .openCursor(NAME)
                .join()
                .position()
                .slot();
        feed.openCursor("index").join();
        for (int i = 0; i < 10; i++) {
            group.propose(1L).join();
        }

        List<String> lines = cursors().out().lines().toList();
        assertThat(lines).hasSize(3);
        assertThat(lines.get(1)).startsWith(QUOTED + "  " + slot + "/0 ").endsWith("1.0 MiB  within its limit");
        assertThat(cursors("--json").out())
                .containsPattern("\\{\"name\":\"index\",\"slot\":\\d+,\"index\":0,\"lagSlots\":\\d\\d+,"
                        + "\"lagBytes\":\\d+,\"retainedBytesMax\":1073741824,\"overLimit\":false}]}");

        assertFails(cursors("delete", "Index"), 1, "there is no cursor \"Index\"");
        assertFails(cursors("delete", "index "), 2, "the name of a cursor");
        assertThat(cursors("delete", NAME).out()).startsWith("deleted cursor " + QUOTED);
        assertThat(cursors("delete", "index", "--json").out()).isEqualTo("{\"deleted\":\"index\"}\n");
        assertThat(feed.cursors().join()).isEmpty();
    }

    private static void assertFails(CommandOutput result, int code, String message) {
        assertThat(result.err()).contains(message);
        assertThat(result.code()).isEqualTo(code);
    }
}
