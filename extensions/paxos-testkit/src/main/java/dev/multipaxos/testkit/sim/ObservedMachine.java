package dev.multipaxos.testkit.sim;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.state.execution.LogEvents;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the state machine for one incarnation of a node. The wrapper reports each execution to the {@link
 * InvariantChecker}. It also keeps a hash of all results, including the cached results that the session table returns
 * for duplicate commands.
 */
final class ObservedMachine implements SimulatedStore.Owner {

    private final int node;
    private final CheckedMachine<?, ?> machine;
    private final InvariantChecker invariantChecker;
    private final Observer observer;
    private final Consumer<Throwable> found;
    private final int paddingBytes; // the padding added to each snapshot
    private long slot;
    private int index; // the index, within this slot, of the next command that the machine runs
    private int ended; // the commands completed in this slot, including session commands
    private long hash;
    private boolean restored; // whether a snapshot was restored in this incarnation
    private boolean applied; // whether the last command ran, instead of being skipped as a duplicate
    private boolean openedSession;
    private final boolean usesEvents;
    private boolean fired; // whether a timer fired in this slot
    private int sessionsEnded; // the number of ended sessions that were reported to the machine in this slot

    /**
     * Wraps a machine. If a query throws an exception, {@code found} reports it as a violation. The node itself would
     * merely pass the exception to the query's caller.
     */
    ObservedMachine(
            int node,
            CheckedMachine<?, ?> machine,
            int paddingBytes,
            InvariantChecker invariantChecker,
            Observer observer,
            Consumer<Throwable> found) {
        this.paddingBytes = paddingBytes;
        this.node = node;
        this.machine = machine;
        this.invariantChecker = invariantChecker;
        this.observer = observer;
        this.found = found;
        this.usesEvents = LogEvents.uses(machine);
        if (usesEvents) {
            invariantChecker.levels().usesEvents();
        }
    }

    /** Starts the execution of a slot. */
    void begin(long next) {
        Checks.check(next == slot + 1, () -> "order: node " + node + " executes slot " + next + " after " + slot);
        slot = next;
        index = 0;
        ended = 0;
        fired = false;
        sessionsEnded = 0;
        hash = SimulatedCluster.mix(hash, slot, 0);
    }

    @Override
    public Bytes apply(Context at, Bytes command) {
        applied = true;
        invariantChecker.sessions().runs(node, at.slot(), at.logTime().toEpochMilli());
        invariantChecker.levels().runs(node, at.slot(), at.version());
        invariantChecker.executed(node, Load.id(command), at.slot(), index++);
        return machine.apply(at, command);
    }

    @Override
    public CheckedMachine<?, ?> wrapped() {
        return machine;
    }

    @Override
    public @Nullable Instant nextTimer() {
        return machine.nextTimer();
    }

    /**
     * Fires the timer. The firing is included in the hash, so comparing hashes verifies that the timer fires in the
     * same slots on all nodes.
     */
    @Override
    public void onTimer(Context at) {
        Instant due = machine.nextTimer();
        Checks.check(
                !fired && index == 0 && due != null && !due.isAfter(at.logTime()),
                () -> "timers: at node " + node + " the timer due at " + due + " fires at " + at.logTime()
                        + ", in slot " + slot + (fired ? ", for the second time" : "") + ", before command " + index);
        fired = true;
        hash = SimulatedCluster.mix(hash, slot, at.logTime().toEpochMilli());
        machine.onTimer(at);
    }

    /** The hash omits this call, because an earlier release without callbacks does not get it. */
    @Override
    public void sessionEnded(Context at, long session) {
        invariantChecker.sessions().checkSessionEnd(node, at.slot(), sessionsEnded++, session, ended + (fired ? 1 : 0));
        machine.sessionEnded(at, session);
    }

    @Override
    public Bytes comparable(Bytes response) {
        return machine.comparable(response);
    }

    @Override
    public OptionalLong digest(Context at) {
        Checks.check(
                at.slot() == slot - 1,
                () -> "digests: node " + node + " computes the digest after slot " + at.slot() + " while in slot "
                        + slot);
        return machine.digest(at);
    }

