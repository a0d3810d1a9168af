package dev.multipaxos.compatibility;

import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.ranges.RangeServer;
import dev.multipaxos.rocksdb.RocksRangeStore;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;

/** A {@link RangesService} that keeps its ranges in RocksDB, on hosts that are started with {@code cluster(...)}. */
final class DiskRangesService extends RangesService {

    @Override
    public Server start(int id, Membership founders, Path directory) {
        List<String> addresses = Service.addresses(founders);
        String address = addresses.get(id - 1);
        RangeServer server = RangeServer.on(PaxosHost.builder()
                        .cluster("ranges", addresses, address)
                        .storage(Service.storage(directory.resolve("log")))
                        .transport(NettyTransport.tcp())
                        .timing(TIMING)
                        // A low snapshotEveryBytes makes the host flush its store and trim its journal often.
                        .retention(RETENTION.withSnapshotEveryBytes(32 << 10)))
                .store(RocksRangeStore.at(directory.resolve("store")))
                .start();
        return new RangesMember(server, address) {
            @Override
            public int leader() {
                return server.host().status().health().isReady() ? super.leader() : 0;
            }

            @Override
            public OptionalInt assignedId() {
                return OptionalInt.of(server.host().assignedId().join());
            }
        };
    }
}
