package dev.multipaxos.transport.netty.client;

import dev.multipaxos.util.GuardedFuture;
import io.netty.channel.EventLoop;
import java.util.concurrent.CompletableFuture;

/**
 * The future of a client call, and of the stages chained to it. The client's event loop reads the responses, so it
 * would wait forever if it blocked on this future. An attempt to block on that thread therefore fails immediately, with
 * a message that explains the fix.
 *
 * @param <T> the result type
 */
public class ClientFuture<T> extends GuardedFuture<T> {

    private final EventLoop loop;

    ClientFuture(EventLoop loop) {
        this.loop = loop;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return isDone() ? new CompletableFuture<>() : new ClientFuture<>(loop);
    }

    @Override
    protected void checkMayWait() {
        if (loop.inEventLoop()) {
            throw new IllegalStateException(
                    "waiting for a client call on " + Thread.currentThread().getName()
                            + " would never end, because that thread reads the response. Chain the next step"
                            + " (thenCompose, thenAccept), or wait on another thread (thenAcceptAsync,"
                            + " whenCompleteAsync)");
        }
    }
}
