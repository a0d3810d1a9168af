package dev.multipaxos.testkit.sim;

import dev.multipaxos.Codec;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.ResultSink;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import java.io.InputStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The store of a durable state machine that has applied another cluster's log. After that log has been applied, the
 * store must not change.
 */
final class ForeignStore extends IsolatedNode.AnyState implements DurableStateMachine<Bytes, Bytes> {

    private final Map<Bytes, Entry> entries = new LinkedHashMap<>();
    private long slot;
    private boolean frozen;

    /**
     * Applies the log.
     *
     * @param storageId the storage id of the data directory that the store is bound to. Use 0 for a store that was
     *     written by an earlier version, because such a store is not bound to any directory.
     */
    ForeignStore(List<Value> log, SessionRules rules, long storageId, long cluster) {
        Execution<Bytes, Bytes> execution = new Execution<>(this, Codec.bytes(), Codec.bytes(), new Sessions(rules));
        execution.identity().bindTo(storageId, cluster);
        for (Value value : log) {
            execution.execute(slot + 1, value, ResultSink.NONE);
        }
        frozen = true;
    }

    @Override
    public long open(Consumer<Entry> found) {
        entries.values().forEach(found);
        return slot;
    }

    @Override
    public void executed(long executed, List<Entry> changed) {
        Checks.check(!frozen, () -> "foreign state: slot " + executed + " is applied to the store of another cluster");
        slot = executed;
        changed.forEach(entry -> entries.compute(entry.key(), (key, old) -> entry.value() == null ? null : entry));
    }

    @Override
    public long durableSlot() {
        return slot;
    }

    @Override
    public void install(long installed, List<Entry> all, InputStream in) {
        throw new AssertionError("foreign state: a snapshot replaces the store of another cluster");
    }

    @Override
    public void restore(InputStream in) {
        DurableStateMachine.super.restore(in);
    }
}
