package dev.multipaxos.testkit;

import dev.multipaxos.Consistency;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.testkit.history.LinearizabilityChecker;
import dev.multipaxos.testkit.history.Recorder;
import dev.multipaxos.testkit.history.Specification;
import dev.multipaxos.testkit.history.Specification.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The example of {@code docs/guide/linearizability.md}. */
class CounterHistoryTest {

    /** Adds a number and returns the sum. Adding 0 is a read. */
    private static final Specification<Long, Long, Long> COUNTER =
            Specification.of(0L, (sum, delta) -> new Step<>(sum + delta, sum + delta));

    @Test
    void a_replicated_counter_is_linearizable_across_a_leader_crash() {
        Recorder<Long, Long> recorder = new Recorder<>();
        try (Cluster cluster = new Cluster(3).startAll()) {
            int leader = cluster.awaitLeader();
            for (int round = 0; round < 20; round++) {
                List<CompletableFuture<Long>> calls = new ArrayList<>();
                cluster.nodes.forEach((id, node) -> {
                    calls.add(recorder.record(id, 1L, () -> node.propose(1L)));
                    calls.add(recorder.record(
                            id,
                            0L,
                            () -> node.reader(Counter.class).read(Consistency.LINEARIZABLE, counter -> counter.sum)));
                });
                if (round == 10) {
                    cluster.crash(leader); // Its pending requests have an unknown outcome.
                }
                calls.forEach(call -> call.exceptionally(failure -> -1L).join());
            }
        }
        new LinearizabilityChecker<>(COUNTER).check(recorder.history()).orThrow();
    }
}
