package dev.multipaxos.testkit.sim;

import dev.multipaxos.Snapshot;
import dev.multipaxos.runtime.state.execution.Stateless;
import java.io.IOException;
import java.io.InputStream;
import java.util.OptionalLong;

/**
 * The state machine of a witness. Unlike a real witness, the simulated witness executes commands, so that its log can
 * be compared with the logs of the other members. Like a real witness, it takes no snapshots and has to use the
 * snapshots of other members.
 */
final class SimulatedWitness extends ForwardingMachine implements Stateless {

    SimulatedWitness(ObservedMachine machine) {
        super(machine);
    }

    @Override
    public OptionalLong digest(Context at) {
        return OptionalLong.empty();
    }

    @Override
    public Snapshot snapshot() {
        throw new AssertionError("witness: a witness member was asked for a snapshot");
    }

    @Override
    public void restore(InputStream in) throws IOException {
        wrapped().restore(in);
    }
}
