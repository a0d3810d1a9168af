package dev.multipaxos.testkit.sim;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.service.SimulatorWrapper;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a durable state machine that belongs to no node and is used only to test snapshots. Callers use the wrapper as
 * they would use a non-durable state machine. Before the wrapper installs a snapshot, it simulates a restart of the
 * process. Often it simulates another restart during the install.
 */
final class StandaloneStore<C, R extends @Nullable Object> implements StateMachine<C, R>, SimulatorWrapper {

    private static final String WHO = "a standalone copy of the state machine";
    private static final int READS_MAX = 8; // the maximum number of reads from a snapshot before the injected crash

    private final GuardedWorkload<C, R> workload;
    private final Store files;
    private DurableStateMachine<C, R> machine;
    private CheckedStore store;
    private int incarnation = 1;
    private long slot; // the last slot that was started
    private boolean inProgress; // whether that slot is still in progress

    StandaloneStore(GuardedWorkload<C, R> workload, Store files, DurableStateMachine<C, R> machine) {
        this.workload = workload;
        this.files = files;
        this.machine = machine;
        this.store = store();
        store.open(entry -> {});
    }

    private CheckedStore store() {
        return new CheckedStore(workload, machine, files, new SplittableRandom(incarnation), () -> WHO);
    }

    private static List<Entry> entry(String key, long value) {
        return List.of(new Entry(Bytes.utf8(key), Bytes.utf8(String.valueOf(value))));
    }

    @Override
    public StateMachine<?, ?> wrapped() {
        return machine;
    }

    // ---- slots: the store is notified at the end of every slot, even if the slot is empty

    private void begin(long next) {
        while (slot < next) {
            end();
            slot++;
            inProgress = true;
        }
    }

    private void end() {
        if (inProgress) {
            inProgress = false;
            store.executed(slot, entry("slot", slot));
        }
    }

    @Override
    public R apply(Context at, C command) {
        begin(at.slot());
        return machine.apply(at, command);
    }

    @Override
    public void onTimer(Context at) {
        begin(at.slot());
        machine.onTimer(at);
    }

    @Override
    public void sessionEnded(Context at, long session) {
        begin(at.slot());
        machine.sessionEnded(at, session);
    }

    @Override
    public @Nullable Instant nextTimer() {
        return machine.nextTimer();
    }

    @Override
    public R query(Context at, C query) {
        end();
        return machine.query(at, query);
    }

    @Override
    public R comparable(R response) {
        return machine.comparable(response);
    }

    @Override
    public OptionalLong digest(Context at) {
        end();
        return machine.digest(at);
    }

    @Override
    public Snapshot snapshot() {
        end();
        return machine.snapshot();
    }

    // ---- snapshots

    /** Installs a snapshot of a later slot. */
    void install(long snapshotSlot, Bytes snapshot) {
        end();
        restart();
        SplittableRandom random = new SplittableRandom(snapshotSlot);
        if (random.nextBoolean()) {
            try {
                install(snapshotSlot, crashingAfter(random.nextInt(READS_MAX), snapshot));
            } catch (SimulatedPowerLoss e) {
                restart();
            }
        }
        if (slot < snapshotSlot) {
            install(snapshotSlot, in(snapshot));
        }
    }

    private void install(long snapshotSlot, InputStream in) {
        store.install(snapshotSlot, entry("snapshot " + snapshotSlot, snapshotSlot), in);
        slot = snapshotSlot;
    }

    private static InputStream in(Bytes snapshot) {
        return new ByteArrayInputStream(snapshot.toArray());
    }

    private InputStream crashingAfter(int reads, Bytes snapshot) {
        return new FilterInputStream(in(snapshot)) {
            private int left = reads;

            private void pass() {
                if (left-- == 0) {
                    store.losePower();
                    throw new SimulatedPowerLoss();
                }
            }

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
        };
    }

    /**
     * Simulates a crash after a slot's last command but before the end of that slot. Returns the slot that the store
     * holds after the crash.
     */
    long endWithinSlot() {
        inProgress = false;
        restart();
        return slot;
    }

    private void restart() {
        store.end(false);
        if (!(workload.machine(files.next(0, ++incarnation)) instanceof DurableStateMachine<C, R> next)) {
            throw workload.found("workload: stateMachine(…) returns both durable and non-durable state machines", null);
        }
        machine = next;
        store = store();
        slot = Math.max(0, store.open(entry -> {}));
    }

    @Override
    public void restore(InputStream in) {
        throw new UnsupportedOperationException("restoring requires the snapshot's slot");
    }

    /** Closes the state machine and deletes its files. */
    void close() {
        store.end(false);
        files.delete();
    }
}
