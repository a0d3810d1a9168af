package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static dev.multipaxos.fixtures.Cluster.await;
import static dev.multipaxos.testkit.Hosts.COUNTER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.PaxosException;
import dev.multipaxos.RemoteGroup;
import dev.multipaxos.Watch;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.transport.netty.HostClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests watches, bookmarks and reads with bounded staleness on the groups of hosts. The groups become quiescent (idle
 * and silent), move, restart or are removed. A watch reports changes of a query's result. A bookmark records the last
 * slot that a caller has seen.
 */
@Timeout(120)
class HostedWatchesAndBookmarksTest {
    private final Hosts hosts = new Hosts(Path.of("unused")); // The hosts store their data in memory.
    private final Map<Integer, MemoryStorage> disks = new HashMap<>();
    private final HostClient client;
    private final RemoteGroup<Long, Long> alice;
    private final List<Long> watched = new CopyOnWriteArrayList<>();

    HostedWatchesAndBookmarksTest() {
        IntStream.of(1, 2, 3).forEach(this::start);
        await(() -> IntStream.of(1, 2, 3).allMatch(id -> hosts.get(id).status().catalogLeader() != 0));
        client = HostClient.builder().servers(hosts.address(1)).deadline(LONG).start();
        alice = counter("alice");
    }

    @AfterEach
    void close() {
        client.close();
        hosts.close();
    }

    private void start(int id) {
        hosts.settings = host -> host.storage(disks.computeIfAbsent(id, first -> new MemoryStorage()));
        hosts.start(id);
    }

    private RemoteGroup<Long, Long> counter(String name) {
        return client.group(name, Codec.int64(), Codec.int64());
    }

    private void awaitQuiescence() {
        await(() -> IntStream.of(1, 2, 3).allMatch(id -> hosts.get(id).status().resting() == 1));
    }

    private void addAndAwaitWatch() {
        long sum = alice.propose(1L).join();
        await(() -> watched.contains(sum));
    }

    private static void assertFails(CompletableFuture<?> call, Class<? extends Throwable> kind, String text) {
        assertThatThrownBy(call::join).cause().isInstanceOf(kind).hasMessageContaining(text);
    }

    @Test
    @Tag("slow")
    void a_quiescent_group_serves_reads_transfers_and_watches_and_becomes_quiescent_again() {
        var group = hosts.get(1).create(COUNTER, "alice").join();
        group.propose(1L).join();
        awaitQuiescence();
        assertThat(alice.read(Freshness.within(Duration.ofNanos(1)), 0L).join()).isOne();

        LeadershipTransfer.complete(() -> {
            awaitQuiescence();
            int follower = group.status().orElseThrow().leader() % 3 + 1;
            return hosts.counter(follower, "alice").transferLeadership(follower).join() == follower;
        });

        awaitQuiescence();
        try (Watch watch = alice.watch(0L, watched::add)) {
            await(() -> watched.contains(1L));
            addAndAwaitWatch();
            assertThat(watch.ended()).isNotDone();
        }
        client.close();
        awaitQuiescence();
    }

    @Test
    @Tag("slow")
    void a_watch_and_a_bookmark_follow_a_group_through_moves_and_a_restart_of_its_host() {
        hosts.get(1).create(COUNTER, "alice", 1).join();
        Watch watch = alice.watch(0L, watched::add);
        Bookmark seen = new Bookmark();
        addAndAwaitWatch();
        int home = IntStream.of(1, 2, 3)
                .filter(id -> hosts.get(id).status().groups() == 1)
                .sum();
        int other = home % 3 + 1;
        Watch local = hosts.counter(home, "alice").reader(Counter.class).watch(counter -> counter.sum, sum -> {});

        for (int to : List.of(other, home)) {
            long sum = alice.propose(1L, seen).join();
            CompletableFuture<Void> moved = hosts.counter(to, "alice").move(home + other - to, to);
            // For part of the move, the destination host runs a replica that is still empty.
            do {
                assertThat(alice.read(Freshness.after(seen), 0L).join()).isEqualTo(sum);
                CompletableFuture<Long> read =
                        hosts.counter(to, "alice").read(Freshness.after(seen), counter -> counter.sum);
                read.handle((result, failure) -> failure == null
                                ? assertThat(result).isEqualTo(sum)
                                : assertThat(failure).isInstanceOf(PaxosException.NotHere.class))
                        .join();
            } while (!moved.isDone());
            moved.join();
            addAndAwaitWatch();
        }
        assertFails(local.ended(), PaxosException.NodeStopped.class, "");
        assertThat(hosts.counter(home, "alice").transferLeadership(home).join()).isEqualTo(home);

        hosts.stop(home);
        start(home);
        addAndAwaitWatch();
        assertThat(watched).isSorted().doesNotHaveDuplicates();
        assertThat(watch.ended()).isNotDone();
    }

