package dev.multipaxos.transport.netty.client;

import dev.multipaxos.wire.client.ClientMessage;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The reads that are still running on a member that their route has left (decision 78). Their responses say nothing
 * about the route's new member, and they do not delay the other calls. Owned by one event loop.
 */
public final class DetachedReads {
    private final Route group;
    private final Connector connector;
    private final Consumer<ClientCall<?>> resend;
    private final Map<Long, ClientCall<?>> reads = new HashMap<>(); // by frame

    DetachedReads(Route group, Connector connector, Consumer<ClientCall<?>> resend) {
        this.group = group;
        this.connector = connector;
        this.resend = resend;
    }

    boolean isEmpty() {
        return reads.isEmpty();
    }

    /** Takes a read in flight if its member still reports it as running, and returns whether it does. */
    boolean offer(ClientCall<?> read) {
        boolean isRunning = isRunning(read);
        if (isRunning) {
            read.markForResend();
            reads.put(read.delivery().frame(), read);
        }
        return isRunning;
    }

    private boolean isRunning(ClientCall<?> read) {
        return read.isRunning(connector.nanoTime(), QueryCalls.timeoutNanos(read, connector.retryNanos()));
    }

    /** Handles a response or report, and returns whether it belongs to one of these reads. */
    public boolean onResult(ClientMessage.QueryResult result) {
        ClientCall<?> read = reads.isEmpty() ? null : reads.get(result.query());
        if (read == null) {
            return false;
        } else if (reads.remove(result.id()) == null) {
            read.markRunning(connector.nanoTime(), null);
        } else if (!read.endWith(result, group.hostedGroup())) {
            retry(read);
        }
        return true;
    }

    /** Retries the reads whose reports have ceased. */
    void onTime() {
        removeIf(read -> !isRunning(read) && retry(read));
    }

    void retryAll() {
        removeIf(this::retry);
    }

    private boolean retry(ClientCall<?> read) {
        read.refused();
        resend.accept(read);
        return true;
    }

    /** Removes the reads for which the predicate returns true. The predicate must end or move them. */
    void removeIf(Predicate<ClientCall<?>> ends) {
        reads.values().removeIf(ends);
    }
}
