package dev.multipaxos.sql.session;

import com.google.protobuf.MessageLite;
import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Read;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.util.OneLineLog;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The client side of a session's reads, which run on snapshots and take no lock. */
final class SnapshotReads {
    private static final OneLineLog LOG = OneLineLog.of(SnapshotReads.class);

    private final Sessions.Caller caller;
    private final Duration retryTimeout;
    private final Set<Long> cursors = new HashSet<>(); // open on the server
    private boolean hasSnapshot;

    SnapshotReads(Sessions.Caller caller, Duration retryTimeout) {
        this.caller = caller;
        this.retryTimeout = retryTimeout;
    }

    /** Runs a query on a snapshot of its own. */
    Cursor query(Read.Builder read) {
        RetryTimer timer = RetryTimer.of(retryTimeout, List.of(read.getStatement()));
        do {
            Response response = send(read, timer);
            if (response.getStatus() == Response.Status.OK) {
                return cursor(read, response);
            }
        } while (timer.awaitRetry());
        throw timer.expired();
    }

    /**
     * Runs a query on the transaction's snapshot. If that snapshot is lost, for example in a failover, the earlier
     * queries are replayed on a new snapshot. The transaction continues only if their results are the same.
     */
    Cursor query(Read.Builder read, History history) {
        RetryTimer timer = RetryTimer.of(retryTimeout, List.of(read.getStatement()));
        do {
            if (hasSnapshot || replay(read.build(), history, timer)) {
                Response response = sendInSnapshot(read, timer);
                if (hasSnapshot) {
                    return cursor(read, response);
                }
            }
        } while (timer.awaitRetry());
        throw timer.expired();
    }

    /** Replays the earlier queries on a new snapshot, and returns false if that snapshot was lost too. */
    private boolean replay(Read next, History history, RetryTimer timer) {
        if (!history.isComplete()) {
            throw History.lost();
        }
        for (Statement statement : history.replay()) {
            Read.Builder read = next.toBuilder().setStatement(statement).setFetchSize(0);
            Response response = sendInSnapshot(read, timer);
            if (!hasSnapshot) {
                return false;
            }
            MessageLite outcome;
            try {
                outcome = cursor(read, response).toResult();
            } catch (SqlFailure e) {
                if (e.kind() == Failure.Kind.OVERLOADED) {
                    throw e.rolledBack();
                }
                outcome = e.failure();
            }
            if (!History.digest(outcome).equals(statement.getSeen())) {
                throw History.conflict(statement);
            }
        }
        return true;
    }

    private Response sendInSnapshot(Read.Builder read, RetryTimer timer) {
        Response response = send(read.setSnapshot(hasSnapshot ? Read.Snapshot.CONTINUE : Read.Snapshot.BEGIN), timer);
        hasSnapshot = response.getStatus() == Response.Status.OK;
        return response;
    }

    private Response send(Read.Builder read, RetryTimer timer) {
        Read request = read.setCursor(++caller.lastCursor).build();
        return timer.attempt(() -> caller.channel.read(request));
    }

    private Response sendOnce(Read.Builder read) {
        return new RetryTimer(retryTimeout).attempt(() -> caller.channel.read(read.build()));
    }

    private Cursor cursor(Read.Builder read, Response first) {
        if (first.hasFailure()) {
            throw new SqlFailure(first.getFailure(), List.of());
        } else if (!first.getMore()) {
            return Cursor.of(first.getResults(0));
        }
        long id = read.getCursor();
        cursors.add(id);
        return new Cursor(
                first.getResults(0),
                new Cursor.Pages() {
                    @Override
                    public Response fetch(long position, int fetchSize) {
                        return SnapshotReads.this.fetch(id, position, fetchSize);
                    }

                    @Override
                    public void close() {
                        if (cursors.remove(id)) {
                            release(Read.newBuilder().addCloseCursors(id));
                        }
                    }
                },
                read.getFetchSize());
    }

    private Response fetch(long id, long position, int fetchSize) {
        if (!cursors.contains(id)) {
            throw new SqlFailure(Failure.Kind.FAILED, "the query has failed, or its connection is closed");
        }
        // Only the member that has the cursor can execute this request.
        Response response =
                sendOnce(Read.newBuilder().setCursor(id).setPosition(position).setFetchSize(fetchSize));
        if (!response.getMore()) {
            cursors.remove(id);
        }
        if (response.getStatus() != Response.Status.OK) {
            throw new SqlFailure(
                    Failure.Kind.CONFLICT,
                    "the remaining rows are lost, because the member that ran the query has stopped, the connection to"
                            + " it was lost, or no row was fetched for ten minutes. Run the query again");
        } else if (response.hasFailure()) {
            throw new SqlFailure(response.getFailure(), List.of());
        }
        return response;
    }

    /** Ends the transaction's snapshot. Its open cursors remain usable. */
    void endSnapshot() {
        if (hasSnapshot) {
            hasSnapshot = false;
            release(Read.newBuilder().setEndSnapshot(true));
        }
    }

    void close() {
        if (!cursors.isEmpty()) {
            release(Read.newBuilder().addAllCloseCursors(cursors));
            cursors.clear();
        }
        endSnapshot();
    }

    private void release(Read.Builder read) {
        try {
            sendOnce(read);
        } catch (PaxosException e) {
            LOG.debug("cannot release a snapshot; the member releases it when it has been idle", e);
        }
    }
}