    @Test
    void a_watch_ends_if_its_group_is_missing_or_removed() {
        assertFails(alice.watch(0L, watched::add).ended(), PaxosException.NotHere.class, "no group \"alice\"");
        assertFails(
                hosts.counter(1, "alice")
                        .reader(Counter.class)
                        .watch(counter -> counter.sum, watched::add)
                        .ended(),
                PaxosException.NotHere.class,
                "no group \"alice\"");

        var group = hosts.get(1).create(COUNTER, "alice").join();
        Watch remote = alice.watch(0L, watched::add);
        Watch local = group.watch(counter -> counter.sum, sum -> {}).join();
        Watch broken = group.watch(counter -> counter.sum, sum -> {
                    throw new IllegalStateException("the listener is broken");
                })
                .join();
        assertFails(broken.ended(), IllegalStateException.class, "the listener is broken");
        addAndAwaitWatch();
        hosts.get(1).remove("alice").join();

        assertFails(remote.ended(), PaxosException.NotHere.class, "\"alice\" was removed");
        assertFails(local.ended(), PaxosException.NodeStopped.class, "");
    }

    @Test
    void a_bookmark_of_another_group_gives_the_latest_state() {
        hosts.createCounters(2);
        Bookmark seen = new Bookmark();
        for (int i = 0; i < 20; i++) {
            counter("g0").propose(1L, seen).join();
        }
        String token = seen.token();

        assertThat(counter("g1")
                        .read(Freshness.after(Bookmark.parse(token)), 0L)
                        .join())
                .isOne();
        assertThat(hosts.counter(2, "g1")
                        .read(Freshness.after(Bookmark.parse(token)), counter -> counter.sum)
                        .join())
                .isOne();
        for (String name : List.of("g1", "g0", "g1")) {
            long sum = counter(name).propose(1L, seen).join();
            assertThat(counter(name).read(Freshness.after(seen), 0L).join()).isEqualTo(sum);
            assertThat(hosts.counter(3, name)
                            .read(Freshness.after(seen), counter -> counter.sum)
                            .join())
                    .isEqualTo(sum);
        }
    }

    @Test
    @Tag("slow")
    void a_bookmark_of_a_recreated_group_never_reads_a_replica_of_the_removed_group() {
        hosts.get(1).create(COUNTER, "alice").join();
        Bookmark old = new Bookmark();
        for (int i = 0; i < 20; i++) {
            alice.propose(1L, old).join();
        }
        assertThat(hosts.sum(3, "alice")).isEqualTo(20);
        // A chosen slot is not marked as chosen in the journal until the next vote is written. So submit one more
        // command to the catalog (the metadata group). Host 3 then records that the group's creation is chosen, and
        // still knows the group after a restart.
        hosts.counter(3, "alice").prefer(0).join();
        hosts.counter(3, "alice").snapshot().join();
        hosts.stop(3);
        hosts.get(1).remove("alice").join();
        Bookmark seen = new Bookmark();
        hosts.get(1).create(COUNTER, "alice", 2).join().propose(100L, seen).join();
        assertThat(alice.read(Freshness.after(old), 0L).join()).isEqualTo(100);

        // Host 3 has not learned of the removal. Its replica of the removed group has already executed a higher slot
        // than the slot in the new bookmark.
        hosts.stop(1, 2);
        start(3);
        try (HostClient late =
                HostClient.builder().servers(hosts.address(3)).deadline(LONG).start()) {
            var removed = late.group("alice", Codec.int64(), Codec.int64());
            assertThat(removed.read(Consistency.LOCAL, 0L).join()).isEqualTo(20);
            Duration brief = Duration.ofMillis(200);
            for (Bookmark each : List.of(seen, Bookmark.at(seen.slot()))) {
                assertFails(removed.read(Freshness.after(each), 0L, brief), PaxosException.Unavailable.class, "");
                assertFails(
                        hosts.counter(3, "alice").read(Freshness.after(each), counter -> counter.sum, brief),
                        PaxosException.Unavailable.class,
                        "");
            }
        }
    }
}
