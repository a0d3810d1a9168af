package dev.multipaxos.transport.netty.client;

import dev.multipaxos.sender.ResponseWindow;
import dev.multipaxos.service.ConnectionPin;
import dev.multipaxos.transport.netty.client.connect.ConnectionActivity;
import dev.multipaxos.transport.netty.client.connect.ServerConnection;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.io.WriteQueue;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import java.util.function.Predicate;

/**
 * A connection that a {@link ServerLink} has left, and that stays open because it has a {@link ConnectionPin}. It
 * carries the queries that their pins route to it, and the responses to {@link DetachedReads}. It never reconnects: a
 * query that it cannot complete goes to the leader like any other. Owned by one event loop.
 */
final class ParkedConnection implements ServerConnection.Listener, Route {
    private static final OneLineLog LOG = OneLineLog.of(ParkedConnection.class);

    /** The wait for a response, in retry intervals. It is long, because no other member has the query's state. */
    private static final int TIMEOUT_INTERVALS = 4;

    /** A connection at the moment when its link leaves it. */
    record Left(
            ServerConnection connection, ConnectionPin.Anchor anchor, HostPort server, ConnectionActivity activity) {}

    private final Left left;
    private final Connector connector;
    private final ClientRuntime runtime;
    private final GroupClient calls;
    private final WriteQueue writeQueue;
    private final ResponseWindow window;
    private final QueryCalls queries;
    private boolean isClosed;

    ParkedConnection(Left left, Connector connector, ClientRuntime runtime, GroupClient calls) {
        this.left = left;
        this.connector = connector;
        this.runtime = runtime;
        this.calls = calls;
        this.writeQueue = new WriteQueue(
                2 * connector.settings().bytesMax() + connector.settings().frameBytesMax());
        this.window = ResponseWindow.forQueries(connector.responses(), this::send);
        this.queries = new QueryCalls(this, connector, window, calls.detachedReads());
        writeQueue.connected(left.connection().channel());
        left.connection().listen(this);
    }

    void add(ClientCall<?> query) {
        query.resetTries();
        queries.add(query);
    }

    boolean isBusy() {
        return !queries.isEmpty();
    }

    /** {@return whether the connection is closed or no longer needed} */
    boolean isDone() {
        return isClosed || (!left.anchor().isPinned() && queries.isEmpty());
    }

    void send(long now) {
        queries.send(now);
        writeQueue.flush();
    }

    void onTime(long now) {
        window.onTime(now);
        if (queries.hasTimedOut(now, TIMEOUT_INTERVALS * connector.retryNanos()) || queries.isHalfOver(now)) {
            returnQueries();
        }
    }

    /** See {@link QueryCalls#removeIf}. */
    void removeIf(Predicate<ClientCall<?>> ends) {
        queries.removeIf(ends);
    }

    private void returnQueries() {
        queries.onLost();
        queries.removeIf(query -> {
            calls.addForLeader(query);
            runtime.wake(calls);
            return true;
        });
    }

    @Override
    public void onMessage(ClientMessage message) {
        runtime.handle(() -> {
            if (message instanceof ClientMessage.QueryResult result
                    && !calls.detachedReads().onResult(result)) {
                queries.onResult(result);
            } else if (message instanceof ClientMessage.NotLeader refusal && queries.inFlight(refusal.id()) != null) {
                queries.onRefused(refusal.id());
                returnQueries();
            }
        });
    }

    @Override
    public void onBurstEnd() {
        runtime.flush();
    }

    @Override
    public void onTransfer() {
        left.activity().onTransfer(connector.nanoTime());
    }

    @Override
    public void onError(String what) {
        LOG.debug("the parked connection to {} has failed: {}", left.server(), what);
    }

    @Override
    public void onClosed(ServerConnection gone) {
        isClosed = true;
        writeQueue.disconnected(gone.channel());
        writeQueue.discard();
        runtime.handle(this::returnQueries);
    }

    @Override
    public void leave(String why) {
        if (!isClosed) {
            LOG.debug("closing the parked connection to {}: {}", left.server(), why);
            isClosed = true;
            left.connection().disconnect();
        }
    }

    @Override
    public void pause() {
        returnQueries();
    }

    @Override
    public boolean offer(ClientMessage message) {
        return writeQueue.offer(ClientCodec.head(message), ClientCodec.body(message)) == WriteQueue.Offer.QUEUED;
    }

    @Override
    public boolean isConnected() {
        return !isClosed;
    }

    @Override
    public ConnectionPin.Anchor anchor() {
        return left.anchor();
    }

    @Override
    public ConnectionActivity activity() {
        return left.activity();
    }

    @Override
    public int hostedGroup() {
        return 0;
    }

    @Override
    public void progress() {}

    @Override
    public String lastError() {
        return left.server() + " has not responded";
    }
}
