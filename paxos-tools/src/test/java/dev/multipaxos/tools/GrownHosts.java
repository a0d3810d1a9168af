package dev.multipaxos.tools;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A cluster of hosts that host 1 has bootstrapped alone, and that has grown to three hosts and trimmed its journals.
 * The group "rows" is in RocksDB, and the group "sum" is in the heap. The cluster is grown once, and {@link #reset}
 * returns it to that state.
 */
final class GrownHosts {
    static final Duration LONG = Duration.ofMinutes(2);
    static final GroupType<Counter, Long, Long> SUM =
            GroupType.of("sum", name -> new Counter(), Codec.int64(), Codec.int64());

    private static final String LARGE = "x".repeat(100_000);
    private static final Retention SHORT = Retention.defaults()
            .withSnapshotEveryBytes(256 << 10)
            .withKeepBytes(0)
            .withUnverifiedSnapshotLogBytes(0);

    private final Path live;
    private final Path saved;
    private final List<String> addresses = Ports.freeAddresses(5);
    private final Map<Integer, PaxosHost> hosts = new TreeMap<>();
    private final Map<Integer, GroupType<StoredCounter, String, Long>> rowTypes = new TreeMap<>();
    private final long savedRows;
    private final long savedSum;

    /** The number of commands that the group "rows" must have. */
    long rows;

    /** The value that the group "sum" must have. */
    long sum = 1;

    GrownHosts(Path directory) throws IOException {
        live = directory.resolve("live");
        saved = directory.resolve("saved");
        try {
            PaxosHost first = startAlone(1);
            first.create(SUM, "sum").join().propose(sum).join();
            rows = first.create(rowType(1), "rows").join().propose("").join();
            stopAll();
            start(1, 2, 3);
            awaitReplicasOn(1, 2, 3);
            stopAll(); // A restart ends the snapshot transfers, for which the journal is retained.
            start(1, 2, 3);
            trimJournals();
            assertServes(1, 2, 3); // A host that started late may still lag.
        } finally {
            stopAll();
        }
        savedRows = rows;
        savedSum = sum;
        copy(live, saved);
    }

    /** Stops all hosts, and restores the files that they had after the cluster had grown. */
    void reset() throws IOException {
        stopAll();
        rowTypes.clear();
        rows = savedRows;
        sum = savedSum;
        Directories.delete(live);
        copy(saved, live);
    }

    /** {@return a path for a test's own files} */
    Path path(String name) {
        return live.resolve(name);
    }

    Path data(int id) {
        return path("data-" + id);
    }

    Path store(int id) {
        return path("store-" + id);
    }

    String address(int id) {
        return addresses.get(id - 1);
    }

    PaxosHost host(int id) {
        return requireNonNull(hosts.get(id));
    }

    PaxosGroup<StoredCounter, String, Long> rowsOn(int id) {
        return host(id).group(rowType(id), "rows");
    }

    private GroupType<StoredCounter, String, Long> rowType(int id) {
        return rowTypes.computeIfAbsent(
                id,
                absent -> GroupType.stored(
                        "rows",
                        StoredCounter.at(store(id)).perGroup((group, store) -> new StoredCounter(store)),
                        Codec.utf8(),
                        Codec.int64()));
    }

    void start(int... ids) {
        IntStream.of(ids).forEach(id -> start(id, UnaryOperator.identity()));
    }

    PaxosHost start(int id, UnaryOperator<PaxosHost.Builder> settings) {
        return start(id, settings.apply(withTypes(id, joining(id))));
    }

    PaxosHost startWitness(int id) {
        return start(id, joining(id).witness());
    }

    /** Starts a host as the only initial member of its cluster. */
    PaxosHost startAlone(int id) {
        return start(id, withTypes(id, PaxosHost.builder().member(id, Membership.of(id + "=" + address(id)))));
    }

    private PaxosHost.Builder joining(int id) {
        return PaxosHost.builder().join(new Member(id, address(id)), address(1), address(2), address(3));
    }

    private PaxosHost.Builder withTypes(int id, PaxosHost.Builder builder) {
        rowTypes.remove(id); // A factory serves one run of a host.
        return builder.types(SUM, rowType(id));
    }

    private PaxosHost start(int id, PaxosHost.Builder builder) {
        PaxosHost host = builder.storage(FileStorage.at(data(id)).withSegmentBytes(1 << 20))
                .transport(NettyTransport.tcp())
                .timing(Timing.defaults().withCallDeadline(LONG))
                .retention(SHORT)
                .start();
        hosts.put(id, host);
        return host;
    }

    void stop(int id) {
        requireNonNull(hosts.remove(id)).close();
    }

    void stopAll() {
        List.copyOf(hosts.keySet()).forEach(this::stop);
    }

    /** Writes through the first running host until every running host has deleted the segments that it has now. */
    void trimJournals() throws IOException {
        List<Path> old = new ArrayList<>();
        for (int id : hosts.keySet()) {
            Directories.list(data(id)).stream()
                    .filter(file -> String.valueOf(file.getFileName()).startsWith("journal-"))
                    .forEach(old::add);
        }
        assertThat(old).isNotEmpty();
        int first = hosts.keySet().iterator().next();
        Cluster.await(LONG, () -> {
            assertThat(rowsOn(first).propose(LARGE).join()).isEqualTo(++rows);
            return old.stream().noneMatch(Files::exists);
        });
    }

    /** Waits until both groups have their replicas on these hosts. */
    void awaitReplicasOn(Integer... ids) {
        Cluster.await(
                LONG,
                () -> Stream.of(ids)
                        .filter(hosts::containsKey)
                        .allMatch(id -> host(id).groups().stream()
                                        .filter(group -> !group.moving()
                                                && Set.copyOf(group.hosts()).equals(Set.of(ids)))
                                        .count()
                                == 2));
    }

    /** Checks that each of these hosts executes commands of both groups, and has all their data. */
    void assertServes(int... ids) {
        for (int id : ids) {
            assertThat(rowsOn(id).propose("").join()).isEqualTo(++rows);
            assertThat(host(id).group(SUM, "sum").propose(1L).join()).isEqualTo(++sum);
            Cluster.await(LONG, () -> host(id).status().health().isReady());
        }
    }

    static Path copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
        return to;
    }
}
