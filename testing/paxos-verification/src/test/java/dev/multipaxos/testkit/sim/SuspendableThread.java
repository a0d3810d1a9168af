package dev.multipaxos.testkit.sim;

import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Runs steps that take simulated time, such as a slow {@code apply}. A step runs on a real thread, so that it can stop
 * halfway while the simulation continues. Either that thread or the simulation's thread runs, never both, so a run
 * stays deterministic.
 */
final class SuspendableThread extends Thread {

    private final SimulatedCluster<?> simulation;
    private final SimulatedProcess process;
    private final Semaphore resumed = new Semaphore(0);
    private final Semaphore suspended = new Semaphore(0);
    // The semaphores hand the following fields from one thread to the other.
    private @Nullable Runnable step;
    private @Nullable Throwable failure;
    private boolean isFinished;

    SuspendableThread(SimulatedCluster<?> simulation, SimulatedProcess process) {
        super("simulated-apply-" + process.id());
        this.simulation = simulation;
        this.process = process;
        setDaemon(true);
    }

    /** Begins a step, and returns when the step has ended or has begun to {@link #spend} time. */
    void begin(Runnable next) {
        if (getState() == State.NEW) {
            start();
        }
        step = next;
        proceed();
    }

    /**
     * Lets simulated time pass for the calling step.
     *
     * @return false if no time has passed, because the caller is not such a step or its process has ended
     */
    static boolean spend(long micros) {
        if (!(currentThread() instanceof SuspendableThread thread) || thread.isFinished) {
            return false;
        }
        SimulatedProcess process = thread.process;
        thread.simulation.at(
                thread.simulation.now() + micros,
                Event.Kind.EXECUTED,
                process,
                process.incarnationNumber(),
                0,
                thread::proceed);
        thread.suspended.release();
        thread.resumed.acquireUninterruptibly();
        return true;
    }

    /** Lets the current step run to its end in no time, and ends the thread. */
    void finish() {
        isFinished = true;
        if (getState() != State.NEW) {
            proceed();
        }
    }

    private void proceed() {
        resumed.release();
        suspended.acquireUninterruptibly();
        if (failure != null) {
            simulation.found(failure);
        }
    }

    @Override
    public void run() {
        boolean isLast = false;
        while (!isLast) {
            resumed.acquireUninterruptibly();
            try {
                if (step != null) {
                    step.run();
                }
            } catch (RuntimeException | Error e) {
                failure = e;
            }
            step = null;
            isLast = isFinished;
            suspended.release();
        }
    }
}
