package dev.multipaxos.examples.shards;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Runs five hosts in one process, places two shards on them, and moves one while it is being written to. */
public final class PlacedShards {
    private PlacedShards() {}

    private static GroupType<Shard, String, Long> shards(int id) {
        Path root = Path.of("data", "shards-" + id);
        return GroupType.ofDirectories("shard", name -> new Shard(root.resolve(name)), Codec.utf8(), Codec.int64());
    }

    public static void main(String[] args) {
        Membership members = Membership.of(IntStream.rangeClosed(1, 5)
                .mapToObj(id -> id + "=127.0.0.1:720" + id)
                .toArray(String[]::new));
        var types = IntStream.rangeClosed(1, 5).mapToObj(PlacedShards::shards).toList();
        List<PaxosHost> hosts = new ArrayList<>();
        try {
            for (int id = 1; id <= 5; id++) {
                hosts.add(PaxosHost.builder()
                        .member(id, members)
                        .storage(FileStorage.at(Path.of("data", "journal-" + id)))
                        .transport(NettyTransport.tcp())
                        .types(types.get(id - 1))
                        .start());
            }
            PaxosHost host = hosts.get(2); // Host 3 keeps a replica of both shards.
            var type = types.get(2);
            var north = host.create(type, "north", List.of(1, 2, 3)).join();
            var south = host.create(type, "south", List.of(3, 4, 5)).join();
            south.propose("a row").join();
            long rows = 0;
            for (List<Integer> destination : List.of(List.of(1, 2, 3), List.of(3, 4, 5))) {
                CompletableFuture<Void> moved = north.setHosts(destination);
                for (int written = 0; written < 100 || !moved.isDone(); written++) {
                    rows = north.propose("row " + written).join();
                }
                moved.join();
                System.out.println(
                        "north has " + rows + " rows on hosts " + north.hosts().join());
            }
            var copy = hosts.get(4).group(types.get(4), "north");
            System.out.println("host 5 has "
                    + copy.read(Consistency.LINEARIZABLE, Shard::rows).join() + " rows");
        } finally {
            hosts.forEach(PaxosHost::close);
        }
    }
}
