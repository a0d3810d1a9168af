package dev.multipaxos.ranges;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.Retention;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.awaitility.Awaitility;

/** Three local range servers with real files and sockets, and a client that is connected to them. */
final class Servers implements AutoCloseable {

    /** A timeout that only a failing test reaches. */
    static final Duration LONG = Duration.ofSeconds(90);

    final Ranges client;

    private final Path directory;
    private final Function<PaxosHost.Builder, RangeServer.Builder> settings;
    private final List<String> addresses = Ports.freeAddresses(4);
    private final Map<Integer, RangeServer> running = new TreeMap<>();

    Servers(Path directory) {
        this(directory, RangeServer::on);
    }

    Servers(Path directory, Function<PaxosHost.Builder, RangeServer.Builder> settings) {
        this.directory = directory;
        this.settings = settings;
        start(1, 2, 3);
        client = client().start();
    }

    Ranges.Builder client() {
        return Ranges.builder()
                .servers(addresses.subList(0, 3).toArray(String[]::new))
                .deadline(LONG);
    }

    /** Starts the given hosts. Hosts 1 to 3 are the initial members, and host 4 joins them. */
    void start(int... ids) {
        for (int id : ids) {
            PaxosHost.Builder host = PaxosHost.builder()
                    .storage(FileStorage.at(directory.resolve("host-" + id)).withSegmentBytes(4 << 20))
                    .transport(NettyTransport.tcp())
                    .retention(Retention.defaults().withSnapshotEveryBytes(1 << 20));
            if (id <= 3) {
                host.member(
                        id, Membership.of("1=" + addresses.get(0), "2=" + addresses.get(1), "3=" + addresses.get(2)));
            } else {
                host.join(new Member(id, addresses.get(id - 1)), addresses.get(0), addresses.get(1));
            }
            running.put(id, settings.apply(host).start());
        }
        // An initial member follows no leader until the other initial members have recorded its storage id. No host may
        // be stopped before then.
        if (ids.length >= 3) {
            for (int id : ids) {
                await("the catalog has a leader", () -> get(id).host().status().catalogLeader() != 0);
            }
        }
    }

    void stop(int... ids) {
        for (int id : ids) {
            requireNonNull(running.remove(id)).close();
        }
    }

    RangeServer get(int id) {
        return requireNonNull(running.get(id));
    }

    Table<String, Long> numbers(String name) {
        return client.table(name, Codec.utf8(), Codec.int64());
    }

    List<String> starts() {
        return client.status().stream().map(RangeStatus::start).toList();
    }

    static void await(String what, BooleanSupplier isTrue) {
        Awaitility.await(what)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(20))
                .atMost(LONG)
                .until(isTrue::getAsBoolean);
    }

    @Override
    public void close() {
        client.close();
        running.values().forEach(RangeServer::close);
    }
}
