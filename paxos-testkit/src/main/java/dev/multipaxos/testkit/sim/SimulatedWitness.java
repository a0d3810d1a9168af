package dev.multipaxos.testkit.sim;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StateMachineWrapper;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.execution.Stateless;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of a witness, which is a member that votes and keeps the log but normally has no state machine.
 * Unlike a real witness, the simulated witness executes commands, so that its log can be compared with the logs of the
 * other members. Like a real witness, it takes no snapshots and has to use the snapshots of other members.
 */
record SimulatedWitness(ObservedMachine machine) implements StateMachine<Bytes, Bytes>, StateMachineWrapper, Stateless {

    @Override
    public Bytes apply(Context at, Bytes command) {
        return machine.apply(at, command);
    }

    @Override
    public Bytes query(Context at, Bytes query) {
        return machine.query(at, query);
    }

    @Override
    public StateMachine<?, ?> wrapped() {
        return machine;
    }

    @Override
    public @Nullable Instant nextTimer() {
        return machine.nextTimer();
    }

    @Override
    public void onTimer(Context at) {
        machine.onTimer(at);
    }

    @Override
    public void sessionEnded(Context at, long session) {
        machine.sessionEnded(at, session);
    }

    @Override
    public Snapshot snapshot() {
        throw new AssertionError("witness: a witness member was asked for a snapshot");
    }

    @Override
    public void restore(InputStream in) throws IOException {
        machine.restore(in);
    }
}
