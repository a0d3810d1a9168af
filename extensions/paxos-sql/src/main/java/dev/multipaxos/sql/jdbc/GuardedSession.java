package dev.multipaxos.sql.jdbc;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.proto.SqlProto;
import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.session.RetryTimer;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.util.OneLineLog;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Makes a session safe for JDBC: runs one call at a time, translates failures, enforces the network timeout, and lets
 * other threads cancel a call or close the session.
 */
final class GuardedSession {
    private static final OneLineLog LOG = OneLineLog.of(GuardedSession.class);
    private static final long CANCEL_INTERVAL_MILLIS = 50;

    private final Sessions sessions;
    private final JdbcSettings settings;
    private final Runnable onClose;
    private final Session session; // guarded by lock
    private final ReentrantLock lock = new ReentrantLock();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Object cancelLock = new Object();
    private @Nullable Object running; // the owner of the call in progress; guarded by cancelLock
    private volatile int networkTimeoutMillis;

    GuardedSession(Sessions sessions, JdbcSettings settings, Runnable onClose) {
        this.sessions = sessions;
        this.settings = settings;
        this.onClose = onClose;
        this.session = settings.openSession(sessions);
    }

    /**
     * Runs a call that may contact the cluster. The owner is the object that makes the call, such as a statement.
     * Passing the same owner to {@link #cancel} cancels the call.
     */
    <T extends @Nullable Object> T call(Object owner, Function<Session, T> call) throws SQLException {
        return call(owner, networkTimeoutMillis, call);
    }

    void run(Consumer<Session> action) throws SQLException {
        call(this, session -> {
            action.accept(session);
            return true;
        });
    }

    /** Runs a call that does not contact the cluster. */
    <T> T local(Function<Session, T> call) throws SQLException {
        return call(this, 0, call);
    }

    private <T extends @Nullable Object> T call(Object owner, int timeoutMillis, Function<Session, T> call)
            throws SQLException {
        Thread waiting = Thread.currentThread();
        try {
            return TimedCalls.run(timeoutMillis, () -> locked(owner, waiting, timeoutMillis, call));
        } catch (ClosedException e) {
            throw closedError();
        } catch (SqlFailure e) {
            throw SqlErrors.of(e);
        } catch (PaxosException e) {
            throw SqlErrors.of(e);
        } catch (TimeoutException e) {
            abort(TimedCalls::runInBackground);
            throw SqlErrors.outcomeUnknown(
                    e.getMessage() + ", which is the network timeout, so the connection was closed", e);
        }
    }

    private <T extends @Nullable Object> T locked(
            Object owner, Thread waiting, int timeoutMillis, Function<Session, T> call) {
        lock.lock();
        try {
            if (closed.get()) {
                throw new ClosedException();
            }
            setRunning(owner);
            session.setWaitingThread(waiting);
            session.setCallTimeoutMillis(timeoutMillis);
            return RetryTimer.asOneCall(() -> call.apply(session));
        } finally {
            setRunning(null);
            lock.unlock();
        }
    }

    private void setRunning(@Nullable Object owner) {
        synchronized (cancelLock) {
            running = owner;
        }
    }

    /**
     * Runs a query for the driver's own use. If the connection has an open transaction, the query runs inside it.
     * Otherwise the query uses a separate session, so that it does not begin a transaction on the connection.
     */
    Result lookUp(String sql, Cell... arguments) throws SQLException {
        SqlProto.Statement query = SqlProto.Statement.newBuilder()
                .setSql(sql)
                .addAllArguments(List.of(arguments))
                .setAnyResult(true)
                .build();
        return call(this, own -> {
            if (own.isInTransaction()) {
                return own.execute(query, 0).toResult();
            }
            try (Session other = settings.openSession(sessions)) {
                return other.execute(query, 0).toResult();
            }
        });
    }

    /**
     * Checks that the cluster responds. The check uses a separate session, so that a late response cannot affect the
     * connection's own session.
     */
    void ping(int timeoutSeconds) throws TimeoutException {
        TimedCalls.run(TimeUnit.SECONDS.toMillis(timeoutSeconds), () -> {
            try (Session other = settings.openSession(sessions)) {
                other.ping();
                return true;
            }
        });
    }

    /** Cancels the call in progress if it has this owner. */
    @SuppressWarnings("ReferenceEquality")
    void cancel(Object owner) {
        synchronized (cancelLock) {
            if (running == owner) {
                session.cancel();
            }
        }
    }

    int networkTimeoutMillis() {
        return networkTimeoutMillis;
    }

    void setNetworkTimeoutMillis(int millis) {
        networkTimeoutMillis = millis;
    }

    boolean isClosed() {
        return closed.get();
    }

    void checkOpen() throws SQLException {
        if (closed.get()) {
            throw closedError();
        }
    }

    private static SQLException closedError() {
        return SqlErrors.of("08003", "the connection is closed");
    }

    /** Closes the session. If that takes longer than the network timeout, it continues in the background. */
    void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        try {
            TimedCalls.run(networkTimeoutMillis, () -> {
                release();
                return true;
            });
        } catch (TimeoutException e) {
            LOG.debug("the cluster has not confirmed the rollback of a closed connection", e);
        }
    }

    /** Refuses further calls immediately. The executor cancels the call in progress and rolls back. */
    void abort(Executor executor) {
        if (closed.compareAndSet(false, true)) {
            executor.execute(this::release);
        }
    }

    private void release() {
        boolean interrupted = false;
        boolean locked = lock.tryLock();
        while (!locked) { // Cancel repeatedly: cancelling has no effect until the call has sent its request.
            session.cancel();
            try {
                locked = lock.tryLock(CANCEL_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        try {
            RetryTimer.asOneCall(() -> {
                session.close();
                return true;
            });
        } finally {
            lock.unlock();
            onClose.run();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static final class ClosedException extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }
}
