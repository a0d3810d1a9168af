package dev.multipaxos.ranges.upkeep;

import dev.multipaxos.StoreReporter;
import dev.multipaxos.ranges.machine.RangeMachine;
import java.util.function.Function;

/** Creates the replicas that a host keeps in its heap, and tells the host while they are full. Thread-safe. */
public record HeapRanges(HeapGuard guard, Function<String, RangeMachine> machines)
        implements Function<String, RangeMachine>, StoreReporter {

    @Override
    public RangeMachine apply(String group) {
        return machines.apply(group);
    }

    @Override
    public String storeFullReason() {
        return guard.refusal();
    }
}
