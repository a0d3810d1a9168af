package dev.multipaxos.sql;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.sql.machine.SqlStateMachine;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.store.CrashPoints;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/**
 * Wraps the state machine and triggers its checkpoints at fixed slots instead of on a timer, so that a seed always
 * produces the same run.
 */
final class SteppedMachine implements DurableStateMachine<Request, Reply>, AutoCloseable {
    private static final int CHECKPOINT_SLOTS = 7;

    /** Observes the machines of all members. */
    interface Observer {
        default void applied(Request command, Reply answer) {}

        /** Called when a machine has executed or installed a slot. */
        default void reached(long slot, SqlStateMachine machine) {}
    }

    private final SqlStateMachine machine;
    private final Observer observer;

    SteppedMachine(Path directory, Observer observer) {
        this.observer = observer;
        machine = new SqlStateMachine(directory, Long.MAX_VALUE, CrashPoints.NONE);
    }

    @Override
    public long open(Consumer<Entry> entries) throws IOException {
        return machine.open(entries);
    }

    @Override
    public Reply apply(Context at, Request command) {
        Reply answer = machine.apply(at, command);
        observer.applied(command, answer);
        return answer;
    }

    @Override
    public Reply query(Context at, Request query) {
        return machine.query(at, query);
    }

    @Override
    public void executed(long slot, List<Entry> changed) {
        machine.executed(slot, changed);
        observer.reached(slot, machine);
        if (slot % CHECKPOINT_SLOTS == 0) {
            machine.checkpoint();
        }
    }

    @Override
    public long durableSlot() {
        return machine.durableSlot();
    }

    @Override
    public Snapshot snapshot() {
        return machine.snapshot();
    }

    @Override
    public void install(long slot, List<Entry> entries, InputStream in) throws IOException {
        machine.install(slot, entries, in);
        observer.reached(slot, machine);
    }

    @Override
    public void close() {
        machine.close();
    }
}
