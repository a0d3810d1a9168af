package dev.multipaxos.live;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Three hosts with their pages and many groups, of which one has stopped. The page of host 1 shows all hosts. */
final class HostScene implements AutoCloseable {

    static final GroupType<Counter, Long, Long> TYPE =
            GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64());

    final List<PaxosHost> hosts = new ArrayList<>();
    final List<LivePage> pages = new ArrayList<>();

    HostScene(int groups, String broken) {
        LocalNetwork network = new LocalNetwork(1);
        for (int id = 1; id <= 3; id++) {
            hosts.add(PaxosHost.builder()
                    .member(id, Membership.of("1=local:1", "2=local:2", "3=local:3"))
                    .storage(new MemoryStorage())
                    .transport(network.transport(id))
                    .timing(Timing.defaults().withCallDeadline(Cluster.LONG))
                    .types(TYPE)
                    .start());
        }
        pages.add(LivePage.of(hosts.get(1), "0"));
        pages.add(LivePage.of(hosts.get(2), "0"));
        pages.add(0, LivePage.of(hosts.get(0), "0", addresses()));
        Stream.concat(IntStream.range(0, groups).mapToObj(i -> "customer-" + i), Stream.of(broken))
                .map(name -> hosts.get(0).create(TYPE, name, 3).thenCompose(group -> group.propose(1L)))
                .toList()
                .forEach(CompletableFuture::join);
        CompletableFuture<Long> unused = hosts.get(0).group(TYPE, broken).propose(-1L);
        Cluster.await(() -> hosts.stream().anyMatch(host -> host.status().stopped() == 1));
    }

    String[] addresses() {
        return pages.stream().map(page -> page.address().getAuthority()).toArray(String[]::new);
    }

    @Override
    public void close() {
        pages.forEach(LivePage::close);
        hosts.forEach(PaxosHost::close);
    }
}
