package dev.multipaxos.testkit;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupStatus;
import dev.multipaxos.GroupType;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * A cluster of hosts with real files and local sockets. The hosts may have any ids, and either start empty or are
 * restored from a backup.
 */
final class NewHosts implements AutoCloseable {
    static final GroupType<Counter, Long, Long> COUNTER = Hosts.COUNTER;
    /**
     * A counter whose type name marks it as a range, which is a group that stores a span of keys. A backup must capture
     * all such groups at the same moment.
     */
    static final GroupType<Counter, Long, Long> RANGE =
            GroupType.of("ranges/counter", name -> new Counter(), Codec.int64(), Codec.int64());
    /** A counter with its own store. The store is new after each start. */
    static final GroupType<StoredSum, Long, Long> STORED =
            GroupType.stored("stored", (name, store) -> new StoredSum(), Codec.int64(), Codec.int64());
    /** A counter with a large snapshot. The snapshot needs its own file, and copying it takes several requests. */
    static final GroupType<Counter, Long, Long> LARGE =
            GroupType.of("large", name -> new Large(), Codec.int64(), Codec.int64());

    private static final class Large extends Counter {
        private static final int PADDING_BYTES = 3 << 20;

        @Override
        public Snapshot snapshot() {
            Snapshot sum = super.snapshot();
            return out -> {
                out.write(new byte[PADDING_BYTES]);
                sum.writeTo(out);
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.skipNBytes(PADDING_BYTES);
            super.restore(in);
        }
    }

    Retention retention = Retention.defaults();
    String[] zones = {};

    private final Path directory;
    private final Map<Integer, String> addresses = new TreeMap<>();
    private final Map<Integer, PaxosHost> running = new ConcurrentHashMap<>();

    NewHosts(Path directory, int... ids) throws IOException {
        this.directory = directory;
        int[] ports = Ports.free(ids.length);
        for (int i = 0; i < ids.length; i++) {
            addresses.put(ids[i], "127.0.0.1:" + ports[i]);
        }
    }

    List<String> addresses() {
        return List.copyOf(addresses.values());
    }

    Membership membership() {
        return Membership.of(addresses.entrySet().stream()
                        .map(host -> new Member(host.getKey(), host.getValue()))
                        .toList())
                .withZones(zones);
    }

    Path directory(int id) {
        return directory.resolve("host-" + id);
    }

    /** {@return the first file of a host's journal} */
    Path oldestSegment(int id) throws IOException {
        try (Stream<Path> files = Files.walk(directory(id))) {
            return files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .findFirst()
                    .orElseThrow();
        }
    }

    FileStorage storage(int id) {
        return FileStorage.at(directory(id)).withSegmentBytes(Hosts.SEGMENT_BYTES);
    }

    /** Restores every host from {@code restoration}, closes that object, and starts the hosts. */
    NewHosts restore(Restoration restoration) throws IOException {
        try (restoration) {
            for (int id : addresses.keySet()) {
                restoration.restore(id, membership(), "test", storage(id));
            }
        }
        return startAll();
    }

    /** Starts all hosts, and waits until any one of them may stop. A majority can elect a leader before that. */
    NewHosts startAll() {
        addresses.keySet().forEach(this::start);
        Cluster.await(() -> running.values().stream()
                .map(PaxosHost::status)
                .allMatch(status -> status.catalogLeader() != 0
                        && status.inTouch().size() == addresses.size() - 1
                        && status.catalog().membership().awaitedFounders().isEmpty()));
        return this;
    }

    PaxosHost start(int id) {
        PaxosHost host = PaxosHost.builder()
                .member(id, membership())
                .storage(storage(id))
                .transport(NettyTransport.tcp())
                .timing(Timing.defaults().withCallDeadline(Cluster.LONG))
                .retention(retention)
                .types(COUNTER, RANGE, STORED, LARGE)
                .start();
        running.put(id, host);
        return host;
    }

    void stop(int id) {
        requireNonNull(running.remove(id)).close();
    }

    PaxosHost get(int id) {
        return requireNonNull(running.get(id));
    }

    HostClient client() {
        return HostClient.builder()
                .servers(addresses().toArray(String[]::new))
                .deadline(Cluster.LONG)
                .start();
    }

    /** {@return the sum of every group that a running host has, by name} */
    Map<String, Long> sums() {
        Map<String, CompletableFuture<Long>> reads = new TreeMap<>();
        try (HostClient client = client()) {
            for (PaxosHost host : running.values()) {
                for (GroupStatus group : host.groups()) {
                    reads.computeIfAbsent(
                            group.name(),
                            name -> client.group(name, Codec.int64(), Codec.int64())
                                    .read(Consistency.LINEARIZABLE, 0L));
                }
            }
            Map<String, Long> sums = new TreeMap<>();
            reads.forEach((name, read) -> sums.put(name, read.join()));
            return sums;
        }
    }

    /** {@return whether every replica on the running hosts is quiescent} */
    boolean isQuiescent() {
        return running.values().stream()
                .flatMap(host -> host.groups().stream())
                .allMatch(group -> group.state() == GroupStatus.State.RESTING && group.leader() != 0);
    }

    @Override
    public void close() {
        stopAll();
    }

    void stopAll() {
        running.values().forEach(PaxosHost::close);
        running.clear();
    }
}
