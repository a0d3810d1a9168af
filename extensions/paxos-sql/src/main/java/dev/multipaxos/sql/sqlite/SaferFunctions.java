package dev.multipaxos.sql.sqlite;

import java.sql.Connection;
import java.sql.SQLException;
import org.sqlite.Function;

/**
 * Replaces the SQL functions in sqlite-jdbc's native library that can crash the process. Every connection that runs an
 * application's SQL needs the replacements.
 */
public final class SaferFunctions {
    /**
     * The driver adds SQLITE_UTF16 to a function's flags, and SQLite would then prefer the native function, which is
     * for UTF-8. This flag turns the sum into SQLITE_ANY, which replaces the functions of all encodings.
     */
    private static final int ALL_ENCODINGS = 1;

    private SaferFunctions() {}

    /** Installs the replacements. No statement may be running on the connection. */
    public static void install(Connection connection) throws SQLException {
        for (RankAggregate.Kind kind : RankAggregate.Kind.values()) {
            Function.create(connection, kind.name(), new RankAggregate(kind), 1, ALL_ENCODINGS);
        }
        for (TextFunction.Kind kind : TextFunction.Kind.values()) {
            Function.create(connection, kind.name(), new TextFunction(kind), 2, ALL_ENCODINGS);
        }
        // The native function takes its second argument as the address of code to run.
        Function refusal = new Function() {
            @Override
            protected void xFunc() throws SQLException {
                error("fts3_tokenizer() cannot register a tokenizer, because virtual tables are not supported");
            }
        };
        Function.create(connection, "fts3_tokenizer", refusal, 2, ALL_ENCODINGS);
    }
}
