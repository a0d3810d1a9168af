package dev.multipaxos.testkit.sim;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.bytes.Bytes;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the {@link CheckedMachine} of one replica on a host, and reports each execution to the group's history. A host
 * does not tell a state machine when a slot ends. A slot therefore counts as ended when the next one begins, when the
 * state is inspected, or when the current simulation event is over.
 */
final class HostedMachine extends GroupMachine implements SimulatedStore.Owner {

    private final WorkloadGroup owner;
    private final CheckedMachine<?, ?> machine;
    private final Consumer<HostedMachine> onSlotStart;
    private long slot; // the last slot that has changed the state
    private int index; // the index of the next command in that slot
    private boolean isInSlot;

    HostedMachine(
            HostInvariantChecker checker,
            WorkloadGroup owner,
            CheckedMachine<?, ?> machine,
            Consumer<HostedMachine> onSlotStart) {
        super(checker, owner.checker.id);
        this.owner = owner;
        this.machine = machine;
        this.onSlotStart = onSlotStart;
    }

    WorkloadGroup owner() {
        return owner;
    }

    @Override
    public CheckedMachine<?, ?> wrapped() {
        return machine;
    }

    private void begins(Context at) {
        if (isInSlot && at.slot() == slot) {
            return;
        }
        endSlot();
        checker().check(at.slot() > slot, () -> "order: a member executes slot " + at.slot() + " after " + slot);
        slot = at.slot();
        index = 0;
        isInSlot = true;
        onSlotStart.accept(this);
    }

    void endSlot() {
        if (isInSlot) {
            isInSlot = false;
            machine.end(slot);
        }
    }

    /** Called when the process has ended or the replica has left its host, possibly in the middle of a slot. */
    void gone(boolean isClean, boolean powerLost) {
        isInSlot = false;
        machine.end(isClean, powerLost);
    }

    @Override
    public Bytes apply(Context at, Bytes command) {
        begins(at);
        if (throwsNext) {
            isInSlot = false; // The slot stays incomplete.
            throw new Thrown();
        }
        int call = owner.executes(command, at.slot(), index++);
        enter(at, call);
        Bytes result = machine.apply(at, command);
        checker().returned(call, result);
        return result;
    }

    @Override
    public @Nullable Instant nextTimer() {
        return machine.nextTimer();
    }

    @Override
    public void onTimer(Context at) {
        begins(at);
        Instant due = machine.nextTimer();
        checker()
                .check(
                        index == 0 && due != null && !due.isAfter(at.logTime()),
                        () -> "timers: the timer due at " + due + " fires at " + at.logTime() + ", in slot " + slot
                                + ", before command " + index);
        enter(at, HostInvariantChecker.TIMER);
        machine.onTimer(at);
    }

    @Override
    public void sessionEnded(Context at, long session) {
        begins(at);
        if (!owner.load.hasTwoReleases()) { // An earlier release without callbacks does not get this call.
            enter(at, HostInvariantChecker.SESSION_ENDED);
        }
        machine.sessionEnded(at, session);
    }

    @Override
    public Bytes query(Context at, Bytes query) {
        endSlot();
        checker().read((int) Load.id(query), count);
        owner.load.read(Load.id(query), at.slot());
        return machine.query(at, query);
    }

    @Override
    public Bytes comparable(Bytes response) {
        return machine.comparable(response);
    }

    @Override
    public OptionalLong digest(Context at) {
        endSlot();
        return machine.digest(at);
    }

    // ---- snapshots and stores

    @Override
    public Snapshot snapshot() {
        endSlot();
        Snapshot captured = machine.snapshot();
        ObservedMachine.State state = new ObservedMachine.State(slot, hash);
        int paddingBytes = owner.snapshotPaddingBytes(count);
        return new PrefixedSnapshot(
                target -> {
                    new DataOutputStream(target).writeInt(group);
                    state.write(target, paddingBytes);
                },
                captured);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        readHeader(in);
        machine.restore(slot, in);
    }

    @Override
    public void install(CheckedStore store, long snapshotSlot, List<DurableStateMachine.Entry> entries, InputStream in)
            throws IOException {
        readHeader(in);
        machine.install(store, snapshotSlot, entries, in);
    }

    private void readHeader(InputStream in) throws IOException {
        endSlot();
        int of = new DataInputStream(in).readInt();
        checker().check(of == group, () -> "snapshots: a member is given a snapshot of the group with id " + of);
        ObservedMachine.State state = ObservedMachine.State.read(in);
        resumeAfter(state.slot());
        checker()
                .check(
                        hash == state.hash(),
                        () -> "snapshots: a member restores " + state + ", which is not in the history");
    }

    @Override
    public long open(CheckedStore store, Consumer<DurableStateMachine.Entry> entries) {
        long opened = machine.open(store, entries);
        resumeAfter(opened);
        return opened;
    }

    private void resumeAfter(long executed) {
        int entries = checker().entriesUpTo(executed);
        GroupChecker.Line last = entries == 0
                ? new GroupChecker.Line(0, 0, 0)
                : checker().history().get(entries - 1);
        count = entries;
        slot = last.slot();
        hash = last.hash();
    }
}
