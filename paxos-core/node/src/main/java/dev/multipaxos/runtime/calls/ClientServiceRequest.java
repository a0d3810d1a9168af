package dev.multipaxos.runtime.calls;

import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.wire.client.ClientMessage;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** A client's request to a {@link GroupService}. The apply thread authorizes it, and passes it to the service. */
final class ClientServiceRequest extends ClientRequest {

    private final GroupService.Request request;
    private final LongSupplier shownUpTo;
    private final long deadlineNanos;
    private volatile boolean isServed;

    ClientServiceRequest(
            Replies replies,
            ClientQueries.Source from,
            ClientMessage.Query query,
            RequestBudget taken,
            GroupService.Request request,
            LongSupplier shownUpTo,
            long nowNanos,
            long timeoutNanos) {
        super(replies, from, query, taken, nowNanos);
        this.request = request;
        this.shownUpTo = shownUpTo;
        this.deadlineNanos = nowNanos + timeoutNanos;
    }

    @Override
    public long deadlineNanos() {
        return deadlineNanos;
    }

    @Override
    public boolean run(StateMachine.Context at, BooleanSupplier mayRespond) {
        if (!isDone() && authorize(request.action())) {
            isServed = true;
            CompletableFuture<?> unused = request.server()
                    .apply(deadlineNanos)
                    .thenAccept(response -> respond(response, shownUpTo.getAsLong()));
        }
        return true;
    }

    @Override
    public void onWaiting(long nowNanos) {
        if (isServed) {
            reportRunning(nowNanos);
        }
    }

    @Override
    public void expire(String why) {
        end(ClientMessage.Status.UNKNOWN);
    }
}
