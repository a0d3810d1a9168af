package dev.multipaxos.compatibility;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupStatus;
import dev.multipaxos.GroupType;
import dev.multipaxos.Member;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.ranges.RangeServer;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.ranges.Table;
import dev.multipaxos.rocksdb.RocksRangeStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A range server with two ranges. Each transaction writes to both. */
final class RangesApplication implements Application {

    private final RangeServer server;
    private final Ranges ranges;
    private final Table<String, String> table;

    private RangesApplication(RangeServer.Builder builder, String address) {
        server = builder.start();
        ranges = Ranges.builder().servers(address).deadline(DEADLINE).start();
        table = ranges.table("rounds", Codec.utf8(), Codec.utf8());
    }

    static RangesApplication inHeap(Setup setup) {
        PaxosHost.Builder host = setup.isAsFounded()
                ? host(setup).member(setup.id(), setup.founders())
                : host(setup).join(new Member(setup.id(), setup.address()), setup.address());
        return new RangesApplication(RangeServer.on(host), setup.address());
    }

    static RangesApplication inRocksDb(Setup setup) {
        return new RangesApplication(
                RangeServer.on(host(setup).cluster(CLUSTER, List.of(setup.address()), setup.address()))
                        .store(RocksRangeStore.at(setup.directory().resolve("store"))),
                setup.address());
    }

    private static PaxosHost.Builder host(Setup setup) {
        return PaxosHost.builder()
                .storage(setup.storage())
                .transport(setup.transport())
                .timing(TIMING)
                .retention(RETENTION.withSnapshotEveryBytes(32 << 10));
    }

    @Override
    public void setUp() {
        ranges.split(table, "m");
    }

    @Override
    public void write(int round) {
        String name = Application.name(round);
        ranges.transact(transaction -> {
            transaction.put(table, "a/" + name, "first");
            transaction.put(table, "b/" + name, "deleted");
            transaction.put(table, "z/" + name, Lanes.paddedCommand(name, 1));
            return round;
        });
        ranges.transact(transaction -> {
            transaction.put(
                    table, "a/" + name, transaction.get(table, "a/" + name).orElseThrow() + ", second");
            transaction.delete(table, "b/" + name);
            transaction.put(table, "y/" + name, Lanes.paddedCommand(name, 2));
            return round;
        });
    }

    @Override
    public List<String> state() {
        return ranges.view(view -> {
            List<String> lines = new ArrayList<>();
            view.scan(table)
                    .forEach(entry -> lines.add(entry.key() + " = "
                            + entry.value().strip() + " (" + entry.value().length() + ")"));
            lines.add("ranges: " + ranges.status().size());
            return lines;
        });
    }

    @Override
    public void snapshot() {
        PaxosHost host = server.host();
        for (GroupStatus group : host.groups()) {
            for (GroupType<?, ?, ?> type : host.types()) {
                if (type.name().equals(group.type())) {
                    host.group(type, group.name()).snapshot().join();
                }
            }
        }
    }

    @Override
    public void backUp(Operator operator, String address, Path file) {
        ranges.backup(file);
    }

    void restore(Path file) {
        ranges.restore(file);
    }

    @Override
    public void close() {
        ranges.close();
        server.close();
    }
}
