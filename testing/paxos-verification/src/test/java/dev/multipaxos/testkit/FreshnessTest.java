package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StateReader;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/**
 * Checks that a read on any member meets its freshness requirement or fails with the reason. A bookmark records the
 * last slot that a caller has seen, and a read with a bookmark waits for that slot.
 */
class FreshnessTest {

    private static final Duration SHORT = Duration.ofMillis(300);

    private static StateReader<Counter> reader(Cluster cluster, int node) {
        return cluster.node(node).reader(Counter.class);
    }

    @Test
    void a_read_on_any_member_sees_the_writes_up_to_its_bookmark_and_advances_the_bookmark() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            Bookmark seen = new Bookmark();
            for (long sum = 1; sum <= 30; sum++) {
                int writer = (int) (1 + sum % 3);
                int reader = (int) (1 + (sum + 1) % 3);
                cluster.node(writer).propose(1L, seen).join();
                long written = seen.slot();
                assertThat(reader(cluster, reader)
                                .read(Freshness.after(seen), counter -> counter.sum)
                                .join())
                        .isEqualTo(sum);
                assertThat(seen.slot()).isGreaterThanOrEqualTo(written);
            }
        }
    }

    /** The bookmark requires a slot that the member has not executed, and no leader can tell where the log ends. */
    @Test
    void a_read_with_an_unreached_bookmark_fails_and_reports_the_executed_and_the_required_slot() {
        try (Cluster cluster = new Cluster(2).startAll()) {
            Bookmark seen = new Bookmark();
            cluster.node(1).propose(1L, seen).join();
            cluster.node(2).close();
            Bookmark far = Bookmark.at(seen.slot() + 1_000_000);
            assertThatThrownBy(() -> reader(cluster, 1)
                            .read(Freshness.after(far), counter -> counter.sum, SHORT)
                            .join())
                    .cause()
                    .isInstanceOf(PaxosException.Unavailable.class)
                    .hasMessageContaining("has only executed up to slot ")
                    .hasMessageContaining("the bookmark requires slot " + far.slot());
        }
    }

    /** A bookmark holds {@code Long.MAX_VALUE} if its slot is unknown. */
    @Test
    void a_bookmark_without_a_known_slot_makes_a_read_linearizable() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            int leader = cluster.awaitLeader();
            Bookmark seen = Bookmark.at(Long.MAX_VALUE);
            for (long sum = 1; sum <= 10; sum++) {
                cluster.node(leader).propose(1L).join();
                assertThat(reader(cluster, cluster.follower(leader))
                                .read(Freshness.after(seen), counter -> counter.sum)
                                .join())
                        .isEqualTo(sum);
            }
        }
    }

    @Test
    void a_quorum_read_on_any_member_sees_all_acknowledged_writes() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            for (long sum = 1; sum <= 10; sum++) {
                cluster.node(1).propose(1L).join();
                for (int node = 1; node <= 3; node++) {
                    assertThat(reader(cluster, node)
                                    .read(Consistency.QUORUM, counter -> counter.sum)
                                    .join())
                            .isEqualTo(sum);
                }
            }
        }
    }

    /**
     * With both peers down, the member cannot refresh its state, but it knows that the state is less than a minute old.
     */
    @Test
    void an_isolated_member_serves_reads_while_its_state_is_within_the_staleness_bound() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            int leader = cluster.awaitLeader();
            int follower = cluster.follower(leader);
            cluster.node(follower).propose(5L).join();
            StateReader<Counter> reader = reader(cluster, follower);
            Freshness minute = Freshness.within(Duration.ofMinutes(1));
            assertThat(reader.read(minute, counter -> counter.sum).join()).isEqualTo(5);

            cluster.nodes.keySet().stream()
                    .filter(node -> node != follower)
                    .toList()
                    .forEach(cluster::crash);
            assertThat(reader.read(minute, counter -> counter.sum).join()).isEqualTo(5);
            assertThatThrownBy(() -> reader.read(Freshness.within(Duration.ofNanos(1)), counter -> counter.sum, SHORT)
                            .join())
                    .cause()
                    .isInstanceOf(PaxosException.Unavailable.class)
                    .hasMessageMatching(".*no leader confirmed it; the state of this node may be \\d+ ms old, and the"
                            + " read allows 0 ms");
        }
    }

    @Test
    void a_read_receives_the_slot_and_the_log_time() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            Bookmark seen = new Bookmark();
            cluster.node(1).propose(1L, seen).join();
            StateReader<Counter> reader = reader(cluster, 1);
            assertThat(reader.readAt(Freshness.after(seen), (counter, at) -> at.slot())
                            .join())
                    .isEqualTo(seen.slot());
            assertThat(reader.readAt(Freshness.after(seen), (counter, at) -> at.logTime())
                            .join())
                    .isAfter(Instant.EPOCH);
        }
    }

    @Test
    void a_zero_staleness_bound_and_a_negative_bookmark_are_rejected() {
        assertThatThrownBy(() -> Freshness.within(Duration.ZERO))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("the age PT0S must be positive; use Consistency.LINEARIZABLE to read the latest state");
        assertThatThrownBy(() -> Bookmark.at(-1))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("slot -1 must not be negative; use 0 if no slot has been observed");
    }
}
