package dev.multipaxos.testkit.sim;

import dev.multipaxos.StateMachine.Context;
import dev.multipaxos.bytes.Bytes;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the two releases of a rolling upgrade can continue from each other's snapshots. The nodes of a run rarely
 * send a snapshot to the other release, so this class keeps one <i>copy</i> of each release outside the cluster. Each
 * copy is restored from a snapshot of the other release, executes the following slots, and is checked like a node.
 *
 * <p>The copies execute only the slots that a node of the earlier release executes. The check therefore ends when the
 * cluster version rises, after which the later release may write a new format. Owned by the simulation's thread.
 */
final class UpgradeCheck {

    /** A command, a timer or the end of a session, which {@code call} passes to a state machine. */
    record Input(Context at, BiConsumer<CheckedMachine<?, ?>, Context> call) {}

    private final Supplier<CheckedMachine<?, ?>> earlierRelease;
    private final Supplier<CheckedMachine<?, ?>> laterRelease;
    private @Nullable CheckedMachine<?, ?> earlier; // null until the first exchange of snapshots
    private CheckedMachine<?, ?> later;
    private long followed; // the last slot that a node of the earlier release has executed
    private long changes; // the number of slots in which the copies have received an input

    UpgradeCheck(Supplier<CheckedMachine<?, ?>> earlierRelease, Supplier<CheckedMachine<?, ?>> laterRelease) {
        this.earlierRelease = earlierRelease;
        this.laterRelease = laterRelease;
        this.later = laterRelease.get();
    }

    /** {@return whether the later release implements {@code admit}} */
    boolean laterAdmits() {
        return later.admits();
    }

    /**
     * {@return the context that the later release gets where a node of the earlier release gets {@code at}} A release
     * that is the first to enable timers or {@code sessionEnded} gets 0 from {@code session()} until every member runs
     * it.
     */
    Context inLaterRelease(CheckedMachine<?, ?> node, Context at) {
        return later.usesEvents() && !node.enablesEvents() ? new SnapshotCheck.Place(at).withoutSession() : at;
    }

    /**
     * Called after a node of the earlier release has executed a slot with the given inputs, in the state of slot {@code
     * previous}. A host reports only the slots that have inputs.
     */
    void executed(CheckedMachine<?, ?> node, long previous, long slot, List<Input> inputs) {
        if (slot <= followed) {
            return;
        }
        boolean hasSkipped = previous > followed; // for example, with a snapshot from an upgraded node
        followed = slot;
        if (hasSkipped) {
            restoreLater(slot, node.state());
            restoreEarlier(slot, later.state());
        } else if (!inputs.isEmpty()) {
            follow(node, slot, inputs);
            // The intervals double, because a state machine with its own store is expensive to create.
            if (Long.bitCount(++changes) == 1) {
                exchangeSnapshots(node, slot);
            }
        }
    }

    private void follow(CheckedMachine<?, ?> node, long slot, List<Input> inputs) {
        inputs.forEach(input -> input.call.accept(later, inLaterRelease(node, input.at)));
        later.end(slot);
        CheckedMachine<?, ?> copy = earlier;
        if (copy != null) {
            inputs.forEach(input -> input.call.accept(copy, input.at));
            copy.end(slot);
        }
    }

    private void exchangeSnapshots(CheckedMachine<?, ?> node, long slot) {
        Bytes written = later.state();
        restoreLater(slot, node.state());
        if (changes == 1) { // A member may also write a snapshot before it executes the next command.
            restoreEarlier(slot, later.state());
        }
        restoreEarlier(slot, written);
    }

    private void restoreLater(long slot, Bytes snapshot) {
        later.end(true, false);
        later = laterRelease.get();
        later.restore(slot, snapshot);
    }

    private void restoreEarlier(long slot, Bytes snapshot) {
        if (earlier != null) {
            earlier.end(true, false);
        }
        earlier = earlierRelease.get();
        earlier.restore(slot, snapshot);
    }
}
