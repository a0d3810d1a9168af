package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.LeaderTerm;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests {@code whileLeading}, which registers a callback (the <i>work</i>). A node calls the work once for each term in
 * which that node leads.
 */
@Timeout(120)
class LeaderWorkTest {
    private record Started(int node, LeaderTerm<Long, Long> term, long sum) {}

    private final List<Started> started = new CopyOnWriteArrayList<>();

    private Watch register(Cluster cluster, int id) {
        Counter counter = cluster.counter(id);
        return cluster.node(id).whileLeading(term -> started.add(new Started(id, term, counter.sum)));
    }

    private Started awaitStart(Predicate<Started> condition) {
        await(() -> started.stream().anyMatch(condition));
        return started.stream().filter(condition).findFirst().orElseThrow();
    }

    /** The command was proposed through a {@code LeaderTerm}, so it must not be forwarded to the next leader. */
    @Test
    void a_command_of_an_isolated_leader_fails_when_its_term_ends() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            cluster.nodes.values().forEach(node -> node.propose(1L).join());
            cluster.nodes.keySet().forEach(id -> register(cluster, id));
            Started first = awaitStart(any -> true);
            cluster.nodes.keySet().forEach(id -> cluster.network.cut(first.node(), id));
            CompletableFuture<Long> pending = first.term().propose(100L, Duration.ofHours(1));

            first.term().ended().join();
            assertThatThrownBy(pending::join).hasMessageContaining("term");
            assertThatThrownBy(first.term().propose(100L)::join).hasCauseInstanceOf(PaxosException.NotExecuted.class);
            Started next = awaitStart(later -> later.node() != first.node()
                    && later.term().token() > first.term().token());
            assertThat(next.sum()).isEqualTo(3);
            for (int i = 0; i < 20; i++) { // fills the slots that the isolated leader has used
                cluster.node(next.node()).propose(0L).join();
            }
            cluster.network.mendAll();
            assertThat(cluster.node(first.node()).propose(1L).join()).isEqualTo(4);
        }
    }

    @Test
    void work_starts_only_after_a_lagging_leader_has_applied_all_earlier_commands() {
        CompletableFuture<Boolean> resume = new CompletableFuture<>();
        try (Cluster cluster = new Cluster(3)) {
            cluster.start(1);
            cluster.start(2);
            cluster.start(3, new Counter() {
                @Override
                public Long apply(Context at, Long delta) {
                    resume.join();
                    return super.apply(at, delta);
                }
            });
            try {
                for (int i = 0; i < 5; i++) {
                    cluster.node(1).propose(1L).join();
                }
                register(cluster, 3);
                await(() -> transfersTo(cluster, 3));
                assertThat(started).isEmpty();
            } finally {
                resume.complete(true);
            }
            await(() -> transfersTo(cluster, 3) && !started.isEmpty());
            assertThat(started.get(0).sum()).isEqualTo(5);
        }
    }

    private static boolean transfersTo(Cluster cluster, int id) {
        return cluster.node(1)
                        .transferLeadership(id)
                        .exceptionally(failure -> 0)
                        .join()
                == id;
    }

    /** The registration is the object that {@code whileLeading} returns. */
    @Test
    void a_term_ends_when_the_work_throws_or_when_the_registration_or_the_node_is_closed() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            Watch failing = cluster.node(1).whileLeading(term -> {
                throw new IllegalStateException("a bug in the work");
            });
            assertThatThrownBy(failing.ended()::join).hasMessageContaining("a bug in the work");

            Watch registration = register(cluster, 1);
            Started first = awaitStart(any -> true);
            registration.close();
            assertThat(first.term().isActive()).isFalse();
            first.term().ended().join();

            register(cluster, 1);
            Started second = awaitStart(later -> !later.equals(first));
            cluster.node(1).close();
            second.term().ended().join();
        }
    }

    @Test
    void the_example_of_the_guide_proposes_while_leading() {
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        try (Cluster cluster = new Cluster(1).startAll()) {
            LocalGroup<Long, Long> group = cluster.node(1);
            Watch registration = group.whileLeading(term -> {
                var task = timer.scheduleAtFixedRate(() -> tick(term), 0, 1, TimeUnit.SECONDS);
                var unused = term.ended().thenRun(() -> task.cancel(false));
            });
            await(() -> cluster.counter(1).sum > 0);
            registration.close();
        } finally {
            timer.shutdownNow();
        }
    }

    private static void tick(LeaderTerm<Long, Long> term) {
        var unused = term.propose(1L);
    }
}
