package dev.multipaxos.testkit.guide;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Codec;
import dev.multipaxos.Freshness;
import dev.multipaxos.GroupType;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.RemoteGroup;
import dev.multipaxos.Timing;
import dev.multipaxos.Watch;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples of {@code docs/guide/calling.md}. */
@Timeout(60)
class CallingGuideTest {
    private static final GroupType<Counter, Long, Long> COUNTER =
            GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64());

    static long addLocally(LocalGroup<Long, Long> group) {
        Bookmark seen = new Bookmark();
        group.propose(1L, seen).join();
        return group.reader(Counter.class)
                .read(Freshness.after(seen), counter -> counter.sum)
                .join();
    }

    static long addRemotely(RemoteGroup<Long, Long> group) {
        Bookmark seen = new Bookmark();
        group.propose(1L, seen).join();
        return group.read(Freshness.after(seen), 0L).join();
    }

    @Test
    void the_same_methods_call_a_standalone_cluster_and_a_group_of_a_host(@TempDir Path directory) {
        String address = Ports.freeAddresses(1).get(0);
        try (Cluster cluster = new Cluster(1).overTcp().startAll();
                PaxosHost host = PaxosHost.builder()
                        .member(1, Membership.of("1=" + address))
                        .storage(FileStorage.at(directory).withSegmentBytes(FileStorage.SEGMENT_BYTES_MIN))
                        .transport(NettyTransport.tcp())
                        .timing(Timing.defaults().withCallDeadline(LONG))
                        .types(COUNTER)
                        .start();
                var client = PaxosClient.builder(Codec.int64(), Codec.int64())
                        .servers(cluster.address(1))
                        .deadline(LONG)
                        .start();
                var hostClient =
                        HostClient.builder().servers(address).deadline(LONG).start()) {
            RemoteGroup<Long, Long> group = hostClient.group("alice", Codec.int64(), Codec.int64());
            assertThat(addLocally(cluster.node(1))).isOne();
            assertThat(addLocally(host.create(COUNTER, "alice").join())).isOne();
            assertThat(addRemotely(client)).isEqualTo(2);
            assertThat(addRemotely(group)).isEqualTo(2);

            CompletableFuture<Long> sums = new CompletableFuture<>();
            Watch watch = group.watch(0L, sum -> sums.complete(sum));
            var ended = watch.ended().handle((closed, failure) -> failure == null ? "closed" : failure.getMessage());
            assertThat(sums.join()).isEqualTo(2);
            host.remove("alice").join();
            assertThat(ended.join()).contains("was removed");
        }
    }
}
