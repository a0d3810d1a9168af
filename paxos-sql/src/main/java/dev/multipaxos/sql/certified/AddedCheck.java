package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.SqlFunctions;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.sql.text.SqlText.Token;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies an {@code ALTER TABLE … ADD CHECK} whose outcome could differ between members. SQLite tests the existing rows
 * with the real clock and time zone here, although it forbids both when a row is written. Logs of earlier versions
 * contain such statements.
 *
 * <p>The rows are tested with the command's log timestamp as the current time, which gives the result that members got
 * when they applied the command without delay. If the log cannot reproduce the expression, the result of the successful
 * speculative run before the proposal stands.
 */
final class AddedCheck {
    private final SqlText statement;
    private final String table;
    private final CheckExpression check;

    private AddedCheck(SqlText statement, String table, CheckExpression check) {
        this.statement = statement;
        this.table = table;
        this.check = check;
    }

    /** {@return the added check, or null for a statement that SQLite executes identically on all members} */
    static @Nullable AddedCheck of(SqlText statement) {
        if (!statement.verb().equals("ALTER")) {
            return null;
        }
        List<Token> tokens = statement.tokens();
        for (int add = 3; add + 3 < tokens.size(); add++) {
            int keyword = tokens.get(add + 1).is("CONSTRAINT") ? add + 3 : add + 1;
            if (tokens.get(add).is("ADD") && tokens.get(keyword).is("CHECK")) {
                CheckExpression check = new CheckExpression(statement, keyword);
                return check.callsDateFunction() || check.irreproduciblePart() != null
                        ? new AddedCheck(statement, tokens.get(add - 1).text(), check)
                        : null;
            }
        }
        return null;
    }

    /** {@return whether a row violates the constraint, with the log timestamp as the current time} */
    boolean isViolated(Connection connection, Instant logTime) throws SQLException {
        if (check.irreproduciblePart() != null) {
            return false;
        }
        try (PreparedStatement select = connection.prepareStatement(
                "SELECT 1 FROM main." + SqlText.quoted(table) + " WHERE NOT " + check.at(logTime) + " LIMIT 1")) {
            return Connections.number(select) == 1;
        }
    }

    /**
     * Adds the constraint without testing the rows. SQLite alters an empty copy of the table, and the resulting
     * definition replaces the stored one. The caller compares the schema's digest afterwards.
     */
    void addUnchecked(Connection connection) throws SQLException {
        String altered;
        try (Connection copy = Connections.inMemory()) {
            SqlFunctions.addNewId(copy);
            Connections.run(copy, Schema.definition(connection, table));
            Connections.run(copy, statement.text());
            altered = Schema.definition(copy, table);
        }
        Schema.redefine(connection, table, altered);
    }
}
