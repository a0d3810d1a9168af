package dev.multipaxos.rocksdb;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupStatus;
import dev.multipaxos.GroupType;
import dev.multipaxos.Limits;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.rocksdb.Tally.Bug;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** One machine of a {@link GrownCluster}, which runs a node or a host. Changed settings apply to its next start. */
final class Machine {

    /** What a machine runs. */
    enum Kind {
        /** A node with a {@link Tally}. */
        NODE,
        /** A node with a {@link Table}. */
        NODE_WITH_STORE,
        /** A host with the groups "tally" and "table". */
        HOST
    }

    static final Retention RETENTION = RocksNodesTest.SHORT.withUnverifiedSnapshotLogBytes(0);

    final int id;
    String address;
    Path data;
    Path store;
    Function<Path, FileStorage> storage = FileStorage::at;
    UnaryOperator<DurableStorage> disk = UnaryOperator.identity(); // Only a node uses this.
    UnaryOperator<RocksStore> storeOptions = UnaryOperator.identity();
    Supplier<NettyTransport> transport = NettyTransport::tcp;
    int segmentBytes = 1 << 20;
    Timing timing = RocksNodesTest.TIMING;
    Limits limits = Limits.defaults();
    Retention retention = RETENTION;
    String bind = ""; // If this is empty, the machine listens on its address.
    String zone = "";
    boolean isWitness;
    int version;
    boolean forgetRefusal;
    boolean forceOnLoop;
    volatile Bug bug = Bug.NONE; // A host reads this whenever it creates a replica.
    boolean hasTableType = true;

    /** The members with which this machine bootstraps a cluster; null if it joins. */
    @Nullable
    Membership founders;

    private final Kind kind;
    private final Map<String, GroupType<?, String, String>> types = new TreeMap<>();
    private @Nullable PaxosNode<String, String> node;
    private @Nullable PaxosNode<Void, Void> witness;
    private @Nullable PaxosHost host;

    Machine(Kind kind, int id, String address, Path directory) {
        this.kind = kind;
        this.id = id;
        this.address = address;
        this.data = directory.resolve("data");
        this.store = directory.resolve("store");
    }

    /** Takes the data directory and the store from another directory. */
    void useDirectory(Path directory) {
        data = directory.resolve("data");
        store = directory.resolve("store");
    }

    FileStorage newStorage() {
        return storage.apply(data).withSegmentBytes(segmentBytes);
    }

    void start(String... seeds) {
        if (kind == Kind.HOST) {
            host = startHost(seeds);
        } else if (isWitness) {
            witness = start(PaxosNode.witness(), seeds);
        } else {
            node = startNode(seeds);
        }
    }

    private PaxosNode<String, String> startNode(String... seeds) {
        StateMachine<String, String> machine =
                kind == Kind.NODE ? new Tally(bug) : new Table(storeOptions.apply(RocksStore.at(store)));
        return start(PaxosNode.builder(machine, Tally.commands(bug), Codec.utf8()), seeds);
    }

    private <C, R> PaxosNode<C, R> start(PaxosNode.Builder<C, R> builder, String... seeds) {
        builder.storage(disk.apply(newStorage()))
                .forceOnLoop(forceOnLoop)
                .transport(transport.get())
                .bind(bind.isEmpty() ? address : bind)
                .timing(timing)
                .limits(limits)
                .retention(retention)
                .version(version)
                .forgetRefusal(forgetRefusal);
        return (founders == null ? builder.join(new Member(id, address, zone), seeds) : builder.member(id, founders))
                .start();
    }

    private PaxosHost startHost(String... seeds) {
        types.clear();
        types.put("tally", GroupType.of("tally", name -> new Tally(bug), Tally.commands(bug), Codec.utf8()));
        if (hasTableType) {
            var factory = storeOptions.apply(RocksStore.at(store)).perGroup((group, own) -> new Table(own));
            types.put("table", GroupType.stored("table", factory, Codec.utf8(), Codec.utf8()));
        }
        var builder = isWitness
                ? PaxosHost.builder().witness()
                : PaxosHost.builder().types(types.values().toArray(GroupType<?, ?, ?>[]::new));
        builder.storage(newStorage())
                .transport(transport.get())
                .bind(bind.isEmpty() ? address : bind)
                .timing(timing)
                .limits(limits)
                .retention(retention)
                .version(version)
                .forgetRefusal(forgetRefusal);
        return (founders == null ? builder.join(new Member(id, address, zone), seeds) : builder.member(id, founders))
                .start();
    }

    boolean isStarted() {
        return node != null || witness != null || host != null;
    }

    void stop() {
        if (node != null) {
            node.close();
        }
        if (witness != null) {
            witness.close();
        }
        if (host != null) {
            host.close();
        }
        witness = null;
        node = null;
        host = null;
    }

    PaxosNode<String, String> node() {
        return requireNonNull(node);
    }

    PaxosHost host() {
        return requireNonNull(host);
    }

    GroupType<?, String, String> type(String name) {
        return requireNonNull(types.get(name));
    }

    PaxosGroup<?, String, String> group(String name) {
        return host().group(type(name), name);
    }

    /** {@return the node or the groups of the host, by the name of their state machine} */
    Map<String, LocalGroup<String, String>> groups() {
        return kind == Kind.HOST
                ? Map.of("tally", group("tally"), "table", group("table"))
                : Map.of(kind == Kind.NODE ? "tally" : "table", node());
    }

    /** {@return the status of the node, or of the host's catalog} */
    NodeStatus status() {
        return host != null ? host.status().catalog() : witness != null ? witness.status() : node().status();
    }

    NodeHealth health() {
        return host == null ? status().health() : host.status().health();
    }

    /** {@return why the node, the host or one of its groups has stopped; null if all of them run} */
    @Nullable
    Throwable failure() {
        if (host == null) {
            return status().failure();
        }
        List<@Nullable Throwable> failures = new ArrayList<>();
        failures.add(host.status().failure());
        host.groups().stream().map(GroupStatus::failure).forEach(failures::add);
        return failures.stream().filter(Objects::nonNull).findFirst().orElse(null);
    }
}
