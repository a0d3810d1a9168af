package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeMeter;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which reads begin on the caller's thread, without the event loop and the apply thread. */
class DirectReadsTest {
    @TempDir
    Path directory;

    private final LocalNetwork network = new LocalNetwork(1);
    private final Map<Integer, MemoryStorage> logs = new HashMap<>();

    private SqlDatabase.Builder builder(int id) {
        return SqlDatabase.builder(directory.resolve("member-" + id))
                .node(node -> node.transport(network.transport(id))
                        .storage(logs.computeIfAbsent(id, _ -> new MemoryStorage()))
                        .timing(Timing.defaults().withCallDeadline(Duration.ofMinutes(1))));
    }

    private SqlDatabase startAlone() {
        SqlDatabase database = builder(1).member(1, Membership.of("1=local:1")).start();
        database.migrate("1", "CREATE TABLE t(v INTEGER)", "INSERT INTO t VALUES (0)");
        return database;
    }

    private static long read(SqlDatabase database, Consistency consistency) {
        return database.query(consistency, "SELECT v FROM t").getFirst().getLong("v");
    }

    /** {@return whether a read ends while the apply thread is occupied, instead of waiting for that thread} */
    private static boolean isDirect(SqlDatabase database, Consistency consistency) {
        CompletableFuture<Boolean> occupied = new CompletableFuture<>();
        CompletableFuture<Boolean> release = new CompletableFuture<>();
        var unused = database.node().read(Consistency.LINEARIZABLE, () -> {
            occupied.complete(true);
            return release.copy().join();
        });
        occupied.join();
        CompletableFuture<Long> result = new CompletableFuture<>();
        Thread reader = Thread.ofPlatform().start(() -> result.complete(read(database, consistency)));
        try {
            Await.until("the read", () -> result.isDone() || reader.getState() == Thread.State.TIMED_WAITING);
            return result.isDone();
        } finally {
            release.complete(true);
            assertThat(result).succeedsWithin(Duration.ofMinutes(1));
        }
    }

    @Test
    void only_local_reads_are_direct_once_a_second_member_has_joined() {
        startAlone().close();
        try (SqlDatabase first =
                builder(1).join(new Member(1, "local:1"), "local:2").start()) {
            Await.until("a direct read", () -> isDirect(first, Consistency.LINEARIZABLE));

            try (SqlDatabase second =
                    builder(2).join(new Member(2, "local:2"), "local:1").start()) {
                first.node().members().add(2).future().join();
                second.transact(sql -> sql.update("UPDATE t SET v = 1"));

                assertThat(isDirect(first, Consistency.LINEARIZABLE)).isFalse();
                assertThat(read(first, Consistency.LINEARIZABLE)).isEqualTo(1);
                Await.until("a direct read", () -> isDirect(first, Consistency.LOCAL));
                Await.until("a direct read on the follower", () -> isDirect(second, Consistency.LOCAL));
            }
        }
    }

    @Test
    void the_only_member_reads_each_write_that_it_has_acknowledged() {
        try (SqlDatabase database = startAlone()) {
            for (long value = 1; value <= 200; value++) {
                database.transact(sql -> sql.update("UPDATE t SET v = v + 1"));
                assertThat(read(database, Consistency.LINEARIZABLE)).isEqualTo(value);
            }
        }
    }

    @Test
    void a_direct_read_is_counted_and_a_stopped_node_refuses_it() {
        try (SqlDatabase database = startAlone()) {
            Await.until("a direct read", () -> isDirect(database, Consistency.QUORUM));
            List<Consistency> counted = new CopyOnWriteArrayList<>();
            database.node().addMeter(new NodeMeter() {
                @Override
                public void readAnswered(Consistency consistency, long nanos) {
                    counted.add(consistency);
                }
            });
            read(database, Consistency.QUORUM);
            Await.until("the count", () -> counted.contains(Consistency.QUORUM));

            database.node().close();
            assertThatThrownBy(() -> read(database, Consistency.LOCAL)).isInstanceOf(PaxosException.NodeStopped.class);
        }
    }
}
