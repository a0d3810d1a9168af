package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.Watch;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.util.Threads;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a client's query which disables a member reaches no other member. */
class FatalQueryTest {
    private final AtomicInteger runs = new AtomicInteger();

    private static PaxosClient<Long, Long> client(Cluster cluster, int member) {
        return PaxosClient.builder(Codec.int64(), Codec.int64())
                .servers(cluster.address(member))
                .deadline(Cluster.LONG)
                .retryInterval(Cluster.LONG.dividedBy(2))
                .start();
    }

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
        try (PaxosClient<Long, Long> client = client(cluster, cluster.awaitLeader())) {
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
                    "stopped the member");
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
                    "stopped the member");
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

    @Test
    void a_watch_survives_a_stop_that_another_query_has_caused() {
        CompletableFuture<Integer> watchedOn = new CompletableFuture<>();
        try (Cluster cluster = new Cluster(3).overTcp()) {
            for (int id : List.of(1, 2, 3)) {
                cluster.start(id, new Counter() {
                    @Override
                    public Long query(Long key) {
                        if (key < 0) {
                            throw new StoreFailedException("this key breaks the store", null);
                        } else if (runs.incrementAndGet() == 2) { // The second query waits for a change.
                            watchedOn.complete(id);
                        }
                        return sum;
                    }
                });
            }
            try (PaxosClient<Long, Long> watcher = client(cluster, cluster.awaitLeader())) {
                watcher.propose(1L).join();
                AtomicLong seen = new AtomicLong();
                Watch watch = watcher.watch(0L, seen::set);
                try (PaxosClient<Long, Long> reader = client(cluster, watchedOn.join())) {
                    assertThatThrownBy(() -> reader.read(Consistency.LOCAL, -1L).join())
                            .hasMessageContaining("stopped the member");
                }

                watcher.propose(1L).join();
                Cluster.await(() -> seen.get() == 2 || watch.ended().isDone());
                assertThat(watch.ended()).isNotDone();
            }
        }
    }

    @Test
    @Tag("slow")
    void a_watch_that_never_leaves_the_apply_thread_is_not_repeated() {
        CompletableFuture<Void> released = new CompletableFuture<>();
        CompletableFuture<Integer> blocked = new CompletableFuture<>();
        try (Cluster cluster = new Cluster(3).overTcp()) {
            cluster.timing = cluster.timing.withCallDeadline(Duration.ofSeconds(2));
            for (int id : List.of(1, 2, 3)) {
                cluster.start(id, new Counter() {
                    @Override
                    public Long query(Long ignored) {
                        runs.incrementAndGet();
                        blocked.complete(id);
                        released.join();
                        return sum;
                    }
                });
            }
            try (PaxosClient<Long, Long> client = client(cluster, cluster.awaitLeader())) {
                client.propose(1L).join();
                Watch watch = client.watch(0L, result -> {});

                // This call's deadline is later than that of the watch's query.
                assertThatThrownBy(() -> cluster.node(blocked.join())
                                .propose(1L, Duration.ofSeconds(4))
                                .join())
                        .hasCauseInstanceOf(PaxosException.class);

                assertThat(runs).hasValue(1);
                assertThat(watch.ended()).isNotDone();
            } finally {
                released.complete(null);
            }
        }
    }
}
