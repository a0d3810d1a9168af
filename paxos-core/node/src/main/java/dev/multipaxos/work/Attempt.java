package dev.multipaxos.work;

import dev.multipaxos.util.OneLineLog;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of supervised work. An attempt ends when its term ends, when it fails, or when the work is closed. An
 * exception after the end is not a failure, because the end can cause any exception: calls fail, the thread is
 * interrupted, and other systems reject the term's fencing token. Thread-safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The callbacks cannot fail.
public final class Attempt {
    private static final OneLineLog LOG = OneLineLog.of(Attempt.class);

    /** Code that may block. */
    @FunctionalInterface
    public interface Body {
        void run() throws Exception;
    }

    private final Supervisor supervisor;
    private final boolean followsAbsence;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final AbortableCalls calls = new AbortableCalls();
    private volatile BooleanSupplier isInTerm = () -> true;
    private volatile @Nullable Throwable failure;
    private @Nullable Thread thread; // guarded by this

    Attempt(Supervisor supervisor, boolean followsAbsence) {
        this.supervisor = supervisor;
        this.followsAbsence = followsAbsence;
    }

    /** {@return whether the work had to wait for its replica before this attempt} */
    public boolean followsAbsence() {
        return followsAbsence;
    }

    /** Sets the test for the attempt's term, which can become false before {@link #end} is called. */
    public void activeWhile(BooleanSupplier isInTerm) {
        this.isInTerm = isInTerm;
    }

    public boolean isActive() {
        Attempt term = supervisor.scope().term();
        return !ended.isDone() && (term == null || term.isActive()) && isInTerm.getAsBoolean();
    }

    /** {@return a future that completes when the owner is not paused, or fails when the attempt ends} */
    public CompletableFuture<Void> resumed() {
        CompletableFuture<Void> resumed = supervisor.scope().owner().resumed();
        return resumed.isDone() ? resumed : untilEnd(resumed);
    }

    /** Runs an action that does not block when the attempt ends. */
    public void onEnd(Runnable action) {
        ended.thenRun(action);
    }

    /** Makes the end of the attempt interrupt the thread of {@link #run}. */
    public void interruptOnEnd() {
        onEnd(() -> {
            synchronized (this) {
                if (thread != null) {
                    thread.interrupt();
                }
            }
        });
    }

    /** {@return a future that completes like the call, or fails when the attempt ends} */
    public <T> CompletableFuture<T> untilEnd(CompletableFuture<T> call) {
        return calls.add(call);
    }

    /** Ends the attempt without blocking. The next attempt starts only after this one has returned. */
    public void end() {
        if (ended.complete(null)) {
            calls.abort(new CancellationException("the attempt has ended"));
        }
    }

    /** Ends the attempt because of an exception. */
    public void fail(Throwable thrown) {
        Throwable cause = Failures.unwrap(thrown);
        if (isActive() || cause instanceof Error) {
            failure = cause;
        } else {
            LOG.debug("{} has returned with an exception after the end of its term", supervisor, cause);
        }
        end();
    }

    /** Stops the work permanently, even if this attempt has ended. */
    public void failPermanently(Throwable cause) {
        supervisor.stop(cause);
    }

    /** Reports that the work is healthy, so that its earlier failures no longer count. */
    public void progressed() {
        supervisor.recovered();
    }

    /**
     * Runs code on a thread of its own, unless the attempt has ended by then. Blocked work therefore delays neither
     * callbacks nor other work.
     *
     * @return a future that completes normally when the code has returned; an exception goes to {@link #fail}
     */
    public CompletableFuture<Void> run(Body body) {
        CompletableFuture<Void> returned = new CompletableFuture<>();
        try {
            supervisor.startThread(() -> {
                callApplication(() -> runHere(body));
                returned.complete(null);
            });
        } catch (OutOfMemoryError e) {
            fail(new Failures.Retried("no thread could be started", new IllegalStateException(e)));
            returned.complete(null);
        }
        return returned;
    }

    /** Runs code on the calling thread. The owner's {@code close} waits until it has returned. */
    public void callApplication(Runnable code) {
        Attempt term = supervisor.scope().term();
        supervisor.scope().owner().run(term == null ? supervisor : term.supervisor, code);
    }

    private void runHere(Body body) {
        synchronized (this) {
            thread = Thread.currentThread();
        }
        try {
            if (isActive()) {
                body.run();
            }
        } catch (Throwable thrown) {
            fail(thrown);
        } finally {
            synchronized (this) {
                thread = null;
            }
            Thread.interrupted();
        }
    }

    synchronized boolean isCurrentThread() {
        return Thread.currentThread().equals(thread);
    }

    @Nullable
    Throwable failure() {
        return failure;
    }
}
