package dev.multipaxos.testkit.sim;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.ManagedStateMachine;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks a workload's durable state machine against the contract of {@link DurableStateMachine}. An instance is used
 * for one incarnation of a node.
 */
final class CheckedStore {

    // On average once in this many slots, a copy of the store's state is kept. A simulated power loss can roll the
    // store back to such a copy.
    private static final int REMEMBERED = 16;
    private static final int FLUSH_MINUTES = 1;

    private final GuardedWorkload<?, ?> workload;
    private final DurableStateMachine<?, ?> machine;
    private final Store store;
    private final SplittableRandom random;
    private final Supplier<String> describeOwner;

    CheckedStore(
            GuardedWorkload<?, ?> workload,
            DurableStateMachine<?, ?> machine,
            Store store,
            SplittableRandom random,
            Supplier<String> describeOwner) {
        this.workload = workload;
        this.machine = machine;
        this.store = store;
        this.random = random;
        this.describeOwner = describeOwner;
    }

    private void check(@Nullable String problem) {
        workload.check(problem == null, () -> "store: " + describeOwner.get() + ": " + problem);
    }

    /** {@return the last slot that the store holds, or {@link DurableStateMachine#LOST}} */
    long open(Consumer<Entry> entries) {
        List<Entry> found = new ArrayList<>();
        workload.places().opens(machine);
        long slot = workload.guard(() -> "store: `open` of " + describeOwner.get(), () -> machine.open(found::add));
        check(store.facts().opens(slot, found));
        long durable = durableSlot();
        check(
                durable >= slot
                        ? null
                        : "`open` returned " + slot + ", but `durableSlot` then returned " + durable
                                + ": the state that `open` reports must be durable, because the node may"
                                + " record that it no longer needs the earlier log");
        found.forEach(entries);
        return slot;
    }

    /** Ends a slot. */
    void executed(long slot, List<Entry> changed) {
        store.facts().executes(slot, changed);
        workload.guard(() -> "store: `executed(" + slot + ", …)` of " + describeOwner.get(), () -> {
            machine.executed(slot, changed);
            return true;
        });
        durableSlot();
    }

    /**
     * Called between slots. Occasionally saves the store's state, so that a power loss can roll the store back to that
     * state.
     */
    void remember() {
        if (random.nextInt(REMEMBERED) == 0) {
            store.remember();
        }
    }

    /** {@return the last slot that is guaranteed to survive a crash} */
    long durableSlot() {
        long slot = workload.guard(() -> "store: `durableSlot` of " + describeOwner.get(), machine::durableSlot);
        check(store.facts().recordDurable(slot));
        return slot;
    }

    /**
     * Flushes the store if it belongs to a {@link ManagedStateMachine}. Waits for the flush, so that the simulation
     * does not depend on how long the flush takes.
     */
    void flush() {
        if (machine instanceof ManagedStateMachine<?, ?> managed) {
            workload.guard(() -> "store: `requestFlush` of " + describeOwner.get(), () -> {
                managed.requestFlush().get(FLUSH_MINUTES, TimeUnit.MINUTES);
                return true;
            });
            long executed = store.facts().executed();
            check(
                    durableSlot() >= executed
                            ? null
                            : "`requestFlush` has completed after slot " + executed + ", but `durableSlot` returned "
                                    + machine.durableSlot());
        }
    }

    /** Replaces the whole content of the store with a snapshot. */
    void install(long slot, List<Entry> all, InputStream in) {
        store.facts().installs(slot, all);
        workload.guard(() -> "store: `install(" + slot + ", …)` of " + describeOwner.get(), () -> {
            machine.install(slot, all, in);
            return true;
        });
        check(
                durableSlot() >= slot
                        ? null
                        : "after `install` of a snapshot of slot " + slot + ", `durableSlot` returned "
                                + machine.durableSlot() + ": the snapshot must be durable when `install` returns");
    }

    /** Simulates a power loss while the state machine is running. */
    void losePower() {
        store.end(true, random);
    }

    /** Called when the process has crashed, either during an operation or between two slots. */
    void end(boolean powerLost) {
        store.end(powerLost, random);
        close();
        store.deleteAbandoned();
    }

    /** Called when the process has shut down cleanly. */
    void stop() {
        close();
        store.end(false, random);
        store.deleteAbandoned();
    }

    private void close() {
        workload.guard(() -> "store: `close` of " + describeOwner.get(), () -> {
            workload.places().close(machine);
            return true;
        });
    }

    boolean isUnflushed() {
        return store.facts().durable() < store.facts().executed();
    }

    /** {@return whether the state machine tolerates losing the entire store} */
    boolean mayBeLost() {
        return store.facts().mayBeLost();
    }

    /** Simulates the loss of the entire store after the process has ended. */
    void lose() {
        store.lose();
    }
}
