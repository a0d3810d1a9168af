package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** Three members in one process, with logs in memory. Any thread may call {@link #member}. */
final class Trio implements AutoCloseable {
    /** A longer election timeout, because with the default one a busy machine causes unwanted elections. */
    static final Timing STABLE = Timing.defaults().withElectionTimeout(Duration.ofSeconds(2));

    private static final List<String> LOCAL = List.of("local:1", "local:2", "local:3");

    private final LocalNetwork network = new LocalNetwork(1);
    private final List<MemoryStorage> logs = new ArrayList<>();
    private final List<SqlDatabase> members = new CopyOnWriteArrayList<>();
    private final Path directory;
    private final List<String> addresses;
    private final Consumer<SqlDatabase.Builder> settings;

    Trio(Path directory) {
        this(directory, member -> {});
    }

    /** Starts a cluster whose members get the given settings at every start. */
    Trio(Path directory, Consumer<SqlDatabase.Builder> settings) {
        this(directory, LOCAL, settings);
    }

    private Trio(Path directory, List<String> addresses, Consumer<SqlDatabase.Builder> settings) {
        this.directory = directory;
        this.addresses = addresses;
        this.settings = settings;
        for (int id = 1; id <= 3; id++) {
            logs.add(new MemoryStorage());
            members.add(start(id));
        }
    }

    /** Starts a cluster for a test that depends on who leads or holds the write lock, and waits for its bootstrap. */
    static Trio withStableLeader(Path directory) {
        Trio trio = new Trio(directory, member -> member.node(node -> node.timing(STABLE)));
        trio.awaitBootstrap();
        return trio;
    }

    /** Starts a cluster that clients can reach at its {@link #addresses}. It does not use the {@link #network}. */
    static Trio overTcp(Path directory, Consumer<SqlDatabase.Builder> settings) {
        // The ports are below the ephemeral range, so no outgoing connection takes one while its member is stopped.
        List<String> addresses = new SplittableRandom()
                .ints(1_000, 10_000, 12_000)
                .distinct()
                .filter(Trio::isFree)
                .limit(3)
                .mapToObj(port -> "127.0.0.1:" + port)
                .toList();
        return new Trio(directory, addresses, settings);
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException taken) {
            return false;
        }
    }

    private SqlDatabase start(int id) {
        SqlDatabase.Builder member = SqlDatabase.builder(directory(id))
                .member(id, Membership.of("1=" + addresses.get(0), "2=" + addresses.get(1), "3=" + addresses.get(2)))
                .node(node -> node.storage(logs.get(id - 1)));
        if (addresses.equals(LOCAL)) {
            member.node(node -> node.transport(network.transport(id)));
        }
        settings.accept(member);
        return member.start();
    }

    Path directory(int id) {
        return directory.resolve("member-" + id);
    }

    SqlDatabase member(int id) {
        return members.get(id - 1);
    }

    MemoryStorage log(int id) {
        return logs.get(id - 1);
    }

    LocalNetwork network() {
        return network;
    }

    String[] addresses() {
        return addresses.toArray(String[]::new);
    }

    /**
     * Waits until bootstrap is complete on all members. If an initial member stops before bootstrap is complete, the
     * other members wait for that member, even if commands have already been applied.
     */
    void awaitBootstrap() {
        for (SqlDatabase member : members) {
            Await.until(
                    "bootstrap",
                    () -> member.node().status().membership().awaitedFounders().isEmpty());
        }
    }

    /** Waits until a member considers itself the leader, and returns its id. */
    int awaitLeader() {
        AtomicInteger id = new AtomicInteger();
        Await.until(
                "a leader",
                () -> member(id.updateAndGet(last -> last % 3 + 1))
                        .node()
                        .status()
                        .isLeader());
        return id.get();
    }

    /** Makes another member the leader. A transfer that times out is repeated. */
    void changeLeader() {
        int leader = awaitLeader();
        Await.until("another leader", () -> {
            try {
                return member(leader).node().transferLeadership(leader % 3 + 1).join() != leader;
            } catch (CompletionException e) {
                assertThat(e).hasCauseInstanceOf(PaxosException.Unavailable.class);
                return false;
            }
        });
    }

    /** Makes a member the leader, without any delay if the first transfer succeeds. */
    void makeLeader(int id) {
        while (!member(id).node().status().isLeader()) {
            try {
                member(id).node().transferLeadership(id).join();
            } catch (CompletionException e) {
                assertThat(e).hasCauseInstanceOf(PaxosException.Unavailable.class);
            }
        }
    }

    void stop(int id) {
        member(id).close();
    }

    /** Stops a member without notice to the others. Its log loses everything that was not synced. */
    void crash(int id) {
        List<Integer> others = List.of(id % 3 + 1, (id + 1) % 3 + 1);
        others.forEach(other -> network.cut(id, other));
        logs.set(id - 1, logs.get(id - 1).crash());
        stop(id);
        others.forEach(other -> network.mend(id, other));
    }

    void restart(int id) {
        members.set(id - 1, start(id));
    }

    @Override
    public void close() {
        members.forEach(SqlDatabase::close);
    }
}
