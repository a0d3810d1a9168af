package dev.multipaxos.runtime.base.loop;

import dev.multipaxos.runtime.base.memory.OutOfMemoryGuard;
import dev.multipaxos.util.CallOrigin;
import java.util.function.Consumer;

/**
 * A thread of a node. The library never interrupts this thread, because an interrupt would close any file channel that
 * the thread is using.
 */
public final class NodeThread extends Thread {

    private static final Consumer<Job> END = Job::ended; // allocated before the heap can be full

    private final Job job;
    private final Consumer<Throwable> failed;

    /**
     * Creates a thread that runs a job.
     *
     * @param failed receives any exception that the job throws; the thread then ends
     */
    public NodeThread(String name, Job job, Consumer<Throwable> failed) {
        super(name);
        this.job = job;
        this.failed = failed;
    }

    /** {@return whether the calling thread runs the given job} */
    @SuppressWarnings("ReferenceEquality")
    public static boolean isDoing(Job job) {
        return Thread.currentThread() instanceof NodeThread own && own.job == job;
    }

    /** {@return whether the job calls the application's code} */
    public boolean runsApplicationCode() {
        return job.runsApplicationCode();
    }

    /** {@return whether the running code may still access the node's storage, or a state machine's own store} */
    public boolean mayTouchStorage() {
        return job.mayTouchStorage(this);
    }

    @Override
    public void run() {
        (runsApplicationCode() ? CallOrigin.STATE_MACHINE : CallOrigin.LISTENER).run(this::runJob);
    }

    private void runJob() {
        try {
            boolean more = true;
            while (more) {
                more = job.step();
            }
        } catch (Throwable thrown) { // disk, state machine or invariant failure: unsafe to continue
            failed.accept(thrown);
        }
        OutOfMemoryGuard.retry(END, job);
    }
}
