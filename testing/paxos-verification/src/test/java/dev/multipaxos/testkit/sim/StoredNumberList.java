package dev.multipaxos.testkit.sim;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** A {@link NumberList} with a store of its own, in which every slot is durable at once. */
final class StoredNumberList extends NumberList implements DurableStateMachine<String, Long> {

    /** What survives the process. */
    static final class Store {
        private final Map<Bytes, Entry> entries = new LinkedHashMap<>();
        private List<Integer> numbers = List.of();
        private long slot;
    }

    private final Store store;

    StoredNumberList(int paddingBytes, Store store) {
        super(paddingBytes);
        this.store = store;
    }

    @Override
    public long open(Consumer<Entry> entries) {
        numbers.addAll(store.numbers);
        store.entries.values().forEach(entries);
        return store.slot;
    }

    @Override
    public void executed(long slot, List<Entry> changed) {
        changed.forEach(
                entry -> store.entries.compute(entry.key(), (key, old) -> entry.value() == null ? null : entry));
        store.numbers = List.copyOf(numbers);
        store.slot = slot;
    }

    @Override
    public long durableSlot() {
        return store.slot;
    }

    @Override
    public void install(long slot, List<Entry> entries, InputStream in) throws IOException {
        super.restore(in);
        store.entries.clear();
        executed(slot, entries);
    }

    @Override
    public void restore(InputStream in) {
        DurableStateMachine.super.restore(in);
    }
}
