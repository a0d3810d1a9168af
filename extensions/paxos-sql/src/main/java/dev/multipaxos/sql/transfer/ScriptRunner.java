package dev.multipaxos.sql.transfer;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.session.Cursor;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.sql.transfer.ScriptReader.Item;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Runs scripts in a session, and stops at the first error, like {@code sqlite3 -bail}. Consecutive writes share a round
 * trip. One thread uses an instance.
 */
public final class ScriptRunner {
    /**
     * The size at which a batch of writes is sent. It is below the size at which a session splits a request, so a batch
     * takes one round trip.
     */
    private static final int BATCH_BYTES = 300_000;

    private static final int NESTING_MAX = 25;
    private static final String INCOMPLETE_DUMP = "-- due to errors";

    /** The commands of the sqlite3 shell that change no data, and only print something or affect the output. */
    private static final Set<String> IGNORED = Set.of((".bail .changes .databases .dbconfig .echo .eqp .explain .header"
                    + " .headers .indexes .indices .mode .nullvalue .print .schema .separator .show .stats .tables"
                    + " .timeout .timer .width")
            .split(" ", -1));

    /** Receives the output of scripts. */
    public interface Listener {
        /** Consumes the rows of a statement. */
        void rows(Cursor rows) throws IOException;

        /** {@return whether the listener knows the command and has executed it} */
        boolean execute(DotCommand command) throws IOException;

        /** Is notified of a command that the listener does not know, and that would only affect the output. */
        default void ignored(DotCommand command) {}
    }

    /** Discards the output. Queries still run to their end, because any row may cause an error. */
    private static final class Silent implements Listener {
        @Override
        public void rows(Cursor rows) {
            while (rows.next() != null) {
                // The row is not needed.
            }
        }

        @Override
        public boolean execute(DotCommand command) {
            return false;
        }
    }

    /** The lines of a script that are being executed. */
    private record Place(String script, long first, long last) {
        @Override
        public String toString() {
            return script + (first == last ? ", line " + first : ", lines " + first + " to " + last);
        }
    }

    private final Session session;
    private final Listener listener;
    private final List<Statement> batch = new ArrayList<>();
    private final List<Place> batchPlaces = new ArrayList<>();
    private int batchBytes;
    private Place place = new Place("", 0, 0);
    private Place transactionStart = place;
    private boolean inTransaction;
    private boolean rolledBack; // whether the last statement was ROLLBACK
    private boolean quit;
    private int nesting;

    public ScriptRunner(Session session, Listener listener) {
        this.session = session;
        this.listener = listener;
    }

    /** Runs a file in a session of its own, and discards its output. */
    public static void run(Sessions sessions, Path script) throws IOException {
        run(sessions, script, new Silent());
    }

    /** Runs a file in a session of its own. Foreign keys are off at first, as in the sqlite3 shell. */
    public static void run(Sessions sessions, Path script, Listener listener) throws IOException {
        try (Session session = sessions.open();
                InputStream in = open(script)) {
            session.setForeignKeys(false);
            new ScriptRunner(session, listener).run(new ScriptReader(script.toString(), in, continues -> {}));
        }
    }

    private static InputStream open(Path script) throws IOException {
        if (Files.isDirectory(script) || !Files.isReadable(script)) {
            throw new IOException("the script " + script.toAbsolutePath()
                    + (Files.exists(script) ? " is not a readable file" : " does not exist"));
        }
        return Files.newInputStream(script);
    }

    /**
     * Runs a script to its end or its first error. Any transaction that is still open at that point is rolled back.
     *
     * @throws SqlFailure if a statement fails, or the script leaves a transaction open. The message names the line, and
     *     says which statements have taken effect
     */
    public void run(ScriptReader script) throws IOException {
        try {
            runAll(script);
            if (inTransaction) {
                place = transactionStart;
                throw SqlFailure.refused("the script ends without committing this transaction. It may be truncated,"
                        + " or lack a COMMIT");
            }
        } catch (SqlFailure e) {
            throw new SqlFailure(
                    e.failure().toBuilder().setMessage(located(e, false)).build(), List.of());
        } catch (PaxosException e) {
            String message = located(e, e.mayHaveBeenApplied());
            throw e.mayHaveBeenApplied()
                    ? new PaxosException.OutcomeUnknown(message)
                    : e instanceof PaxosException.Unavailable ? new PaxosException.Unavailable(message) : e;
        } catch (IOException e) {
            throw new IOException(located(e, false), e);
        } finally {
            session.rollback();
            inTransaction = false;
        }
    }

    /**
     * Runs the next statement or command of an interactive user. After a failure, the user's transaction stays open.
     *
     * @return false at the end of the input, or after {@code .quit}
     */
    public boolean runNext(ScriptReader input) throws IOException {
        try {
            boolean more = read(input);
            flush();
            return more && !quit;
        } catch (SqlFailure | PaxosException | IOException e) {
            input.skipLine(); // The rest of the line may depend on the failed statement, or be part of it.
            throw e;
        }
    }

