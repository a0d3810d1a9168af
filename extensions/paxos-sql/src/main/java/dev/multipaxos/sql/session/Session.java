package dev.multipaxos.sql.session;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Migrate;
import dev.multipaxos.sql.proto.SqlProto.Read;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.proto.SqlProto.Settings;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.sql.text.ParsedStatement.Kind;
import dev.multipaxos.sql.text.Pragmas;
import dev.multipaxos.sql.text.SqlText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state of one logical connection: its settings and its current transaction. A session runs each statement either
 * on the leader or on a snapshot, which is an unchanging view of one member's database. The session itself interprets
 * BEGIN, COMMIT, ROLLBACK and the pragmas that change its settings.
 *
 * <p>One thread at a time may use a session and its cursors, except for {@link #cancel}. Methods block, and throw
 * {@link SqlFailure} if a statement fails and {@link PaxosException} if the cluster does not respond.
 *
 * <p>If auto-commit is off and a failure rolls the transaction back, further statements and {@link #commit} fail until
 * the transaction is ended. A caller that ignores the failure thus cannot commit half of its work.
 */
public final class Session implements AutoCloseable {
    private static final Set<Failure.Kind> STATEMENT_ERRORS =
            Set.of(Failure.Kind.FAILED, Failure.Kind.CONSTRAINT, Failure.Kind.REFUSED, Failure.Kind.TOO_LARGE);

    private final Sessions.Caller caller;
    private final Duration retryTimeout;
    private final Runnable onClose;
    private final SnapshotReads reads;
    private final CallerPragmas pragmas;

    private Settings settings = Settings.getDefaultInstance();
    private LastRowid lastRowid = new LastRowid(0);
    private Consistency consistency = Consistency.LINEARIZABLE;
    private boolean autoCommit = true;
    private boolean readOnly;
    private boolean deferred;
    private boolean mayUseSnapshot;
    private volatile boolean closed;
    private @Nullable Transaction transaction;

    /** An open transaction. */
    private static final class Transaction {
        final History history = new History();
        final List<String> savepoints = new ArrayList<>();
        final boolean readsSnapshot; // whether queries run on a snapshot until the first write
        final Settings settings;
        boolean endsWithSavepoint;
        boolean used;

        @Nullable
        LeaderTransaction onLeader;

        @Nullable
        String failure; // why the transaction was rolled back

        Transaction(boolean readsSnapshot, Settings settings) {
            this.readsSnapshot = readsSnapshot;
            this.settings = settings;
        }
    }

    Session(Sessions.Caller caller, Duration retryTimeout, BiConsumer<String, String> logIgnored, Runnable onClose) {
        this.pragmas = new CallerPragmas(logIgnored);
        this.caller = caller;
        this.retryTimeout = retryTimeout;
        this.onClose = onClose;
        this.reads = new SnapshotReads(caller, retryTimeout);
    }

    /**
     * Sets auto-commit mode, in which each statement is its own transaction unless BEGIN has started one. Switching the
     * mode on commits the open transaction.
     */
    public void setAutoCommit(boolean on) {
        boolean commits = on && !autoCommit;
        autoCommit = on;
        if (commits) {
            try {
                // Roll a failed transaction back without throwing: its failure has been reported already, and
                // connection pools switch auto-commit on when they reset a connection.
                if (transaction != null && transaction.failure == null) {
                    commit();
                }
            } finally {
                rollback();
            }
        }
    }

    public boolean isAutoCommit() {
        return autoCommit;
    }

    /** Sets whether writes are refused. Read-only transactions that begin from now on run on a snapshot. */
    public void setReadOnly(boolean on) {
        readOnly = on;
    }

    public boolean isReadOnly() {
        return readOnly;
    }

    /** Sets whether a transaction takes the write lock at its first write, rather than at its first statement. */
    public void setDeferred(boolean on) {
        deferred = on;
    }

    /**
     * Sets whether the leader may move a transaction that has only read to a snapshot, where a call would otherwise
     * fail or wait for its own thread. Its first write then fails if a result has changed.
     */
    public void setMayUseSnapshot(boolean on) {
        mayUseSnapshot = on;
    }

    /** Names the application's thread that waits for the next calls, which may run on another thread. */
    public void setWaitingThread(Thread thread) {
        caller.waitingThreadId = thread.threadId();
    }

    /** Tells the session after how long the application abandons each of the next calls; 0 if it sets no limit. */
    public void setCallTimeoutMillis(long millis) {
        caller.callTimeoutMillis = millis;
    }

    /** Sets the consistency of snapshots. The default is linearizable. */
    public void setConsistency(Consistency consistency) {
        this.consistency = consistency;
    }

    /** Sets the longest wait for the write lock; zero selects the leader's default. */
    public void setLockTimeout(Duration timeout) {
        pragmas.lockTimeoutMillis = timeout.toMillis();
    }

    /** Sets whether foreign keys are enforced in the transactions that begin from now on. The default is true. */
    public void setForeignKeys(boolean on) {
        settings = settings.toBuilder().setForeignKeysOff(!on).build();
    }

    public boolean isInTransaction() {
        return transaction != null;
    }

    /**
     * Executes one statement.
     *
     * @param fetchSize the maximum number of rows in a page; 0 for as many as fit
     */
    public Cursor execute(Statement statement, int fetchSize) {
        ParsedStatement parsed = parse(statement);
        if (statement.getDescribeOnly()) {
            return Cursor.of(describe(statement, parsed));
        }
        Result pragma = pragmas.execute(parsed);
        if (pragma != null) {
            return Cursor.of(pragma);
        }
        switch (parsed.kind()) {
            case BEGIN -> begin(parsed);
            case COMMIT -> commit();
            case ROLLBACK -> rollback();
            case SAVEPOINT, RELEASE, ROLLBACK_TO -> savepoint(statement, parsed);
            case SETTING -> {
                return Cursor.of(setting(statement, parsed));
            }
            case QUERY -> {
                // A pool checks its connections with such a query, and ends no transaction afterwards.
                boolean isAlone = parsed.readsNoTable() && (transaction == null || !transaction.used);
                return isAlone ? reads.query(read(statement, fetchSize)) : query(statement, fetchSize);
            }
            default -> {
                return onLeader(List.of(statement)).get(0);
            }
        }
        return Cursor.of(Result.getDefaultInstance());
    }

    /** Executes a statement on the leader as part of the transaction. BEGIN, COMMIT and ROLLBACK are refused. */
    public Result executeInTransaction(Statement statement) {
        Result pragma = pragmas.execute(parse(statement));
        return pragma != null ? pragma : onLeader(List.of(statement)).get(0).head();
    }

    /** Runs a query on a snapshot of its own, outside any transaction. Other statements are refused. */
    public Cursor read(Statement query) {
        ParsedStatement parsed = parse(query);
        return parsed.kind() == Kind.SETTING && parsed.value().isEmpty()
                ? Cursor.of(setting(query, parsed))
                : reads.query(read(query, 0));
    }

    /**
     * Executes statements in order, until one fails. Consecutive writes share a round trip and, in auto-commit mode, a
     * commit. If a statement fails, {@link SqlFailure#completed} has the results of the statements before it, and their
     * changes remain unless the transaction was rolled back.
     */
    public List<Cursor> executeAll(List<Statement> statements) {
        List<Cursor> results = new ArrayList<>();
        try {
            for (int from = 0; from < statements.size(); from = results.size()) {
                int to = endOfWrites(statements, from);
                if (to == from) {
                    results.add(Cursor.of(execute(statements.get(from), 0).toResult()));
                } else {
                    executeWrites(statements.subList(from, to), results);
                }
            }
        } catch (SqlFailure e) {
            List<Result> completed = new ArrayList<>(heads(results));
            if (!e.failure().getRolledBack()) {
                completed.addAll(e.completed());
            }
            throw new SqlFailure(e.failure(), completed);
        } catch (PaxosException.DiskFull e) {
            // The outcome is known: the earlier requests have taken effect, and the last one has not.
            SqlFailure full = new SqlFailure(Failure.Kind.DISK_FULL, String.valueOf(e.getMessage())).rolledBack();
            throw new SqlFailure(full.failure(), heads(results));
        }
        return results;
    }

    private static List<Result> heads(List<Cursor> results) {
        return results.stream().map(Cursor::head).toList();
    }

    private void executeWrites(List<Statement> writes, List<Cursor> results) {
        try {
            results.addAll(onLeader(writes));
        } catch (SqlFailure e) {
            if (transaction != null
                    || writes.size() == 1
                    || !e.failure().getRolledBack()
                    || !STATEMENT_ERRORS.contains(e.kind())) {
                throw e;
            }
            // One statement's failure has rolled back the whole list, but in auto-commit mode the statements before it
            // must commit. Split the list in half, and retry each half in order.
            executeWrites(writes.subList(0, writes.size() / 2), results);
            executeWrites(writes.subList(writes.size() / 2, writes.size()), results);
        }
    }

    /**
     * {@return the index after the consecutive writes that start at {@code from}} The sequence also ends once it fills
     * a request of moderate size.
     */
    private int endOfWrites(List<Statement> statements, int from) {
        int to = from;
        for (long bytes = 0; to < statements.size() && bytes < 400_000; to++) {
            try {
                if (!parse(statements.get(to)).kind().writes()) {
                    break;
                }
            } catch (SqlFailure e) {
                break; // The statement fails again when its turn comes.
            }
            bytes += statements.get(to).getSerializedSize();
        }
        return to;
    }

    /**
     * Executes statements as one transaction of their own, in one round trip.
     *
     * @param migration the migration that the transaction marks as applied; null for an ordinary transaction
     */
    public List<Result> executeAtomically(List<Statement> statements, @Nullable Migrate migration) {
        checkOpen();
        List<Statement> sent = pragmas.executeAhead(statements);
        Write.Builder first = firstStep(settings());
        if (migration != null) {
            first.setMigration(migration);
        }
        return heads(new LeaderTransaction(caller, first, new History(), retryTimeout).step(sent, Write.End.COMMIT));
    }

    /**
     * Begins a transaction that records a migration when it commits, and takes the write lock.
     *
     * @throws SqlFailure of the kind {@code MIGRATED} if a migration with this id has been applied
     */
    public void beginMigration(Migrate migration) {
        checkOpen();
        if (transaction != null) {
            throw new IllegalStateException("a migration cannot begin within a transaction");
        }
        Transaction started = new Transaction(false, settings());
        started.used = true;
        started.onLeader = new LeaderTransaction(
                caller, firstStep(settings()).setMigration(migration), started.history, retryTimeout);
        started.onLeader.step(List.of(), Write.End.NONE);
        transaction = started;
    }

    private ParsedStatement parse(Statement statement) {
        checkOpen();
        ParsedStatement parsed = ParsedStatement.of(statement.getSql());
        if (readOnly && parsed.kind().writes() && !statement.getDescribeOnly()) {
            throw new SqlFailure(
                    Failure.Kind.READ_ONLY,
                    "the statement writes, but only reads are allowed here (" + SqlText.shown(parsed.text()) + ")");
        } else if (!statement.getDescribeOnly()) {
            pragmas.check(parsed);
        }
        return parsed;
    }

    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("the session is closed");
        }
    }

    private Result describe(Statement statement, ParsedStatement parsed) {
        if (parsed.kind() != Kind.QUERY && !parsed.kind().changesRows()) {
            return Result.getDefaultInstance();
        }
        // If the transaction runs on the leader, ask the leader, because the transaction may have changed the schema.
        return transaction != null && transaction.onLeader != null
                ? onLeader(List.of(statement)).get(0).head()
                : reads.query(read(statement, 0)).head();
    }

    private Read.Builder read(Statement statement, int fetchSize) {
        return Read.newBuilder()
                .setConsistency(consistency.name())
                .setSettings(settings())
                .setStatement(statement)
                .setFetchSize(fetchSize);
    }

    private Cursor query(Statement statement, int fetchSize) {
        Transaction current = current();
        if (current == null) {
            return reads.query(read(statement, fetchSize));
        } else if (!current.readsSnapshot || current.onLeader != null) {
            return onLeader(List.of(statement)).get(0);
        }
        current.used = true;
        try {
            Cursor cursor = reads.query(read(statement, readOnly ? fetchSize : 0), current.history);
            if (readOnly && cursor.hasMorePages()) {
                current.history.discard();
                return cursor;
            }
            Result result = cursor.toResult();
            current.history.add(statement, result);
            return Cursor.of(result);
        } catch (SqlFailure e) {
            current.failure = e.failure().getRolledBack() ? e.getMessage() : null;
            current.history.add(statement, e.failure());
            throw e;
        }
    }

    /** {@return the transaction that the next statement belongs to; null in auto-commit mode} */
    private @Nullable Transaction current() {
        if (transaction == null && !autoCommit) {
            transaction = new Transaction(readOnly || deferred, settings());
        }
        if (transaction != null && transaction.failure != null) {
            throw cannotContinue(transaction.failure);
        }
        return transaction;
    }

    private static SqlFailure cannotContinue(String why) {
        return new SqlFailure(
                        Failure.Kind.FAILED,
                        "the transaction cannot continue or commit, because an earlier statement failed and rolled it"
                                + " back: " + why)
                .rolledBack();
    }

    private Write.Builder firstStep(Settings atStart) {
        return Write.newBuilder().setSettings(atStart).setLockTimeoutMillis(pragmas.lockTimeoutMillis);
    }

    private List<Cursor> onLeader(List<Statement> statements) {
        Consumer<List<Cursor>> note = results -> note(statements, results);
        Transaction current = current();
        if (current == null) {
            return new LeaderTransaction(caller, firstStep(settings()), new History(), retryTimeout)
                    .step(statements, Write.End.AUTO_COMMIT, note);
        }
        LeaderTransaction onLeader = current.onLeader;
        if (onLeader == null) {
            reads.endSnapshot();
            Write.Builder first = firstStep(current.used ? current.settings : settings());
            if (mayUseSnapshot && !current.used && startsWithQuery(statements)) {
                first.setMayUseSnapshot(true);
            }
            onLeader = new LeaderTransaction(caller, first, current.history, retryTimeout);
            current.onLeader = onLeader;
            current.used = true;
        }
        try {
            return onLeader.step(statements, Write.End.NONE, note);
        } catch (SqlFailure | PaxosException e) {
            current.failure = onLeader.isOpen() ? null : e.getMessage();
            throw e;
        }
    }

    private static boolean startsWithQuery(List<Statement> statements) {
        return !statements.isEmpty()
                && ParsedStatement.of(statements.get(0).getSql()).kind() == Kind.QUERY;
    }

    /** Keeps the values of last_insert_rowid() and changes() for later transactions. */
    private void note(List<Statement> statements, List<Cursor> results) {
        for (int i = 0; i < results.size(); i++) {
            Result result = results.get(i).head();
            lastRowid = Objects.requireNonNullElse(results.get(i).rowid(), lastRowid);
            if (result.getChanged() != settings.getChanges()
                    && ParsedStatement.of(statements.get(i).getSql()).kind().changesRows()) {
                settings = settings.toBuilder().setChanges(result.getChanged()).build();
            }
        }
    }

    /**
     * {@return the settings for a new transaction or query} They include the last inserted rowid, which is refreshed
     * here because replaying a transaction may have changed it.
     */
    private Settings settings() {
        if (settings.getLastRowid() != lastRowid.peek()) {
            settings = settings.toBuilder().setLastRowid(lastRowid.peek()).build();
        }
        return settings;
    }

    private Result setting(Statement statement, ParsedStatement pragma) {
        boolean sets = !pragma.value().isEmpty();
        boolean isForeignKeys = pragma.name().equals(Pragmas.FOREIGN_KEYS);
        boolean inUse = transaction != null && transaction.used;
        boolean inTransaction = transaction != null || !autoCommit;
        boolean defers = pragma.name().equals(Pragmas.DEFER_FOREIGN_KEYS) && inTransaction;
        Result result = Result.getDefaultInstance();
        if (!readOnly && !isForeignKeys && (inUse || defers)) {
            result = onLeader(List.of(statement)).get(0).head();
        } else if (!sets) {
            return Result.newBuilder()
                    .addColumns(pragma.name())
                    .addDeclaredTypes("")
                    .addTables("")
                    .addRows(Row.newBuilder().addCells(Cells.of(Pragmas.isOn(settings, pragma.name()) ? 1 : 0)))
                    .build();
        }
        if (sets && !(isForeignKeys && inTransaction)) { // SQLite, too, ignores foreign_keys inside a transaction.
            settings = Pragmas.changed(settings, pragma);
        }
        return result;
    }

    private void begin(ParsedStatement begin) {
        if (transaction != null) {
            throw new SqlFailure(Failure.Kind.FAILED, "cannot start a transaction within a transaction");
        }
        boolean locks = begin.name().equals("immediate") || begin.name().equals("exclusive");
        transaction = new Transaction(readOnly || begin.name().equals("deferred") || (deferred && !locks), settings());
        if (locks && !readOnly) {
            try {
                onLeader(List.of());
            } catch (SqlFailure | PaxosException e) {
                transaction = null;
                throw e;
            }
        }
    }

    private void savepoint(Statement statement, ParsedStatement parsed) {
        Transaction current = current();
        if (current == null && parsed.kind() == Kind.SAVEPOINT) {
            current = new Transaction(readOnly || deferred, settings());
            current.endsWithSavepoint = true;
            transaction = current;
        }
        int index = current == null ? -1 : current.savepoints.lastIndexOf(parsed.name());
        if (current == null || (index < 0 && parsed.kind() != Kind.SAVEPOINT)) {
            throw new SqlFailure(Failure.Kind.FAILED, "no such savepoint: " + parsed.name());
        }
        if (!readOnly || current.onLeader != null) {
            onLeader(List.of(statement));
        }
        if (parsed.kind() == Kind.SAVEPOINT) {
            current.savepoints.add(parsed.name());
            return;
        }
        current.savepoints
                .subList(parsed.kind() == Kind.RELEASE ? index : index + 1, current.savepoints.size())
                .clear();
        if (current.endsWithSavepoint && current.savepoints.isEmpty()) {
            commit();
        }
    }

    /**
     * Commits the transaction, if there is one. As in SQLite, the transaction stays open if a deferred foreign key is
     * violated. After any other failure it is over.
     */
    public void commit() {
        Transaction ending = end();
        if (ending != null && ending.failure != null) {
            throw cannotContinue(ending.failure);
        } else if (ending == null || ending.onLeader == null) {
            return;
        }
        try {
            ending.onLeader.step(List.of(), Write.End.COMMIT);
        } catch (SqlFailure e) {
            if (e.kind() != Failure.Kind.CONSTRAINT) {
                throw e;
            }
            if (!ending.onLeader.isOpen()) {
                // The leader has released the lock, because the commit was retried. The next statement replays the
                // transaction under a new number.
                ending.onLeader = ending.onLeader.reopened();
            }
            transaction = ending;
            throw new SqlFailure(e.failure().toBuilder().setRolledBack(false).build(), List.of());
        }
    }

    /** Rolls the transaction back, if there is one. This never fails. */
    public void rollback() {
        Transaction ending = end();
        if (ending != null && ending.onLeader != null) {
            ending.onLeader.abandon();
        }
    }

    /**
     * Rolls the transaction back, and waits until the state that it has read is known to be committed. On the leader, a
     * transaction may have read the changes of earlier transactions that are not replicated yet.
     *
     * @throws SqlFailure of the kind {@code CONFLICT} if the results that the transaction has seen are not valid
     */
    public void rollbackAndConfirmReads() {
        Transaction ending = end();
        if (ending != null && ending.onLeader != null && ending.onLeader.isOpen()) {
            try {
                ending.onLeader.step(List.of(), Write.End.ROLLBACK);
            } catch (SqlFailure e) {
                // The leader reports an idle timeout only once it has confirmed the transaction's reads.
                if (e.kind() != Failure.Kind.IDLE) {
                    throw e;
                }
            }
        }
    }

    private @Nullable Transaction end() {
        Transaction ending = transaction;
        transaction = null;
        reads.endSnapshot();
        return ending;
    }

    /** Checks that the cluster responds, outside any transaction. */
    public void ping() {
        checkOpen();
        try {
            reads.query(read(
                            Statement.newBuilder()
                                    .setSql("SELECT 1")
                                    .setQuery(true)
                                    .build(),
                            0))
                    .close();
        } catch (SqlFailure e) {
            if (e.kind() != Failure.Kind.OVERLOADED) { // Such a member responds, and still executes writes.
                throw e;
            }
        }
    }

    /** Cancels the statement that is running or waiting for the lock, if any. Any thread may call this. */
    public void cancel() {
        if (!closed) {
            caller.channel.cancel();
        }
    }

    /** Rolls back, and closes all cursors. */
    @Override
    public void close() {
        if (!closed) {
            closed = true;
            rollback();
            reads.close();
            onClose.run();
        }
    }
}
