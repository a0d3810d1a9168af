package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.util.ForwardingTransport;
import dev.multipaxos.util.Threads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a client's query which disables a member reaches no other member. */
class FatalQueryTest {
    private final AtomicInteger runs = new AtomicInteger();

    private void assertRunsOnce(Cluster cluster, Runnable query, String message) {
        for (int id = 1; id <= 3; id++) {
            cluster.start(id, new Counter() {
                @Override
                public Long query(Long ignored) {
                    runs.incrementAndGet();
                    query.run();
                    return sum;
                }
            });
        }
        try (PaxosClient<Long, Long> client = PaxosClient.builder(Codec.int64(), Codec.int64())
                .servers(cluster.address(cluster.awaitLeader()))
                .deadline(Cluster.LONG)
                .retryInterval(Cluster.LONG.dividedBy(2))
                .start()) {
            assertThatThrownBy(() -> client.read(Consistency.LOCAL, 0L).join())
                    .hasCauseInstanceOf(PaxosException.QueryFailed.class)
                    .hasMessageContaining(message);
            assertThat(runs).hasValue(1);
        }
    }

    @Test
    void a_query_that_stops_its_member_is_not_repeated() {
        try (Cluster cluster = new Cluster(3).overTcp()) {
            assertRunsOnce(
                    cluster,
                    () -> {
                        throw new StoreFailedException("this key breaks the store", null);
                    },
                    "The request may be the cause");
        }
    }

    /** The member then takes no further turn, in which it could send its queued responses. */
    @Test
    void a_query_that_stops_its_member_during_a_turn_is_not_repeated() {
        CompletableFuture<Thread> applyThread = new CompletableFuture<>();
        CompletableFuture<Void> inTurn = new CompletableFuture<>();
        try (Cluster cluster = new Cluster(3).overTcp()) {
            cluster.customizer = (id, builder) -> builder.transport(new ForwardingTransport(NettyTransport.tcp()) {
                @Override
                public void flush() {
                    super.flush();
                    Thread failing = applyThread.getNow(null);
                    if (failing != null && failing.getName().equals("paxos-" + id + "-apply")) {
                        inTurn.complete(null);
                        Threads.join(failing);
                    }
                }
            });
            assertRunsOnce(
                    cluster,
                    () -> {
                        applyThread.complete(Thread.currentThread());
                        inTurn.join();
                        throw new StoreFailedException("this key breaks the store", null);
                    },
                    "The request may be the cause");
        }
    }

    @Test
    @Tag("slow")
    void a_query_that_never_leaves_the_apply_thread_is_not_repeated() {
        CompletableFuture<Void> released = new CompletableFuture<>();
        try (Cluster cluster = new Cluster(3).overTcp()) {
            cluster.timing = cluster.timing.withCallDeadline(Duration.ofSeconds(3));
            try {
                assertRunsOnce(cluster, released::join, "did not finish");
            } finally {
                released.complete(null);
            }
        }
    }
}
