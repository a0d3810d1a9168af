package dev.multipaxos.testkit.sim;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.LongConsumer;

/**
 * Creates the state machine that is passed to a simulated node or host. That state machine is durable, and admits
 * commands, only if the workload's state machine does, because a node runs different code for each of these interfaces.
 */
final class OutermostMachine {

    private OutermostMachine() {}

    /**
     * Wraps a state machine.
     *
     * @param onDurable receives the slot up to which the state machine's own store is durable
     * @param disk the disk whose power loss also affects that store
     */
    static StateMachine<Bytes, Bytes> of(SimulatedStore.Owner machine, LongConsumer onDurable, SimulatedDisk disk) {
        CheckedStore store = machine.wrapped().store();
        boolean admits = machine.wrapped().admits();
        if (store == null) {
            return admits ? new Admitting(machine) : machine;
        }
        return admits
                ? new AdmittingStore(machine, store, onDurable, disk)
                : new SimulatedStore(machine, store, onDurable, disk);
    }

    private static final class Admitting extends ForwardingMachine implements AdmittingStateMachine<Bytes, Bytes> {
        private final CheckedMachine<?, ?> checked;

        Admitting(SimulatedStore.Owner machine) {
            super(machine);
            this.checked = machine.wrapped();
        }

        @Override
        public Bytes admit(Sender sender, Bytes command) {
            return checked.admit(sender, command);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            wrapped().restore(in);
        }
    }

    private static final class AdmittingStore extends SimulatedStore implements AdmittingStateMachine<Bytes, Bytes> {
        private final CheckedMachine<?, ?> checked;

        AdmittingStore(Owner machine, CheckedStore store, LongConsumer onDurable, SimulatedDisk disk) {
            super(machine, store, onDurable, disk);
            this.checked = machine.wrapped();
        }

        @Override
        public Bytes admit(Sender sender, Bytes command) {
            return checked.admit(sender, command);
        }
    }
}