    /** Records the completion of a command, including one that only manages a client session. */
    void ended(Command command, Status status, Bytes result) {
        invariantChecker.sessions().ended(node, slot, ended++, command, status, result, applied);
        if (command.kind() == Command.Kind.APPLY && status == Status.OK && !applied) {
            observer.hit(Situation.REPEAT_ANSWERED);
        }
        applied = false;
        openedSession |= command.kind() == Command.Kind.OPEN || status == Status.OK;
        hash = SimulatedCluster.mix(
                hash,
                command.session() ^ command.sequence() << 48,
                (long) status.name().hashCode() << 32 ^ result.hashCode());
    }

    /** Finishes the execution of a slot. */
    void end() {
        invariantChecker.executed(node, slot, hash);
        if (usesEvents) {
            invariantChecker
                    .sessions()
                    .checkSessionEndCount(node, slot, invariantChecker.levels().hadEvents(slot), sessionsEnded);
        }
        machine.end(slot);
    }

    /** Compares this node's state with the state of the other nodes. */
    void compareState() {
        machine.compareState();
    }

    @Override
    public Bytes query(Context at, Bytes query) {
        try {
            invariantChecker.read(node, Load.id(query), slot);
            observer.hit(Situation.READ_CONFIRMED);
            return machine.query(at, query);
        } catch (Throwable thrown) {
            found.accept(thrown);
            throw thrown;
        }
    }

    /** {@return the machine's own store, or null if it has none} */
    @Nullable
    CheckedStore store() {
        return machine.store();
    }

    @Override
    public long open(CheckedStore store, Consumer<DurableStateMachine.Entry> entries) {
        long opened = machine.open(store, entries);
        slot = Math.max(0, opened);
        hash = invariantChecker.hash(slot);
        return opened;
    }

    /** Records that the node's process has ended. */
    void gone(boolean cleanShutdown, boolean powerLost) {
        machine.end(cleanShutdown, powerLost);
    }

    /** {@return the last slot that is executed} */
    long slot() {
        return slot;
    }

    /**
     * {@return whether any command in this incarnation has succeeded or was a request to open a session}
     */
    boolean hasOpenedSession() {
        return openedSession;
    }

    /** {@return whether the machine was restored from a snapshot} */
    boolean isRestored() {
        return restored;
    }

    /** {@return the hash of all results so far} */
    long hash() {
        return hash;
    }

    @Override
    public Snapshot snapshot() {
        Snapshot captured = machine.snapshot();
        State state = new State(slot, hash);
        return new PrefixedSnapshot(target -> state.write(target, paddingBytes), captured);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        State state = State.read(in);
        invariantChecker.restored(node, state.slot, state.hash);
        machine.restore(state.slot, in);
        resetTo(state);
    }

    @Override
    public void install(CheckedStore store, long snapshotSlot, List<DurableStateMachine.Entry> entries, InputStream in)
            throws IOException {
        State state = State.read(in);
        machine.install(store, state.slot, entries, in);
        invariantChecker.restored(
                // Report the restored state only now, because the install may be interrupted.
                node, state.slot, state.hash);
        resetTo(state);
    }

    private void resetTo(State state) {
        slot = state.slot;
        hash = state.hash;
        restored = true;
    }

    /**
     * The header of a snapshot. The header is followed by padding, which enlarges the snapshot, and then by the
     * workload's state.
     *
     * @param slot the last executed slot
     * @param hash the hash of all results up to that slot
     */
    record State(long slot, long hash) {
        void write(OutputStream target, int paddingBytes) throws IOException {
            DataOutputStream out = new DataOutputStream(target);
            out.writeLong(slot);
            out.writeLong(hash);
            out.writeInt(paddingBytes);
            out.write(padding(paddingBytes));
        }

        /** Reads the header and the padding, stopping at the workload's state. */
        static State read(InputStream source) throws IOException {
            DataInputStream in = new DataInputStream(source);
            State state = new State(in.readLong(), in.readLong());
            int paddingBytes = in.readInt();
            Checks.check(
                    Arrays.equals(in.readNBytes(paddingBytes), state.padding(paddingBytes)),
                    () -> "snapshots: the snapshot of slot " + state.slot
                            + " differs from the bytes that were written");
            return state;
        }

        private byte[] padding(int bytes) {
            byte[] padding = new byte[bytes];
            new SplittableRandom(hash).nextBytes(padding);
            return padding;
        }
    }
}
