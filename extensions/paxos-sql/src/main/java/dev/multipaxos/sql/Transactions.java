package dev.multipaxos.sql;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.machine.SqlStateMachine;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.sqlite.SqlFailure;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** Implements {@link SqlDatabase#transact}. Thread-safe. */
final class Transactions {
    private static final int ATTEMPTS_MAX = 50;

    private record Committed<T extends @Nullable Object>(T result) {}

    private final SqlStateMachine machine;
    private final Sessions sessions;
    private final LongAdder conflicts = new LongAdder();
    private final Set<Thread> running = ConcurrentHashMap.newKeySet();

    Transactions(SqlStateMachine machine, Sessions sessions) {
        this.machine = machine;
        this.sessions = sessions;
    }

    long conflicts() {
        return conflicts.sum();
    }

    /** Refuses a call that would wait for the write lock that its own thread holds. */
    void checkNotNested() {
        if (running.contains(Thread.currentThread())) {
            throw new IllegalStateException(
                    "a transaction's function must not start another transaction, which would wait"
                            + " for the first one: use the Sql that the function was given");
        }
    }

    <T extends @Nullable Object, E extends Exception> T run(SqlTransaction<T, E> transaction) throws E {
        checkNotNested();
        machine.checkMayBlock();
        running.add(Thread.currentThread());
        try {
            return runOnLeader(transaction);
        } catch (SqlFailure e) {
            throw Conversions.exception(e.failure());
        } finally {
            running.remove(Thread.currentThread());
        }
    }

    /** Each attempt has its own session, so that it inherits no pragma, last_insert_rowid() or changes(). */
    private <T extends @Nullable Object, E extends Exception> T runOnLeader(SqlTransaction<T, E> transaction) throws E {
        for (int attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
            try (Session session = sessions.open()) {
                Committed<T> committed = attempt(session, transaction);
                if (committed != null) {
                    return committed.result();
                }
            }
            conflicts.increment();
        }
        throw new SqlException.Conflict("the transaction lost the leader " + ATTEMPTS_MAX
                + " times. Nothing has taken effect. Try again when the leadership is stable");
    }

    /** Runs the function once, and returns null if it must run again because of a conflict. */
    private static <T extends @Nullable Object, E extends Exception> @Nullable Committed<T> attempt(
            Session session, SqlTransaction<T, E> transaction) throws E {
        session.setAutoCommit(false);
        TransactionSql sql = new TransactionSql(session::executeInTransaction);
        T result;
        try {
            result = sql.run(transaction);
        } catch (Exception e) {
            // The function may have thrown because it read data that was not committed yet. Rethrow the exception only
            // once all the data that it read is committed, and otherwise run the function again.
            if (confirmsReads(session, e) && !sql.hasConflict()) {
                throw e;
            }
            return null;
        }
        return ends(session::commit) ? new Committed<T>(result) : null;
    }

    private static boolean confirmsReads(Session session, Exception thrown) {
        try {
            return ends(session::rollbackAndConfirmReads);
        } catch (PaxosException e) {
            e.addSuppressed(thrown);
            throw e;
        }
    }

    /** Runs a commit or rollback, and returns false if the transaction must run again because of a conflict. */
    private static boolean ends(Runnable end) {
        try {
            end.run();
            return true;
        } catch (SqlFailure e) {
            if (e.kind() != Failure.Kind.CONFLICT) {
                throw e;
            }
            return false;
        }
    }
}
