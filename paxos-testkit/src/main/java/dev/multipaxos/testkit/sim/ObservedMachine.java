package dev.multipaxos.testkit.sim;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StateMachineWrapper;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.execution.LogEvents;
import dev.multipaxos.wire.ClientMessage.Status;
import dev.multipaxos.wire.Command;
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
 * The state machine of one life of a node. It tells the witness what is executed where, and hashes everything that comes out:
 * the answers of the state machine and of the session table.
 */
final class ObservedMachine implements StateMachine<Bytes, Bytes>, StateMachineWrapper {

    private final int node;
    private final CheckedMachine<?, ?> machine;
    private final Witness witness;
    private final Observer observer;
    private final Consumer<Throwable> found;
    private final int paddingBytes; // of a snapshot
    private long slot;
    private int index; // of the next command of the slot that the machine runs
    private int ended; // commands of the slot, of any kind
    private long hash;
    private boolean restored; // in this life
    private boolean applied; // the last command, not a repeat of it
    private boolean openedSession;
    private final boolean usesEvents;
    private boolean fired; // a timer, in this slot
    private int sessionsEnded; // that it was told of in this slot

    /** Observes a machine; {@code found} is told what a query throws, which the node only hands on to whoever asked. */
    ObservedMachine(
            int node,
            CheckedMachine<?, ?> machine,
            int paddingBytes,
            Witness witness,
            Observer observer,
            Consumer<Throwable> found) {
        this.paddingBytes = paddingBytes;
        this.node = node;
        this.machine = machine;
        this.witness = witness;
        this.observer = observer;
        this.found = found;
        this.usesEvents = LogEvents.uses(machine);
    }

    /** A slot's turn has come. */
    void begin(long next) {
        Checks.check(next == slot + 1, () -> "order: node " + node + " executes slot " + next + " after " + slot);
        slot = next;
        index = 0;
        ended = 0;
        fired = false;
        sessionsEnded = 0;
        hash = Simulation.mix(hash, slot, 0);
    }

    @Override
    public Bytes apply(Context at, Bytes command) {
        applied = true;
        witness.sessions().runs(node, at.slot(), at.logTime().toEpochMilli());
        witness.levels().runs(node, at.slot(), at.version());
        witness.executed(node, Load.id(command), at.slot(), index++);
        return machine.apply(at, command);
    }

    @Override
    public StateMachine<?, ?> wrapped() {
        return machine;
    }

    @Override
    public @Nullable Instant nextTimer() {
        return machine.nextTimer();
    }

    /** The hash makes sure that it fires in the same slots everywhere. */
    @Override
    public void onTimer(Context at) {
        Instant due = machine.nextTimer();
        Checks.check(
                !fired && index == 0 && due != null && !due.isAfter(at.logTime()),
                () -> "timers: at node " + node + " the one that is due at " + due + " fires at " + at.logTime()
                        + ", in slot " + slot + (fired ? ", once more" : "") + ", before command " + index);
        fired = true;
        hash = Simulation.mix(hash, slot, at.logTime().toEpochMilli());
        machine.onTimer(at);
    }

    @Override
    public void sessionEnded(Context at, long session) {
        witness.sessions().tellsOfEnd(node, slot, sessionsEnded++, session);
        hash = Simulation.mix(hash, session, at.slot());
        machine.sessionEnded(at, session);
    }

    @Override
    public OptionalLong digest(Context at) {
        Checks.check(
                at.slot() == slot - 1,
                () -> "digests: at node " + node + " behind slot " + at.slot() + ", in slot " + slot);
        return machine.digest(at);
    }

    /** A command of any kind has ended. */
    void ended(Command command, Status status, Bytes answer) {
        witness.sessions().ended(node, slot, ended++, command, status, answer, applied);
        if (command.kind() == Command.Kind.APPLY && status == Status.OK && !applied) {
            observer.hit(Situation.REPEAT_ANSWERED);
        }
        applied = false;
        openedSession |= command.kind() == Command.Kind.OPEN || status == Status.OK;
        hash = Simulation.mix(
                hash,
                command.session() ^ command.sequence() << 48,
                (long) status.name().hashCode() << 32 ^ answer.hashCode());
    }

    /** A slot is executed. */
    void end() {
        witness.executed(node, slot, hash);
        if (usesEvents) {
            witness.sessions().toldOfEnds(node, slot, witness.levels().hadEvents(slot), sessionsEnded);
        }
        machine.end(slot);
    }

    /** Compares the state with those of the others. */
    void compareState() {
        machine.compareState();
    }

    @Override
    public Bytes query(Context at, Bytes query) {
        try {
            witness.read(node, Load.id(query), slot);
            observer.hit(Situation.READ_CONFIRMED);
            return machine.query(at, query);
        } catch (Throwable thrown) {
            found.accept(thrown);
            throw thrown;
        }
    }

    /** {@return the store that it has of its own; null if it has none} */
    @Nullable
    CheckedStore store() {
        return machine.store();
    }

    /** Goes on from what its store holds. */
    long open(CheckedStore store, Consumer<DurableStateMachine.Entry> entries) {
        long opened = machine.open(store, entries);
        slot = Math.max(0, opened);
        hash = witness.hash(slot);
        return opened;
    }

    /** Its process has ended. */
    void gone(boolean inGoodOrder, boolean powerLost) {
        machine.end(inGoodOrder, powerLost);
    }

    /** {@return the last slot that is executed} */
    long slot() {
        return slot;
    }

    /** {@return whether a command of this life has shown that the applied log opens a session} */
    boolean hasOpenedSession() {
        return openedSession;
    }

    /** {@return whether it comes from a snapshot} */
    boolean isRestored() {
        return restored;
    }

    /** {@return what came out up to now} */
    long hash() {
        return hash;
    }

    @Override
    public Snapshot snapshot() {
        Snapshot captured = machine.snapshot();
        State state = new State(slot, hash);
        return target -> {
            state.write(target, paddingBytes);
            captured.writeTo(target);
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        State state = State.read(in);
        witness.restored(node, state.slot, state.hash);
        machine.restore(state.slot, in);
        becomes(state);
    }

    /** Goes on from a snapshot, which takes the place of what its store held. */
    void install(CheckedStore store, List<DurableStateMachine.Entry> entries, InputStream in) throws IOException {
        State state = State.read(in);
        machine.install(store, state.slot, entries, in);
        witness.restored(node, state.slot, state.hash); // not before: it may be interrupted
        becomes(state);
    }

    private void becomes(State state) {
        slot = state.slot;
        hash = state.hash;
        restored = true;
    }

    /**
     * What a snapshot begins with, before a padding that makes it large and the workload's part.
     *
     * @param slot the last slot that was executed
     * @param hash what had come out up to then
     */
    record State(long slot, long hash) {
        private void write(OutputStream target, int paddingBytes) throws IOException {
            DataOutputStream out = new DataOutputStream(target);
            out.writeLong(slot);
            out.writeLong(hash);
            out.writeInt(paddingBytes);
            out.write(padding(paddingBytes));
        }

        /** Reads it, up to the workload's part. */
        static State read(InputStream source) throws IOException {
            DataInputStream in = new DataInputStream(source);
            State state = new State(in.readLong(), in.readLong());
            int paddingBytes = in.readInt();
            Checks.check(
                    Arrays.equals(in.readNBytes(paddingBytes), state.padding(paddingBytes)),
                    () -> "snapshots: one of slot " + state.slot + " is not what was written");
            return state;
        }

        private byte[] padding(int bytes) {
            byte[] padding = new byte[bytes];
            new SplittableRandom(hash).nextBytes(padding);
            return padding;
        }
    }
}
