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
 * Applies an {@code ALTER TABLE … ADD CHECK} whose outcome could differ between members. Logs of format 1
 * contain such statements. SQLite normally forbids a CHECK constraint to use the clock or the time zone. However, it
 * allows both while it tests the existing rows against a new constraint.
 *
 * <p>This class tests the rows with the command's log timestamp as the current time. Members that applied the command
 * right after it was chosen saw about that time on their clocks, so this reproduces their result. If the expression
 * depends on anything else that differs between members, the rows are not tested. The constraint then counts as
 * satisfied, because one member ran the statement successfully before it was proposed.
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
