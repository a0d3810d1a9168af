package dev.multipaxos.testkit;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.WireException;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Keeps a sum in a store that outlives its node. {@link #reopened} returns the store as the next process would find it.
 */
class StoredSum extends Counter implements DurableStateMachine<Long, Long> {

    private final Map<Bytes, Entry> entries = new HashMap<>();
    private volatile long slot;

    StoredSum() {}

    /** Creates a store that already holds a sum. Its {@link #open} method returns {@code slot}. */
    StoredSum(long sum, long slot) {
        this.sum = sum;
        this.slot = slot;
    }

    long sum() {
        return sum;
    }

    long slot() {
        return slot;
    }

    StoredSum reopened() {
        StoredSum next = new StoredSum(sum, slot);
        next.entries.putAll(entries);
        return next;
    }

    /**
     * {@return a copy of the store without its binding (the link to its data directory), as a library version without
     * bindings would have written it}
     */
    StoredSum withoutBinding() throws WireException {
        StoredSum next = reopened();
        Bytes key = Bytes.utf8("v");
        FeatureLevels levels = FeatureLevels.decode(Objects.requireNonNull(
                Objects.requireNonNull(next.entries.remove(key)).value()));
        if (!levels.equals(FeatureLevels.NONE)) {
            next.entries.put(key, new Entry(key, levels.encode()));
        }
        return next;
    }

    @Override
    public long open(Consumer<Entry> found) {
        entries.values().forEach(found);
        return slot;
    }

    @Override
    public void executed(long executed, List<Entry> changed) {
        slot = executed;
        changed.forEach(entry -> entries.compute(entry.key(), (key, old) -> entry.value() == null ? null : entry));
    }

    @Override
    public long durableSlot() {
        return Math.max(0, slot);
    }

    @Override
    public void restore(InputStream in) {
        DurableStateMachine.super.restore(in);
    }

    @Override
    public void install(long installed, List<Entry> all, InputStream in) throws IOException {
        super.restore(in);
        entries.clear();
        executed(installed, all);
    }
}
