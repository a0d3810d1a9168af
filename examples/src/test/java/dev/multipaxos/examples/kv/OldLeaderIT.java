package dev.multipaxos.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.transport.netty.PaxosClient;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Checks that a former leader serves no stale reads, even if it has not noticed that another member now leads. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs all of 127.0.0.0/8 on this machine, and signals")
@Tag("extended")
class OldLeaderIT {
    private static final Duration SHORT = Duration.ofSeconds(1);
    private static final int READS = 5;

    @RegisterExtension
    private final KvCluster cluster = KvCluster.withNetworkToCut();

    @Test
    void a_partitioned_leader_serves_no_linearizable_read_until_the_partition_heals() {
        int old = cluster.start();
        put(old, "old");
        assertThat(answer(old)).isEqualTo("old");

        cluster.isolate(old);
        assertThat(read(old)).as("before the others have a new leader").isNull();
        put(newLeader(old), "new");
        for (int i = 0; i < READS; i++) {
            assertThat(read(old)).as("read %d", i).isNull();
        }
        try (PaxosClient<KvCommand, KvAnswer> client = cluster.client(KvCluster.TIMEOUT, old)) {
            assertThat(value(client.read(Consistency.LOCAL, new KvCommand.Get("key"))))
                    .as("the stale value in its local state")
                    .isEqualTo("old");
        }

        cluster.heal();
        assertThat(answer(old)).isEqualTo("new");
    }

    @Test
    void a_leader_that_was_replaced_while_it_was_paused_returns_no_stale_value() {
        int old = cluster.start();
        try (PaxosClient<KvCommand, KvAnswer> toOld = cluster.client(KvCluster.TIMEOUT, old)) {
            put(old, "old");
            assertThat(value(toOld.read(Consistency.LINEARIZABLE, new KvCommand.Get("key"))))
                    .isEqualTo("old");

            cluster.server(old).signal("STOP");
            put(newLeader(old), "new");
            CompletableFuture<KvAnswer> asked = toOld.read(Consistency.LINEARIZABLE, new KvCommand.Get("key"));
            cluster.server(old).signal("CONT");
            assertThat(value(asked)).isEqualTo("new");
        }
    }

    private int newLeader(int old) {
        return await("a leader among the others")
                .atMost(KvCluster.TIMEOUT)
                .until(
                        () -> cluster.others(old).stream()
                                .flatMap(id -> cluster.survey().status(id).stream())
                                .filter(status -> status.member().leads())
                                .map(status -> status.member().node())
                                .findFirst()
                                .orElse(0),
                        leader -> leader != 0);
    }

    private void put(int leader, String value) {
        try (PaxosClient<KvCommand, KvAnswer> client = cluster.client(KvCluster.TIMEOUT, leader)) {
            assertThat(client.propose(new KvCommand.Put("key", value)).join()).isInstanceOf(KvAnswer.Written.class);
        }
    }

    /** Retries a linearizable read at a server until it succeeds, and returns the value. */
    private String answer(int server) {
        return await("a successful read").atMost(KvCluster.TIMEOUT).until(() -> read(server), Objects::nonNull);
    }

    /** {@return the result of a linearizable read at a server, or null if the server is unavailable} */
    private @Nullable String read(int server) {
        try (PaxosClient<KvCommand, KvAnswer> client = cluster.client(SHORT, server)) {
            return value(client.read(Consistency.LINEARIZABLE, new KvCommand.Get("key")));
        } catch (CompletionException e) {
            assertThat(e).hasCauseInstanceOf(PaxosException.Unavailable.class);
            return null;
        }
    }

    private static String value(CompletableFuture<KvAnswer> answer) {
        return ((KvAnswer.Found) answer.join()).value();
    }
}
