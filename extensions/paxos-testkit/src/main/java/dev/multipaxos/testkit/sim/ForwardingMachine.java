package dev.multipaxos.testkit.sim;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StateMachineWrapper;
import dev.multipaxos.bytes.Bytes;
import java.time.Instant;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the calls that all kinds of state machine receive. A node looks for some optional interfaces only on the
 * outermost state machine, so each subclass adds such an interface.
 */
abstract class ForwardingMachine implements StateMachine<Bytes, Bytes>, StateMachineWrapper {

    private final StateMachine<Bytes, Bytes> machine;

    ForwardingMachine(StateMachine<Bytes, Bytes> machine) {
        this.machine = machine;
    }

    @Override
    public final StateMachine<?, ?> wrapped() {
        return machine;
    }

    @Override
    public final Bytes apply(Context at, Bytes command) {
        return machine.apply(at, command);
    }

    @Override
    public final Bytes query(Context at, Bytes query) {
        return machine.query(at, query);
    }

    @Override
    public final @Nullable Instant nextTimer() {
        return machine.nextTimer();
    }

    @Override
    public final void onTimer(Context at) {
        machine.onTimer(at);
    }

    @Override
    public final void sessionEnded(Context at, long session) {
        machine.sessionEnded(at, session);
    }

    @Override
    public final Bytes comparable(Bytes response) {
        return machine.comparable(response);
    }

    @Override
    public OptionalLong digest(Context at) {
        return machine.digest(at);
    }

    @Override
    public Snapshot snapshot() {
        return machine.snapshot();
    }
}
