package dev.multipaxos.tools;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.StopSafety;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.ranges.RangeServer;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.rocksdb.RocksRangeStore;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.rocksdb.Statistics;

/**
 * A running member that keeps rows in a real store, and trims its journal early.
 *
 * @param create creates the table or group, once per cluster
 * @param write adds a large row
 * @param writeAndCount adds a small row, and returns the number of rows
 * @param executed returns the number of slots that this member has executed, in all groups
 */
record StoreMember(
        Runnable create,
        Runnable write,
        LongSupplier writeAndCount,
        LongSupplier executed,
        Supplier<NodeHealth> health,
        Supplier<StopSafety> safety,
        Runnable stop) {
    private static final Timing TIMING =
            Timing.defaults().withElectionTimeout(Duration.ofSeconds(1)).withCallDeadline(Cluster.LONG);
    private static final Retention SHORT = Retention.defaults()
            .withSnapshotEveryBytes(256 << 10)
            .withKeepBytes(0)
            .withUnverifiedSnapshotLogBytes(0);
    private static final String LARGE = "x".repeat(50_000);

    enum Kind {
        NODE,
        HOST,
        RANGES,
        SQL
    }

    static Path journal(Path home) {
        return home.resolve("log");
    }

    static Path store(Kind kind, Path home) {
        return home.resolve(kind == Kind.SQL ? "sql" : "store");
    }

    static StoreMember start(Kind kind, int id, List<String> addresses, Path home, Statistics statistics) {
        Membership members = Membership.of("1=" + addresses.get(0), "2=" + addresses.get(1), "3=" + addresses.get(2));
        FileStorage storage = FileStorage.at(journal(home)).withSegmentBytes(256 << 10);
        RocksStore store = RocksStore.at(store(kind, home)).withOptions(options -> options.setStatistics(statistics));
        return switch (kind) {
            case NODE ->
                node(PaxosNode.builder(new StoredCounter(store), Codec.utf8(), Codec.int64())
                        .member(id, members)
                        .storage(storage)
                        .transport(NettyTransport.tcp())
                        .timing(TIMING)
                        .retention(SHORT)
                        .start());
            case HOST -> groups(host(storage).member(id, members), store);
            case RANGES -> ranges(host(storage).member(id, members), store, addresses.get(id - 1));
            case SQL ->
                sql(SqlDatabase.builder(home)
                        .member(id, members)
                        .node(node -> node.storage(storage).timing(TIMING).retention(SHORT))
                        .start());
        };
    }

    private static PaxosHost.Builder host(FileStorage storage) {
        return PaxosHost.builder()
                .storage(storage)
                .transport(NettyTransport.tcp())
                .timing(TIMING)
                .retention(SHORT);
    }

    private static StoreMember node(PaxosNode<String, Long> node) {
        return new StoreMember(
                () -> {},
                () -> node.propose(LARGE).join(),
                () -> node.propose("").join(),
                () -> node.status().log().executedSlot(),
                () -> node.status().health(),
                () -> node.checkStopSafety(Cluster.LONG).join(),
                node::close);
    }

    private static StoreMember groups(PaxosHost.Builder builder, RocksStore stores) {
        GroupType<StoredCounter, String, Long> type = GroupType.stored(
                "counter", stores.perGroup((group, store) -> new StoredCounter(store)), Codec.utf8(), Codec.int64());
        PaxosHost host = builder.types(type).start();
        return new StoreMember(
                () -> host.create(type, "rows").join(),
                () -> host.group(type, "rows").propose(LARGE).join(),
                () -> host.group(type, "rows").propose("").join(),
                () -> executed(host),
                () -> host.status().health(),
                () -> host.checkStopSafety(Cluster.LONG).join(),
                host::close);
    }

    private static StoreMember ranges(PaxosHost.Builder builder, RocksStore store, String address) {
        RangeServer server =
                RangeServer.on(builder).store(RocksRangeStore.of(store)).start();
        Ranges client = Ranges.builder().servers(address).deadline(Cluster.LONG).start();
        return new StoreMember(
                () -> {},
                () -> put(client, LARGE),
                () -> {
                    put(client, "");
                    return client.view(view -> view.scan(client.table("rows", Codec.utf8(), Codec.utf8()))
                            .count());
                },
                () -> executed(server.host()),
                () -> server.host().status().health(),
                () -> server.host().checkStopSafety(Cluster.LONG).join(),
                () -> {
                    client.close();
                    server.close();
                });
    }

    private static long executed(PaxosHost host) {
        return host.names().stream()
                .map(host::replicaStatus)
                .mapToLong(replica -> replica == null ? 0 : replica.log().executedSlot())
                .sum();
    }

    private static void put(Ranges client, String value) {
        String key = UUID.randomUUID().toString();
        var table = client.table("rows", Codec.utf8(), Codec.utf8());
        client.transact(transaction -> {
            transaction.put(table, key, value);
            return true;
        });
    }

    private static StoreMember sql(SqlDatabase database) {
        return new StoreMember(
                () -> database.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, x TEXT)"),
                () -> database.transact(sql -> sql.update("INSERT INTO t(x) VALUES(?)", LARGE)),
                () -> {
                    database.transact(sql -> sql.update("INSERT INTO t(x) VALUES('')"));
                    return database.query(Consistency.LINEARIZABLE, "SELECT id FROM t")
                            .size();
                },
                () -> database.node().status().log().executedSlot(),
                () -> database.node().status().health(),
                () -> database.node().checkStopSafety(Cluster.LONG).join(),
                database::close);
    }
}
