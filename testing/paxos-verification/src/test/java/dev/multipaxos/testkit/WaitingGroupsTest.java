package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a group whose {@code apply} waits stops only itself. */
class WaitingGroupsTest {
    private static final int HOST = 77;
    private static final int WAITING = 40;

    private final CompletableFuture<Boolean> released = new CompletableFuture<>();
    private final AtomicInteger waiting = new AtomicInteger();

    private PaxosHost start(GroupType<?, ?, ?> type) {
        return PaxosHost.builder()
                .member(HOST, Membership.of(HOST + "=local:1"))
                .storage(new MemoryStorage())
                .transport(new LocalNetwork(1).transport(HOST))
                .timing(Timing.defaults().withCallDeadline(Cluster.LONG))
                .types(type, Hosts.COUNTER)
                .start();
    }

    private static long threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("paxos-" + HOST + "-apply"))
                .count();
    }

    /** A thread that waits for a monitor, like one that waits for I/O, is not in a waiting state. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void other_groups_serve_while_many_wait_and_the_threads_end_afterwards(boolean waitsForMonitor) {
        Object monitor = new Object();
        GroupType<Counter, Long, Long> type = GroupType.of(
                "waiting",
                name -> new Counter() {
                    @Override
                    public Long apply(Context at, Long added) {
                        waiting.incrementAndGet();
                        synchronized (waitsForMonitor ? monitor : this) {
                            released.join();
                        }
                        return super.apply(at, added);
                    }
                },
                Codec.int64(),
                Codec.int64());
        try (PaxosHost host = start(type)) {
            var other = host.create(Hosts.COUNTER, "other").join();
            long usual = threads();
            List<CompletableFuture<Long>> calls = IntStream.range(0, WAITING)
                    .mapToObj(i -> host.create(type, "g" + i).thenCompose(group -> group.propose(1L)))
                    .toList();
            try {
                Cluster.await(() -> waiting.get() == WAITING);
                assertThat(other.propose(2L).join()).isEqualTo(2);
                assertThat(other.read(Consistency.LOCAL, counter -> counter.sum).join())
                        .isEqualTo(2);
            } finally {
                released.complete(true);
            }
            calls.forEach(call -> assertThat(call.join()).isOne());
            Cluster.await(() -> threads() <= usual);
        }
    }
}
