package dev.multipaxos.sql;

import dev.multipaxos.sql.SqlText.Token;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Finds constraints that read a rowid which is not the primary key. Such rowids differ between members, so one member
 * would accept a row that the others reject.
 */
final class RowidConstraints {
    private static final Set<String> ROWID_NAMES = Set.of("rowid", "oid", "_rowid_");

    /**
     * Selects the tables whose primary key has its own index, and therefore is not the rowid, and the indexes on them.
     */
    private static final String CANDIDATES = "SELECT name, tbl_name, sql FROM sqlite_schema WHERE sql IS NOT NULL"
            + " AND EXISTS (SELECT 1 FROM pragma_index_list(tbl_name) WHERE origin = 'pk')";

    private RowidConstraints() {}

    /** {@return the names of the tables with such a CHECK, and of the unique indexes with such a WHERE clause} */
    static List<String> find(Connection connection) throws SQLException {
        List<String> found = new ArrayList<>();
        try (PreparedStatement select = connection.prepareStatement(CANDIDATES);
                ResultSet rows = select.executeQuery()) {
            while (rows.next()) {
                for (Token token :
                        conditions(SqlText.statements(rows.getString(3)).get(0))) {
                    if (token.isName()
                            && token.kind() != SqlText.Kind.TEXT
                            && ROWID_NAMES.contains(token.text().toLowerCase(Locale.ROOT))
                            && !hasColumn(connection, rows.getString(2), token.text())) {
                        found.add(rows.getString(1));
                    }
                }
            }
        }
        return found;
    }

    private static List<Token> conditions(SqlText statement) {
        if (statement.has("CREATE", "UNIQUE")) {
            return statement.tokens().stream()
                    .dropWhile(token -> !token.is("WHERE"))
                    .toList();
        }
        return CheckExpression.in(statement).stream()
                .flatMap(check -> check.tokens().stream())
                .toList();
    }

    private static boolean hasColumn(Connection connection, String table, String column) throws SQLException {
        try (PreparedStatement select = connection.prepareStatement(
                "SELECT count(*) FROM pragma_table_xinfo(?) WHERE name = ? COLLATE NOCASE")) {
            select.setString(1, table);
            select.setString(2, column);
            return Connections.number(select) > 0;
        }
    }
}
