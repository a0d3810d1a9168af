package dev.multipaxos.compatibility;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.util.List;

/**
 * A host with two groups. A client's first lane (a sequence of commands; see {@link Lanes}) goes to a group whose state
 * machine has its own store. The client's other lanes go to a group that keeps its state in memory.
 */
final class HostService implements Service {

    private static final String MEMORY = "memory";
    private static final String STORED = "stored";

    @Override
    public Server start(int id, Membership founders, Path directory) {
        GroupType<Lanes, String, String> memoryType =
                GroupType.of(MEMORY, name -> new Lanes(), Codec.utf8(), Codec.utf8());
        GroupType<StoredLanes, String, String> storedType = GroupType.stored(
                STORED,
                (name, store) -> new StoredLanes(directory.resolve("store-" + store)),
                Codec.utf8(),
                Codec.utf8());
        PaxosHost host = PaxosHost.builder()
                .member(id, founders)
                .storage(Service.storage(directory.resolve("log")))
                .transport(NettyTransport.tcp())
                .timing(TIMING)
                // A low snapshotEveryBytes makes the host trim its journal often.
                .retention(RETENTION.withSnapshotEveryBytes(32 << 10))
                .types(memoryType, storedType)
                .start();
        PaxosGroup<Lanes, String, String> memory = host.group(memoryType, MEMORY);
        PaxosGroup<StoredLanes, String, String> stored = host.group(storedType, STORED);
        return new Server() {
            @Override
            public void setUp() {
                host.create(memoryType, MEMORY).join();
                host.create(storedType, STORED).join();
            }

            @Override
            public String state() {
                return Service.combine(List.of(
                        memory.read(Consistency.LOCAL, Lanes::text).join(),
                        stored.read(Consistency.LOCAL, StoredLanes::text).join()));
            }

            @Override
            public int leader() {
                return host.status().catalogLeader();
            }

            @Override
            public void snapshot() {
                memory.snapshot().join();
                stored.snapshot().join();
            }

            @Override
            public void close() {
                host.close();
            }
        };
    }

    @Override
    public Client connect(String[] servers) {
        HostClient client =
                HostClient.builder().servers(servers).deadline(DEADLINE).start();
        HostClient.Group<String, String> memory = client.group(MEMORY, Codec.utf8(), Codec.utf8());
        HostClient.Group<String, String> stored = client.group(STORED, Codec.utf8(), Codec.utf8());
        return new Client() {
            private HostClient.Group<String, String> group(String lane) {
                return lane.endsWith("1") ? stored : memory;
            }

            @Override
            public void write(String lane, long number) {
                group(lane).propose(Lanes.paddedCommand(lane, number)).join();
            }

            @Override
            public long read(String lane) {
                return Long.parseLong(
                        group(lane).read(Consistency.LINEARIZABLE, lane).join());
            }

            @Override
            public void close() {
                client.close();
            }
        };
    }
}
