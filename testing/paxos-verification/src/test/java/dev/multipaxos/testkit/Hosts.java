package dev.multipaxos.testkit;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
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
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Three initial hosts and up to two that join later, with real files and local sockets. */
final class Hosts implements AutoCloseable {

    static final GroupType<Counter, Long, Long> COUNTER =
            GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64());
    static final int SEGMENT_BYTES = 128 << 10;

    private static final int FOUNDERS = 3;

    UnaryOperator<PaxosHost.Builder> settings = UnaryOperator.identity();

    private final Path directory;
    private final int[] ports;
    private final Map<Integer, PaxosHost> running = new TreeMap<>();

    Hosts(Path directory) {
        this.directory = directory;
        try {
            this.ports = Ports.free(5);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    String address(int id) {
        return "127.0.0.1:" + ports[id - 1];
    }

    Path directory(int id) {
        return directory.resolve("host-" + id);
    }

    Membership founders() {
        return Membership.of("1=" + address(1), "2=" + address(2), "3=" + address(3));
    }

    PaxosHost.Builder builder(int id) {
        PaxosHost.Builder builder = PaxosHost.builder()
                .storage(FileStorage.at(directory(id)).withSegmentBytes(SEGMENT_BYTES))
                .transport(NettyTransport.tcp())
                .timing(Timing.defaults().withCallDeadline(Cluster.LONG))
                .retention(Retention.defaults()
                        .withSnapshotEveryBytes(SEGMENT_BYTES)
                        .withKeepBytes(0));
        return id <= FOUNDERS
                ? builder.member(id, founders())
                : builder.join(new Member(id, address(id)), address(1), address(2), address(3));
    }

    void start(int... ids) {
        for (int id : ids) {
            running.put(id, settings.apply(builder(id).types(COUNTER)).start());
        }
        // An initial host follows no leader until the other hosts have durably recorded its storage id (which
        // identifies its disk). Wait until every host knows a leader, because a test must not stop a host any earlier.
        if (ids.length >= FOUNDERS) {
            Cluster.await(
                    () -> IntStream.of(ids).allMatch(id -> get(id).status().catalogLeader() != 0));
        }
    }

    void stop(int... ids) {
        for (int id : ids) {
            requireNonNull(running.remove(id)).close();
        }
    }

    PaxosHost get(int id) {
        return requireNonNull(running.get(id));
    }

    PaxosGroup<Counter, Long, Long> counter(int id, String name) {
        return get(id).group(COUNTER, name);
    }

    long sum(int id, String name) {
        return counter(id, name)
                .read(Consistency.LINEARIZABLE, counter -> counter.sum)
                .join();
    }

    /** Creates the counters g0, g1 and so on, and adds each counter's index to that counter. */
    void createCounters(int count) {
        all(count, i -> get(1).create(COUNTER, "g" + i).thenCompose(group -> group.propose((long) i)));
    }

    /** {@return the results of {@code count} concurrent requests} */
    static <T> List<T> all(int count, IntFunction<CompletableFuture<T>> call) {
        return IntStream.range(0, count).mapToObj(call).toList().stream()
                .map(CompletableFuture::join)
                .toList();
    }

    /** {@return the names of a host's files that start with the prefix} */
    List<String> files(int id, String prefix) {
        try (Stream<Path> all = Files.list(directory(id))) {
            return all.map(file -> file.getFileName().toString())
                    .filter(name -> name.startsWith(prefix))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        running.values().forEach(PaxosHost::close);
    }
}