    private String located(Exception failure, boolean mayHaveCommitted) {
        Place from = inTransaction ? transactionStart : place;
        String start = (from.script().equals(place.script()) ? "" : from.script() + ", ") + "line " + from.first();
        String effect = mayHaveCommitted
                ? "Check whether the statements from " + start + " to line " + place.last() + " have taken effect"
                : inTransaction
                        ? "The transaction that begins at " + start + " was rolled back"
                        : "The script was stopped at " + start;
        String message = String.valueOf(failure.getMessage());
        if (message.contains("syntax error") && message.contains("\u00A0")) {
            message += ". The statement has no-break spaces (U+00A0): replace them with ordinary spaces";
        }
        return place + ": " + message + ". " + effect + "; any earlier statements have taken effect";
    }

    private void runAll(ScriptReader script) throws IOException {
        while (!quit && read(script)) {
            if (batchBytes >= BATCH_BYTES || !script.isReady()) {
                flush();
            }
        }
        flush();
        if (rolledBack && script.lastComment().equals(INCOMPLETE_DUMP)) {
            inTransaction = true;
            throw SqlFailure.refused("the dump ends with ROLLBACK, because sqlite3 could not read the whole database."
                    + " Repair that database with the .recover command of sqlite3, and dump it again");
        }
    }

    /** Executes the next statement or command, or adds it to the batch. Returns false at the end of the script. */
    private boolean read(ScriptReader script) throws IOException {
        Item item = null;
        List<Checked> statements = new ArrayList<>();
        try {
            item = script.next();
            if (item == null) {
                return false;
            } else if (!item.isCommand()) {
                for (SqlText written : SqlText.statements(item.text())) {
                    for (SqlText statement : DumpStatements.translate(written)) {
                        statements.add(new Checked(
                                statement.text(), ParsedStatement.of(statement).kind()));
                    }
                }
            }
        } catch (SqlFailure | IOException e) {
            flush(); // The preceding statements take effect, and their errors come first.
            place = at(script, item == null ? script.line() : item.line());
            throw e;
        }
        Place here = at(script, item.line());
        if (item.isCommand()) {
            flush();
            place = here;
            execute(DotCommand.parse(item.text()));
        }
        for (Checked statement : statements) {
            execute(statement, here);
        }
        return true;
    }

    private static Place at(ScriptReader script, long line) {
        return new Place(script.name(), line, line);
    }

    /**
     * A statement with its original text. Parsing may rewrite a statement, and the server parses it again. Sending the
     * original text keeps the statement from being rewritten twice.
     */
    private record Checked(String text, ParsedStatement.Kind kind) {}

    private void execute(Checked parsed, Place here) throws IOException {
        Statement statement =
                Statement.newBuilder().setSql(parsed.text()).setAnyResult(true).build();
        rolledBack = parsed.kind() == ParsedStatement.Kind.ROLLBACK;
        if (parsed.kind().writes()) {
            batch.add(statement);
            batchPlaces.add(here);
            batchBytes += statement.getSerializedSize();
            return;
        }
        flush();
        place = here;
        inTransaction = session.isInTransaction();
        transactionStart = inTransaction ? transactionStart : here;
        try (Cursor rows = session.execute(statement, 0)) {
            listener.rows(rows);
        }
        inTransaction = session.isInTransaction();
    }

    private void flush() throws IOException {
        if (batch.isEmpty()) {
            return;
        }
        Place first = batchPlaces.get(0);
        place = new Place(
                first.script(), first.first(), batchPlaces.get(batch.size() - 1).last());
        try {
            for (Cursor result : session.executeAll(batch)) {
                listener.rows(result);
            }
        } catch (SqlFailure e) {
            if (!e.failure().getRolledBack() && e.completed().size() < batch.size()) {
                place = batchPlaces.get(e.completed().size());
            }
            throw e;
        } finally {
            batch.clear();
            batchPlaces.clear();
            batchBytes = 0;
        }
    }

    private void execute(DotCommand command) throws IOException {
        if (command.name().equals(".quit") || command.name().equals(".exit")) {
            quit = true;
        } else if (listener.execute(command)) {
            return;
        } else if (command.name().equals(".read")) {
            include(command.file());
        } else if (IGNORED.contains(command.name())) {
            listener.ignored(command);
        } else {
            throw SqlFailure.refused("the dot command " + command.name() + " is not supported. If the script is meant"
                    + " for the sqlite3 shell, run it there and import the resulting database file");
        }
    }

    private void include(Path script) throws IOException {
        if (nesting == NESTING_MAX) {
            throw SqlFailure.refused(".read is nested " + NESTING_MAX + " deep: check whether a script reads itself");
        }
        nesting++;
        try (InputStream in = open(script)) {
            runAll(new ScriptReader(script.toString(), in, continues -> {}));
        } finally {
            nesting--;
        }
    }
}
