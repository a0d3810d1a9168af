package dev.multipaxos.testkit.sim;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Freshness;
import dev.multipaxos.StateMachine;
import java.time.Duration;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Issues reads that may be stale, and checks that each is fresh enough. A read either allows a maximum age, or has a
 * bookmark. To check a read, this class keeps a timeline of the highest slot that any node has executed. These reads
 * return only the number of the slot after which they ran, so query results are not checked here.
 */
final class AgedReads {

    private static final int AGE_TICKS_MAX = 100;

    private final NodeSimulation simulation;
    private final InvariantChecker invariantChecker;
    private final SplittableRandom random;
    private final TreeMap<Long, Long> executed = new TreeMap<>(); // the highest slot executed on any node, by time

    AgedReads(NodeSimulation simulation, InvariantChecker invariantChecker, SplittableRandom random) {
        this.simulation = simulation;
        this.invariantChecker = invariantChecker;
        this.random = random;
    }

    /** Issues a read at a node. */
    void read(SimulatedNode node, Duration deadline) {
        executed.put(simulation.now(), invariantChecker.executed());
        if (random.nextBoolean()) {
            Duration age = Duration.ofMillis(1 + random.nextInt(AGE_TICKS_MAX));
            Map.Entry<Long, Long> then =
                    executed.floorEntry(simulation.now() - node.clock().micros(age.toNanos()));
            read(node, Freshness.within(age), then == null ? 0 : then.getValue(), deadline);
        } else {
            read(
                    node,
                    Freshness.after(Bookmark.at(invariantChecker.executed())),
                    invariantChecker.executed(),
                    deadline);
        }
    }

    private void read(SimulatedNode node, Freshness freshness, long needed, Duration deadline) {
        CompletableFuture<@Nullable Void> unused = node.readAt(freshness, StateMachine.Context::slot, deadline)
                .handle((found, failure) -> {
                    if (failure == null && found < needed) {
                        simulation.found(
                                new AssertionError("reads: a read with freshness " + freshness + " ran at node "
                                        + node.id() + " after slot " + found + ", but must see slot " + needed));
                    }
                    return null;
                });
    }
}
