package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.bytes.Bytes;
import java.io.InputStream;
import java.util.List;
import java.util.function.Consumer;

/** A state machine with a store whose durable slot the test sets. */
final class LaggingStore implements DurableStateMachine<Bytes, Bytes> {
    long durable;

    @Override
    public long open(Consumer<Entry> found) {
        return 0;
    }

    @Override
    public Bytes apply(Context at, Bytes command) {
        return command;
    }

    @Override
    public void executed(long slot, List<Entry> changed) {}

    @Override
    public long durableSlot() {
        return durable;
    }

    @Override
    public Snapshot snapshot() {
        return out -> {};
    }

    @Override
    public void install(long slot, List<Entry> all, InputStream in) {}
}
