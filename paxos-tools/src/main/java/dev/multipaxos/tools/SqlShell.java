package dev.multipaxos.tools;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.session.Cursor;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.transfer.DotCommand;
import dev.multipaxos.sql.transfer.Exporter;
import dev.multipaxos.sql.transfer.Importer;
import dev.multipaxos.sql.transfer.ScriptReader;
import dev.multipaxos.sql.transfer.ScriptRunner;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.util.List;

/** Executes a user's statements and dot commands in one session, and prints the results. */
final class SqlShell implements ScriptRunner.Listener, AutoCloseable {
    private static final String HELP = """
            .tables [PATTERN]   list the tables and views
            .schema [PATTERN]   show the CREATE statements
            .mode table|csv     set the output format
            .read FILE          run a script
            .import FILE        copy a SQLite database file into the empty cluster
            .export FILE        copy the database into a new SQLite file
            .quit               exit
            End each statement with a semicolon.""";

    private final Sessions sessions;
    private final Session session;
    private final PrintWriter out;
    private final PrintWriter err;
    private SqlRowFormat format;
    private boolean readsFile; // whether a script is running in a session of its own

    SqlShell(Sessions sessions, SqlRowFormat format, PrintWriter out, PrintWriter err) {
        this.sessions = sessions;
        this.session = sessions.open();
        this.format = format;
        this.out = out;
        this.err = err;
    }

    /** Runs a script up to its first error. */
    void run(String name, InputStream script) throws IOException {
        new ScriptRunner(session, this).run(new ScriptReader(name, script, continues -> {}));
    }

    /**
     * Prompts for statements until the user quits, and continues after errors.
     *
     * @return whether all statements succeeded
     */
    boolean interact(InputStream in) {
        session.ping();
        out.println("Enter .help for the commands.");
        ScriptRunner runner = new ScriptRunner(session, this);
        ScriptReader input = new ScriptReader("the terminal", in, continues -> {
            out.print(continues ? "...> " : session.isInTransaction() ? "sql*> " : "sql> ");
            out.flush();
        });
        boolean succeeded = true;
        for (boolean more = true; more; ) {
            try {
                more = runner.runNext(input);
            } catch (SqlFailure | PaxosException | IOException e) {
                err.println("error: " + e.getMessage());
                succeeded = false;
            }
        }
        if (session.isInTransaction()) {
            err.println("error: the open transaction was rolled back");
            return false;
        }
        return succeeded;
    }

    @Override
    public void rows(Cursor rows) throws IOException {
        if (rows.head().getColumnsCount() > 0) {
            format.print(rows, out);
            if (out.checkError()) {
                throw new IOException("the output cannot be written");
            }
        }
    }

    @Override
    public boolean execute(DotCommand command) throws IOException {
        switch (command.name()) {
            case ".help" -> out.println(HELP);
            case ".mode" -> mode(command.arguments());
            case ".tables" -> list("name", "type IN ('table', 'view')", "name", command);
            case ".schema" -> list("sql || ';'", "sql IS NOT NULL", "rowid", command);
            case ".import", ".export" -> transfer(command);
            case ".read" -> {
                if (readsFile || session.isInTransaction()) {
                    return false; // The runner includes the file in the current session.
                }
                readsFile = true;
                try {
                    ScriptRunner.run(sessions, command.file(), this);
                } finally {
                    readsFile = false;
                }
            }
            default -> {
                return false;
            }
        }
        out.flush();
        return true;
    }

    @Override
    public void ignored(DotCommand command) {
        err.println("warning: " + command.name() + " has no effect in this shell; see .help");
    }

    private void mode(List<String> arguments) {
        format = switch (String.join(" ", arguments)) {
            case "table", "column", "columns", "box" -> SqlRowFormat.TABLE;
            case "csv" -> SqlRowFormat.CSV;
            default -> throw SqlFailure.refused(".mode must be table or csv");
        };
    }

    private void list(String shown, String condition, String order, DotCommand command) {
        Statement query = Statement.newBuilder()
                .setSql("SELECT " + shown + " FROM sqlite_master WHERE " + condition
                        + " AND name NOT GLOB 'sqlite_*' AND tbl_name LIKE ? ORDER BY " + order)
                .addArguments(Cells.of(
                        command.arguments().isEmpty()
                                ? "%"
                                : command.arguments().get(0)))
                .setQuery(true)
                .build();
        for (Row row : session.execute(query, 0).toResult().getRowsList()) {
            out.println(row.getCells(0).getText());
        }
    }

    private void transfer(DotCommand command) throws IOException {
        if (session.isInTransaction()) {
            throw SqlFailure.refused(command.name() + " cannot run inside a transaction: COMMIT or ROLLBACK first");
        } else if (command.name().equals(".export")) {
            Exporter.run(sessions, command.file());
        } else if (command.arguments().size() > 1) {
            throw SqlFailure.refused(".import takes one SQLite database file. To load CSV, import it into such a file"
                    + " with sqlite3 first");
        } else if (!Importer.run(sessions, command.file())) {
            throw SqlFailure.refused(
                    command.file() + " was not imported, because the cluster has already imported a file");
        }
    }

    @Override
    public void close() {
        session.close();
    }
}
