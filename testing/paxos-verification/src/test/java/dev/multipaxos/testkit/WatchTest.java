package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Watch;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.transport.netty.PaxosClient;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks that a watcher always receives the latest result, also across failures. */
@Timeout(120)
class WatchTest {

    /** A counter with the topics "even" and "odd". It counts its queries. */
    private static final class ParityCounter extends Counter {
        private final AtomicInteger queries;

        ParityCounter(AtomicInteger queries) {
            this.queries = queries;
        }

        @Override
        public String topic(Long commandOrQuery) {
            return commandOrQuery % 2 == 0 ? "even" : "odd";
        }

        @Override
        public Long query(Long query) {
            queries.incrementAndGet();
            return super.query(query);
        }
    }

    private final List<Long> results = Collections.synchronizedList(new ArrayList<>());

    private void awaitLast(long answer) {
        Cluster.await(() -> !results.isEmpty() && results.get(results.size() - 1) == answer);
        assertThat(results).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void a_watch_on_a_member_reports_state_changes_until_it_is_closed() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(2);
            Watch watch = node.reader(Counter.class).watch(counter -> counter.sum, results::add);
            for (int i = 0; i < 100; i++) {
                cluster.node(1).propose(1L).join();
            }
            awaitLast(100);
            watch.close();
            cluster.node(1).propose(1L).join();
            Cluster.await(() -> cluster.node(2).status().log().executedSlot()
                    == cluster.node(1).status().log().executedSlot());
            assertThat(results).endsWith(100L);
        }
    }

    @Test
    void a_listener_that_throws_ends_its_watch_without_stopping_the_node() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            AtomicInteger notifications = new AtomicInteger();
            Watch unused = cluster.node(1).reader(Counter.class).watch(counter -> counter.sum, sum -> {
                notifications.incrementAndGet();
                throw new IllegalStateException("as applications do");
            });
            for (long sum = 1; sum <= 3; sum++) {
                assertThat(cluster.node(1).propose(1L).join()).isEqualTo(sum);
            }
            assertThat(notifications).hasValue(1);
        }
    }

    @Test
    void a_client_watch_reports_changes_while_members_restart() throws Exception {
        try (Service<Long, Long> service = new Service<>(Counter::new, id -> Codec.int64(), Codec.int64());
                PaxosClient<Long, Long> client = service.newClient()) {
            service.client.propose(1L).join();
            long query = 0;
            Watch watch = client.watch(query, answer -> results.add(answer));
            awaitLast(1);
            long sum = 1;
            for (int stopped = 1; stopped <= 3; stopped++) {
                long next = ++sum;
                service.without(stopped, () -> {
                    assertThat(service.client.propose(1L).join()).isEqualTo(next);
                    awaitLast(next);
                });
                service.awaitLeader();
            }
            watch.close();
        }
    }

    @Test
    @Tag("slow")
    void a_watch_query_runs_again_only_after_commands_on_its_topic() throws Exception {
        AtomicInteger queries = new AtomicInteger();
        try (Service<Long, Long> service =
                new Service<>(() -> new ParityCounter(queries), id -> Codec.int64(), Codec.int64())) {
            Watch watch = service.client.watch(1L, results::add);
            awaitLast(0);
            int before = queries.get();
            for (int i = 0; i < 200; i++) {
                service.client.propose(2L).join();
            }
            assertThat(queries.get() - before)
                    .as("only the refresh every five seconds runs the query")
                    .isLessThan(100);
            service.client.propose(1L).join();
            awaitLast(401);
            watch.close();
        }
    }
}
