package dev.multipaxos.transport.netty.client.routing;

import dev.multipaxos.transport.netty.client.ClientCall;
import dev.multipaxos.transport.netty.client.ClientSettings;
import dev.multipaxos.transport.netty.client.KnownMembershipVersion;
import dev.multipaxos.transport.netty.client.QueryCalls;
import dev.multipaxos.transport.netty.client.ServerLink;
import dev.multipaxos.transport.netty.client.SubmitFrames;
import dev.multipaxos.transport.netty.io.EventLoops;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.io.Resolver;
import dev.multipaxos.transport.netty.io.WriteQueue;
import dev.multipaxos.wire.client.ClientMessage;
import io.netty.channel.EventLoop;
import java.util.Collection;
import java.util.function.Predicate;

/**
 * A client's reads that any member can serve. They use a separate connection to the nearest member. If a response takes
 * too long, for example because the member lags, all reads move to the next member. No connection is opened before the
 * first read.
 *
 * Owned by one event loop.
 * @param <R> the result type
 */
final class NearestReplicaReads<R> implements ServerLink.User {

    private final WriteQueue writeQueue;
    private final ServerLink link;
    private final SubmitFrames frames;
    private final QueryCalls<R> queries;
    private final KnownMembershipVersion changes;
    private final Runnable runCallbacks;
    private boolean started;
    private boolean reading;

    /**
     * Creates an instance without connecting.
     * @param settings the client's settings
     * @param loops the client's event loops
     * @param loop the event loop that owns this object
     * @param resolver resolves host names
     * @param outboundBytesMax the maximum number of bytes queued for sending
     * @param leader the connection to the leader
     * @param changes the membership version that this client has seen
     * @param runCallbacks completes the futures of finished calls
     */
    NearestReplicaReads(
            ClientSettings settings,
            EventLoops loops,
            EventLoop loop,
            Resolver resolver,
            long outboundBytesMax,
            ServerLink leader,
            KnownMembershipVersion changes,
            Runnable runCallbacks) {
        this.writeQueue = new WriteQueue(outboundBytesMax);
        this.link = new ServerLink(
                settings,
                loops,
                loop,
                resolver,
                writeQueue,
                this,
                new NearestReplicaSelector(settings, loops, loop, resolver));
        this.frames = new SubmitFrames(writeQueue, settings.frameBytesMax());
        this.queries = new QueryCalls<>(link, frames);
        this.link.pairWith(leader);
        this.changes = changes.forAnotherConnection();
        this.runCallbacks = runCallbacks;
    }

    boolean isEmpty() {
        return queries.isEmpty();
    }

    /** {@return a description of the last error} */
    String lastError() {
        return link.lastError();
    }

    /** Queues a read; {@link #flush} sends it. */
    void add(ClientCall<R> query) {
        queries.add(query);
        if (!started) {
            started = true;
            link.start();
        }
    }

    /** Records the member addresses that another connection received. */
    void learn(Collection<HostPort> members) {
        link.servers().learn(members);
    }

    /** Sends all reads that can be sent now. */
    void flush(long now) {
        if (link.isReady(now) && changes.isBehind()) {
            link.failed("it does not know the latest membership change");
        } else if (link.isReady(now)) {
            queries.send(now);
            writeQueue.flush();
        }
    }

    /** Switches to another member if a read has timed out. */
    void onTime(long now, long retryNanos) {
        if (link.isConnected() && queries.hasTimedOut(now, retryNanos)) {
            link.failed("it did not respond to a read, and may be lagging");
        }
        flush(now);
    }

    /** Removes the calls for which the predicate returns true. The predicate must end those calls. */
    void removeIf(Predicate<ClientCall<R>> ends) {
        queries.removeIf(ends);
    }

    /** Closes the connection permanently. */
    void close() {
        link.close();
    }

    @Override
    public void onConnected() {
        changes.connected(link.knowsChanges());
        if (link.knowsChanges()) { // This request goes first, so its response precedes all others.
            frames.offer(new ClientMessage.Describe(0));
        }
        flush(link.nanoTime());
    }

    @Override
    public void onReady() {
        flush(link.nanoTime());
    }

    @Override
    public void onBurstEnd() {
        flush(link.nanoTime());
        if (!reading) {
            runCallbacks.run();
        }
    }

    @Override
    public void onDisconnected() {
        queries.onLost();
    }

    @Override
    public void onMessage(ClientMessage message) {
        reading = true;
        try {
            if (message instanceof ClientMessage.QueryResult result) {
                queries.onResult(result);
            } else if (message instanceof ClientMessage.Description members) {
                if (!changes.onDescription(members)) {
                    link.failed("it belongs to a different cluster than the previous servers");
                }
                flush(link.nanoTime());
            } else if (message instanceof ClientMessage.NotLeader refusal && refusal.id() != 0) {
                // The member has no state to read from, or cannot confirm that its state is fresh enough.
                queries.onRefused(refusal.id());
                link.failed("it cannot serve reads");
            }
        } finally {
            reading = false;
        }
    }
}
