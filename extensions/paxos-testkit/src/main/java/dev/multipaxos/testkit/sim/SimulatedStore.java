package dev.multipaxos.testkit.sim;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StateMachineWrapper;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.bytes.Bytes;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Connects a simulated node to a state machine that has its own store. The store has its own files, but counts as being
 * on the node's disk. A power loss of that disk may therefore interrupt a write to the store, either in the middle of a
 * slot or during the {@code install} of a snapshot.
 */
class SimulatedStore extends ForwardingMachine implements DurableStateMachine<Bytes, Bytes>, StoreReporter {

    /** The state machine whose state the store holds. */
    interface Owner extends StateMachine<Bytes, Bytes>, StateMachineWrapper {

        @Override
        CheckedMachine<?, ?> wrapped();

        /** Resumes from the contents of the store. */
        long open(CheckedStore store, Consumer<Entry> entries);

        /** Replaces the contents of the store with a snapshot of the given slot. */
        void install(CheckedStore store, long slot, List<Entry> entries, InputStream in) throws IOException;
    }

    private final Owner machine;
    private final CheckedStore store;
    private final LongConsumer onDurable;
    private final SimulatedDisk disk;

    SimulatedStore(Owner machine, CheckedStore store, LongConsumer onDurable, SimulatedDisk disk) {
        super(machine);
        this.machine = machine;
        this.store = store;
        this.onDurable = onDurable;
        this.disk = disk;
    }

    boolean isUnflushed() {
        return store.isUnflushed();
    }

    @Override
    public String checkStoreFiles() {
        return disk.areStoresMissing() ? "the files of a store are gone. Put them back" : "";
    }

    /** Marks a point at which the power may fail. */
    private void pass() {
        try {
            disk.countExternalWrite();
        } catch (SimulatedDisk.PowerLost e) {
            store.losePower();
            throw new SimulatedPowerLoss();
        }
    }

    @Override
    public long open(Consumer<Entry> entries) {
        long slot = machine.open(store, entries);
        onDurable.accept(store.durableSlot());
        return slot;
    }

    @Override
    public void executed(long slot, List<Entry> changed) {
        pass();
        store.executed(slot, changed);
        store.remember();
        pass();
    }

    @Override
    public long durableSlot() {
        // Flush here, because the node calls this method at the points where it would flush a ManagedStateMachine.
        store.flush();
        long slot = store.durableSlot();
        onDurable.accept(slot);
        return slot;
    }

    @Override
    public void install(long slot, List<Entry> entries, InputStream in) throws IOException {
        machine.install(store, slot, entries, new FilterInputStream(in) {
            @Override
            public int read() throws IOException {
                pass();
                return super.read();
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                pass();
                return super.read(target, offset, length);
            }
        });
        onDurable.accept(slot);
        pass();
    }
}
