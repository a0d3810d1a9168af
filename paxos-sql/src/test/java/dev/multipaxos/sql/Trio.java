package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Membership;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** Three members in one process, with logs in memory. */
final class Trio implements AutoCloseable {
    private static final Membership MEMBERS = Membership.of("1=local:1", "2=local:2", "3=local:3");
    private static final Duration LONG = Duration.ofSeconds(30);

    private final LocalNetwork network = new LocalNetwork(1);
    private final List<MemoryStorage> logs = new ArrayList<>();
    private final List<SqlDatabase> members = new ArrayList<>();
    private final Path directory;

    Trio(Path directory) {
        this.directory = directory;
        for (int id = 1; id <= 3; id++) {
            logs.add(new MemoryStorage());
            members.add(start(id));
        }
    }

    private SqlDatabase start(int id) {
        return SqlDatabase.builder(directory(id))
                .member(id, MEMBERS)
                .node(node -> node.storage(logs.get(id - 1)).transport(network.transport(id)))
                .start();
    }

    Path directory(int id) {
        return directory.resolve("member-" + id);
    }

    SqlDatabase member(int id) {
        return members.get(id - 1);
    }

    /**
     * Waits until bootstrap is complete on all members. If an initial member stops before bootstrap is complete, the
     * other members wait for that member, even if commands have already been applied.
     */
    void awaitBootstrap() {
        long begunNanos = System.nanoTime();
        for (SqlDatabase member : members) {
            while (!member.node().status().membership().awaitedFounders().isEmpty()) {
                assertThat(System.nanoTime() - begunNanos)
                        .as("time spent waiting for bootstrap")
                        .isLessThan(LONG.toNanos());
                LockSupport.parkNanos(1_000_000);
            }
        }
    }

    void stop(int id) {
        member(id).close();
    }

    void restart(int id) {
        members.set(id - 1, start(id));
    }

    @Override
    public void close() {
        members.forEach(SqlDatabase::close);
    }
}
