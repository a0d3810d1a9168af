package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.ChangeFeedException;
import dev.multipaxos.CursorStatus;
import dev.multipaxos.LeaderTerm;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Watch;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.runtime.base.monitoring.StatusText;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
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
    @Tag("slow")
    void a_loop_runs_again_in_each_term_and_never_twice_on_one_member() {
        AtomicBoolean hasOverlapped = new AtomicBoolean();
        try (Cluster cluster = new Cluster(3).startAll()) {
            cluster.nodes.forEach((id, node) -> {
                AtomicInteger running = new AtomicInteger();
                node.whileLeading(term -> {
                    hasOverlapped.compareAndSet(false, running.incrementAndGet() > 1);
                    started.add(new Started(id, term, 0));
                    try {
                        while (true) {
                            term.propose(1L).get();
                        }
                    } catch (InterruptedException | ExecutionException e) {
                        throw new IllegalStateException(e);
                    } finally {
                        running.decrementAndGet();
                    }
                });
            });
            for (int id : List.of(1, 2, 1, 2)) {
                await(() -> transfersTo(cluster, id)
                        && started.stream()
                                .anyMatch(one -> one.node() == id && one.term().isActive()));
            }
            assertThat(hasOverlapped).isFalse();
        }
    }

    @Test
    void a_failed_call_restarts_the_work_and_a_bug_shows_in_the_health() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(1);
            Watch registration = node.whileLeading(term -> {
                started.add(new Started(1, term, 0));
                throw started.size() == 1
                        ? new CompletionException(new PaxosException.Overloaded("full"))
                        : new IllegalStateException("a bug in the work");
            });
            assertThatThrownBy(registration.ended()::join).hasMessageContaining("a bug in the work");
            assertThat(started).hasSize(2);
            assertThat(started.get(0).term().ended()).isDone();
            assertThat(StatusText.read(StatusText.write(node.status())).health().problems())
                    .filteredOn(problem -> problem.reason() == NodeHealth.Reason.WORK_FAILED)
                    .singleElement()
                    .asString()
                    .contains("LeaderWorkTest", "IllegalStateException")
                    .doesNotContain("a bug in the work");
            registration.close();
            assertThat(node.status().health().has(NodeHealth.Reason.WORK_FAILED))
                    .isFalse();
        }
    }

    @Test
    void the_end_of_a_term_interrupts_the_work_and_ends_its_feed() {
        List<Long> seen = new CopyOnWriteArrayList<>();
        CompletableFuture<Watch> subscription = new CompletableFuture<>();
        CompletableFuture<Boolean> interrupted = new CompletableFuture<>();
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(1);
            node.changeFeed().openCursor("mail").join();
            ChangeFeed.Handler<Long> mailer = changes -> changes.forEach(change -> seen.add(change.command()));
            Watch registration = node.whileLeading(term -> {
                started.add(new Started(1, term, 0));
                subscription.complete(term.changeFeed().subscribe("mail", mailer));
                try {
                    new CountDownLatch(1).await();
                } catch (InterruptedException e) {
                    interrupted.complete(true);
                }
            });
            node.propose(1L).join();
            await(() -> seen.contains(1L));
            registration.close();
            interrupted.join();
            subscription.join().ended().join();
            ChangeFeed<Long> stale = started.get(0).term().changeFeed();
            assertThatThrownBy(stale.cursors()::join).hasCauseInstanceOf(PaxosException.NotExecuted.class);
            stale.subscribe("mail", mailer).ended().join();

            node.propose(2L).join();
            node.whileLeading(term -> term.changeFeed().subscribe("mail", mailer));
            await(() -> seen.contains(2L));
            assertThat(seen).containsExactly(1L, 2L);
            assertThat(StatusText.read(StatusText.write(node.status())).log().cursors())
                    .extracting(CursorStatus::name, CursorStatus::retainedBytesMax)
                    .containsExactly(tuple("mail", ChangeFeed.RETAINED_BYTES));
        }
    }

    @Test
    void a_subscription_that_fails_permanently_stops_its_registration() {
        List<Long> seen = new CopyOnWriteArrayList<>();
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(1);
            node.changeFeed().openCursor("mail").join();
            Watch registration = node.whileLeading(term ->
                    term.changeFeed().subscribe("mail", changes -> changes.forEach(one -> seen.add(one.command()))));
            node.propose(1L).join();
            await(() -> seen.contains(1L));

            node.changeFeed().deleteCursor("mail").join();

            assertStoppedByDeletion(node, registration);
        }
    }

    @Test
    void a_later_term_does_not_create_a_deleted_cursor_again() {
        AtomicBoolean isDeleted = new AtomicBoolean();
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(1);
            Watch registration = node.whileLeading(term -> {
                if (isDeleted.get()) {
                    term.changeFeed().subscribe("mail", changes -> {});
                    return;
                }
                useCursor(term);
                node.changeFeed().deleteCursor("mail").join();
                isDeleted.set(true);
                throw new PaxosException.Unavailable("ends the term");
            });

            assertStoppedByDeletion(node, registration);
        }
    }

    @Test
    void work_that_has_not_used_a_cursor_does_not_create_it_after_seeing_its_deletion() {
        CompletableFuture<LeaderTerm<Long, Long>> term = new CompletableFuture<>();
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(1);
            node.changeFeed().openCursor("mail").join();
            Watch registration = node.whileLeading(term::complete);
            ChangeFeed<Long> feed = term.join().changeFeed();
            node.changeFeed().deleteCursor("mail").join();

            feed.subscribe("mail", changes -> {});

            assertStoppedByDeletion(node, registration);
            node.whileLeading(next -> next.changeFeed().subscribe("mail", changes -> {}));
            await(() -> !node.changeFeed().cursors().join().isEmpty());
        }
    }

    @Test
    void work_that_deletes_its_own_cursor_may_create_it_again() {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        try (Cluster cluster = new Cluster(1).startAll()) {
            cluster.node(1).whileLeading(term -> {
                useCursor(term);
                term.changeFeed().deleteCursor("mail").join();
                useCursor(term);
                done.complete(true);
            });
            await(done::isDone);
        }
    }

    /** Subscribes until a change has arrived. */
    private static void useCursor(LeaderTerm<Long, Long> term) {
        AtomicBoolean hasChange = new AtomicBoolean();
        Watch subscription = term.changeFeed().subscribe("mail", changes -> hasChange.set(true));
        await(() -> term.propose(1L).join() > 0 && hasChange.get());
        subscription.close();
        subscription.ended().join();
    }

    private static void assertStoppedByDeletion(PaxosNode<Long, Long> node, Watch registration) {
        assertThatThrownBy(registration.ended()::join).hasCauseInstanceOf(ChangeFeedException.class);
        assertThat(node.changeFeed().cursors().join()).isEmpty();
        await(() -> node.status().load().workProblems().size() == 1);
        assertThat(node.status().health().toString()).contains("the leader work", "cursor \"mail\" was deleted");
    }

    @Test
    void the_example_of_the_guide_proposes_while_leading() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            LocalGroup<Long, Long> group = cluster.node(1);
            Watch registration = group.whileLeading(term -> {
                while (term.isActive()) {
                    term.propose(1L).join();
                }
            });
            await(() -> cluster.counter(1).sum > 0);
            registration.close();
        }
    }
}
