package dev.multipaxos.runtime.node;

import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.work.WorkOwner;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Keeps a closing node or host running until it has replaced its lost files, because memory may hold the only copy. */
public final class RepairBeforeClose {
    private static final OneLineLog LOG = NodeLog.of(RepairBeforeClose.class);
    private static final long POLL_NANOS = 1_000_000;

    private RepairBeforeClose() {}

    /**
     * Checks the files, and waits for their repair, but no longer than a shutdown waits for application code. A
     * long write is no reason to give up, because it may be the repair itself, which fills a new segment.
     *
     * @param checkThen runs an action when the findings of a check have reached the event loop
     * @param isRunning whether the member has not stopped
     */
    public static void await(Consumer<Runnable> checkThen, BooleanSupplier isRunning, BooleanSupplier isRepairing) {
        AtomicBoolean isChecked = new AtomicBoolean();
        checkThen.accept(() -> isChecked.set(true));
        boolean wasInterrupted = false;
        long startNanos = System.nanoTime();
        while (isRunning.getAsBoolean() && (!isChecked.get() || isRepairing.getAsBoolean())) {
            if (System.nanoTime() - startNanos > WorkOwner.CLOSE_TIMEOUT.toNanos()) {
                LOG.warn("the member closes before it has checked and repaired its files. If files are lost, keep the"
                        + " other members running until this one has started again");
                break;
            }
            wasInterrupted |= InterruptFlag.clear();
            LockSupport.parkNanos(POLL_NANOS);
        }
        InterruptFlag.restore(wasInterrupted);
    }
}
