package dev.multipaxos.transport.netty;

import dev.multipaxos.wire.ClientMessage;
import io.netty.channel.EventLoop;
import java.util.Collection;
import java.util.function.Predicate;

/**
 * The reads of a client that any member can answer: on a connection of their own, to the member that is nearest. Where
 * an answer takes too long, since the member lags for instance, all of them move on to the next one. Nobody is dialled
 * before the first read.
 *
 * <p>Owned by one event loop.
 *
 * @param <R> answers
 */
final class NearReads<R> implements ServerLink.User {

    private final WriteQueue writeQueue;
    private final ServerLink link;
    private final SubmitFrames frames;
    private final QueryCalls<R> queries;
    private final SeenChanges changes;
    private final Runnable tell;
    private boolean started;
    private boolean reading;

    /**
     * Makes it, and dials nobody yet.
     *
     * @param settings the client's
     * @param loops its threads
     * @param loop the one that owns this
     * @param resolver finds addresses
     * @param outboundBytesMax how much may wait to be sent
     * @param leader the connection to the leader
     * @param changes what this client has heard of the members
     * @param tell completes the calls that have ended
     */
    NearReads(
            ClientSettings settings,
            EventLoops loops,
            EventLoop loop,
            Resolver resolver,
            long outboundBytesMax,
            ServerLink leader,
            SeenChanges changes,
            Runnable tell) {
        this.writeQueue = new WriteQueue(outboundBytesMax);
        this.link = new ServerLink(
                settings, loops, loop, resolver, writeQueue, this, new Nearest(settings, loops, loop, resolver));
        this.frames = new SubmitFrames(writeQueue, settings.frameBytesMax());
        this.queries = new QueryCalls<>(link, frames);
        this.link.goBeside(leader);
        this.changes = changes.beside();
        this.tell = tell;
    }

    boolean isEmpty() {
        return queries.isEmpty();
    }

    /** {@return what went wrong last, for people} */
    String trouble() {
        return link.trouble();
    }

    /** Takes a read; {@link #flush} sends it. */
    void add(ClientCall<R> query) {
        queries.add(query);
        if (!started) {
            started = true;
            link.start();
        }
    }

    /** Another connection was told where the members are. */
    void learn(Collection<HostPort> members) {
        link.servers().learn(members);
    }

    /** Sends whatever can be sent now. */
    void flush(long now) {
        if (link.isReady(now) && changes.isBehind()) {
            link.failed("it does not know the latest change of the members");
        } else if (link.isReady(now)) {
            queries.send(now);
            writeQueue.flush();
        }
    }

    /** Moves on, if a member has left a read without an answer for too long. */
    void onTime(long now, long retryNanos) {
        if (link.isConnected() && queries.isLeftAlone(now, retryNanos)) {
            link.failed("it has left a read without an answer: perhaps it lags");
        }
        flush(now);
    }

    /** Forgets the calls that a test ends. */
    void removeIf(Predicate<ClientCall<R>> ends) {
        queries.removeIf(ends);
    }

    /** Hangs up for ever. */
    void close() {
        link.close();
    }

    @Override
    public void onConnected() {
        changes.connected(link.knowsChanges());
        if (link.knowsChanges()) { // the first question: its answer comes before all others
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
            tell.run();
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
                if (!changes.hear(members)) {
                    link.failed("it belongs to another cluster than the servers before");
                }
                flush(link.nanoTime());
            } else if (message instanceof ClientMessage.NotLeader refusal && refusal.id() != 0) {
                // it has no state to answer from, or cannot confirm it
                queries.onRefused(refusal.id());
                link.failed("it cannot answer a read");
            }
        } finally {
            reading = false;
        }
    }
}
