package dev.multipaxos.runtime.node;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.NodeStatus.Role;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.group.GroupRuntime;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Rejects the reuse of a state machine instance within this process. Starting a node replays the journal, so a reused
 * instance would apply commands twice. A state machine with its own store reports the last slot that it has applied, so
 * it can be reused. Such a state machine is rejected only while a running node uses it. Instances are referenced
 * weakly. Thread-safe.
 */
final class StateMachineReuseCheck {

    /** The use of a state machine by one start. */
    static final class Use {
        private final WeakReference<StateMachine<?, ?>> machine;
        private final int node;
        private boolean ended; // the start failed and the state machine is reusable; guarded by USES
        private @Nullable WeakReference<GroupRuntime<?, ?>> runtime; // guarded by USES

        private Use(StateMachine<?, ?> machine, int node) {
            this.machine = new WeakReference<>(machine);
            this.node = node;
        }

        /** Records that the start has succeeded. */
        void runs(GroupRuntime<?, ?> started) {
            synchronized (USES) {
                runtime = new WeakReference<>(started);
            }
        }

        /** Records that the start has failed. */
        void failed(boolean executed) {
            synchronized (USES) {
                ended = !executed || machine.get() instanceof DurableStateMachine;
            }
        }

        private boolean isDone() {
            StateMachine<?, ?> used = machine.get();
            return ended || used == null || (used instanceof DurableStateMachine && runtime != null && !isRunning());
        }

        private boolean isRunning() {
            GroupRuntime<?, ?> started = runtime == null ? null : runtime.get();
            return started != null && started.status().role() != Role.STOPPED;
        }

        private String problem() {
            String one = "the state machine, a " + name() + ", ";
            String other = ": pass a new instance to each start(), including retries";
            return isRunning()
                    ? one + "is in use by node " + node + ", which runs in this process" + other
                    : one + "was given to an earlier start() of node " + node
                            + " and may already contain executed commands, which would be executed twice" + other;
        }

        private String name() {
            StateMachine<?, ?> used = machine.get();
            return used == null ? "" : used.getClass().getName();
        }
    }

    private static final List<Use> USES = new ArrayList<>(); // guarded by itself

    private StateMachineReuseCheck() {}

    /**
     * Registers the use of a state machine by a start.
     *
     * @return the registration, which must be notified of the outcome of the start
     * @throws PaxosException.InvalidConfiguration if another start is using or has used the state machine
     */
    @SuppressWarnings("ReferenceEquality")
    static Use use(StateMachine<?, ?> machine, int node) {
        synchronized (USES) {
            USES.removeIf(Use::isDone);
            for (Use earlier : USES) {
                if (earlier.machine.get() == machine) {
                    throw new PaxosException.InvalidConfiguration(List.of(earlier.problem()));
                }
            }
            Use use = new Use(machine, node);
            USES.add(use);
            return use;
        }
    }
}
