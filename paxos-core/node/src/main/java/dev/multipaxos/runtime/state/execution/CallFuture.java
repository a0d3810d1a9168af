package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.util.GuardedFuture;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * The future that a call returns to the application. Stages that are chained to the future also have this type. Waiting
 * for the future on the thread that must complete it would deadlock, so such a wait fails immediately with an
 * explanation.
 *
 * @param <T> the result type
 */
public final class CallFuture<T> extends GuardedFuture<T> {

    private final BooleanSupplier endsHere;

    /**
     * Creates an incomplete future.
     *
     * @param endsHere returns whether the calling thread is the thread that will complete the future
     */
    public CallFuture(BooleanSupplier endsHere) {
        this.endsHere = endsHere;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return isDone() ? new CompletableFuture<>() : new CallFuture<>(endsHere);
    }

    @Override
    protected void checkMayWait() {
        if (endsHere.getAsBoolean()) {
            throw new IllegalStateException("this call to a node would never complete: it is awaited on "
                    + Thread.currentThread().getName()
                    + ", the thread that must complete it. Chain the next step (thenCompose, thenAccept), or"
                    + " wait on another thread (thenAcceptAsync, whenCompleteAsync)");
        }
    }
}
