package dev.multipaxos.sql.transfer;

import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.sql.text.SqlText.Token;
import java.util.List;

/**
 * Adapts the scripts that the sqlite3 commands {@code .dump} and {@code .schema} produce. Some of their statements
 * manage SQLite's internal tables and storage, which a cluster does not allow. This class drops or replaces those
 * statements, so that the script still has the same effect.
 */
final class DumpStatements {
    /**
     * Statements that create sqlite_sequence indirectly. SQLite creates it with the first table that has AUTOINCREMENT,
     * and never drops it.
     */
    static final List<String> CREATE_SEQUENCES = List.of(
            "CREATE TABLE \"creates sqlite_sequence\"(id INTEGER PRIMARY KEY AUTOINCREMENT)",
            "DROP TABLE \"creates sqlite_sequence\"");

    private DumpStatements() {}

    /** {@return the statements to execute in place of a script's statement} */
    static List<SqlText> translate(SqlText statement) {
        List<Token> tokens = statement.tokens();
        String table = word(tokens, word(tokens, 2).equals("if") ? 5 : 2);
        boolean createsTable =
                statement.verb().equals("CREATE") && word(tokens, 1).equals("table");
        boolean inserts = statement.verb().equals("INSERT") && word(tokens, 1).equals("into");
        if (createsTable && table.equals("sqlite_sequence")) {
            return SqlText.statements(String.join(";", CREATE_SEQUENCES));
        } else if (inserts && (table.equals("sqlite_schema") || table.equals("sqlite_master"))) {
            throw SqlFailure.refused("the script writes to " + table + ", which .dump does to create a virtual table."
                    + " Virtual tables are not supported: drop them from a copy of the database, and dump the copy ("
                    + statement.shown() + ")");
        }
        boolean skipped = ((createsTable || inserts) && table.startsWith("sqlite_stat"))
                || (statement.verb().equals("PRAGMA") && word(tokens, 1).equals("writable_schema"))
                || (statement.verb().equals("VACUUM") && !statement.has("INTO"));
        return skipped ? List.of() : List.of(statement);
    }

    private static String word(List<Token> tokens, int index) {
        return index < tokens.size() ? SqlText.folded(tokens.get(index).text()) : "";
    }
}
