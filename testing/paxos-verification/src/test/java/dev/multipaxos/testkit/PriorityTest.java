package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.spi.DiskSpace;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests leader priorities. Member 2 has the highest priority, followed by member 3. */
@Timeout(120)
class PriorityTest {

    private final Cluster cluster = new Cluster(3);

    @AfterEach
    void end() {
        cluster.close();
    }

    private void start(int id, int priority) {
        cluster.timing =
                cluster.timing.withElectionTimeout(Duration.ofMillis(200)).withHeartbeat(Duration.ofMillis(20));
        cluster.customizer = (node, builder) -> builder.priority(priority);
        cluster.start(id);
    }

    private void awaitLeader(int wanted) {
        Cluster.await(() ->
                cluster.nodes.values().stream().allMatch(node -> node.status().leader() == wanted));
    }

    @Test
    @Tag("slow")
    void the_available_member_with_the_highest_priority_leads_and_no_request_fails() {
        start(1, -5);
        start(2, 7);
        start(3, 1);
        AtomicBoolean over = new AtomicBoolean();
        Thread load = new Thread(() -> {
            while (!over.get()) {
                cluster.node(1).propose(1L).join();
            }
        });
        AtomicBoolean failed = new AtomicBoolean();
        load.setUncaughtExceptionHandler((thread, cause) -> failed.set(true));
        load.start();
        try {
            awaitLeader(2);
            cluster.disk(2).pretend(new DiskSpace(DiskSpace.Level.FULL, 1_000));
            awaitLeader(3);
            cluster.disk(2).pretend(DiskSpace.PLENTY);
            awaitLeader(2);
        } finally {
            over.set(true);
        }
        Cluster.await(() -> !load.isAlive());
        assertThat(failed).isFalse();
        cluster.crash(2);
        awaitLeader(3);
        start(2, 0); // A restart can change the priority.
        assertThat(cluster.node(2).propose(0L).join()).isPositive();
        awaitLeader(3);
    }
}
