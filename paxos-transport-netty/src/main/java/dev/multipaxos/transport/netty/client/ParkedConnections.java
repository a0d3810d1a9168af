package dev.multipaxos.transport.netty.client;

import dev.multipaxos.service.ConnectionPin;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** A client's {@linkplain ParkedConnection parked connections}, oldest first. Owned by one event loop. */
public final class ParkedConnections {
    /** Bounds the connections of an application that never releases its pins. */
    private static final int CONNECTIONS_MAX = 16;

    private final Connector connector;
    private final ClientRuntime runtime;
    private final GroupClient calls;
    private final List<ParkedConnection> parked = new ArrayList<>(0);

    /** Creates an empty set. {@code calls} takes the queries that a parked connection cannot complete. */
    public ParkedConnections(Connector connector, ClientRuntime runtime, GroupClient calls) {
        this.connector = connector;
        this.runtime = runtime;
        this.calls = calls;
    }

    void add(ParkedConnection.Left left) {
        closeUnused();
        if (parked.size() >= CONNECTIONS_MAX) {
            parked.remove(0).leave("too many connections are parked");
        }
        parked.add(new ParkedConnection(left, connector, runtime, calls));
    }

    /** Takes a query if its pin routes it to a parked connection, and returns whether it does. */
    public boolean offer(ClientCall<?> query) {
        ConnectionPin pin = query.options.pin();
        ConnectionPin.Anchor route = pin == null ? null : pin.route();
        for (ParkedConnection connection : parked) {
            if (connection.anchor() == route && connection.isConnected()) {
                connection.add(query);
                return true;
            }
        }
        return false;
    }

    public boolean isBusy() {
        return !parked.isEmpty() && parked.stream().anyMatch(ParkedConnection::isBusy);
    }

    public void flush() {
        for (ParkedConnection connection : parked) {
            connection.send(connector.nanoTime());
        }
    }

    public void onTime(long now) {
        parked.forEach(connection -> connection.onTime(now));
        closeUnused();
    }

    /** See {@link QueryCalls#removeIf}. */
    public void removeIf(Predicate<ClientCall<?>> ends) {
        parked.forEach(connection -> connection.removeIf(ends));
    }

    public void closeUnused() {
        closeIf(ParkedConnection::isDone);
    }

    public void close() {
        closeIf(connection -> true);
    }

    private void closeIf(Predicate<ParkedConnection> closes) {
        parked.removeIf(connection -> {
            boolean isClosing = closes.test(connection);
            if (isClosing) {
                connection.leave("it is no longer needed");
            }
            return isClosing;
        });
    }
}
