package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.SqlException;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.sql.text.SqlText.Token;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Defines the statements that the older command format 1 can replicate. */
final class StatementPolicy {
    private static final Set<String> ROWS = Set.of("SELECT", "WITH", "VALUES", "INSERT", "REPLACE", "UPDATE", "DELETE");
    private static final Set<String> SCHEMA = Set.of("CREATE", "ALTER", "DROP");
    private static final Set<String> TRANSACTION = Set.of("BEGIN", "COMMIT", "END", "ROLLBACK", "SAVEPOINT", "RELEASE");

    private StatementPolicy() {}

    /**
     * Validates a statement of a transaction.
     * @return the parsed statement
     * @throws SqlException.Refused if it is not allowed in a transaction
     */
    static SqlText inTransaction(String sql) {
        List<SqlText> statements = SqlText.statements(sql);
        if (statements.isEmpty()) {
            throw new SqlException.Refused("there is no statement in '" + SqlText.shown(sql) + "'");
        }
        SqlText statement = statements.get(0);
        String verb = statement.verb();
        if (SCHEMA.contains(verb)) {
            throw refused(statement, "the schema cannot change until every member has been upgraded");
        } else if (TRANSACTION.contains(verb)) {
            throw refused(
                    statement,
                    "transaction control statements are not allowed: the transaction commits when its"
                            + " function returns, and rolls back if it throws");
        } else if (!ROWS.contains(verb)) {
            throw refused(
                    statement,
                    "a transaction consists of SELECT, WITH, VALUES, INSERT, REPLACE, UPDATE and DELETE;"
                            + " the effects of other statements would not be replicated");
        }
        if (statements.size() > 1) {
            throw new SqlException.Refused("there are " + statements.size() + " statements in '" + SqlText.shown(sql)
                    + "': run them one by one, so that each has its own arguments and result");
        }
        if (leavesHalf(statement, "INSERT") || leavesHalf(statement, "UPDATE")) {
            throw refused(
                    statement,
                    "OR ROLLBACK and OR FAIL would leave a transaction partly applied: use OR ABORT (the"
                            + " default), OR IGNORE or OR REPLACE");
        }
        checkNames(statement);
        return statement;
    }

    private static boolean leavesHalf(SqlText statement, String verb) {
        return statement.has(verb, "OR", "ROLLBACK") || statement.has(verb, "OR", "FAIL");
    }

    /**
     * {@return whether a migration in the log may contain this statement} This check must never become stricter,
     * because it also applies to existing logs.
     */
    static boolean isSchemaChange(String sql) {
        List<SqlText> statements = SqlText.statements(sql);
        return statements.size() == 1
                && SCHEMA.contains(statements.get(0).verb())
                && statements.get(0).tokens().stream().noneMatch(token -> token.isOther(";"));
    }

    private static void checkNames(SqlText statement) {
        for (Token token : statement.tokens()) {
            if (token.isName()
                    && token.kind() != SqlText.Kind.TEXT
                    && token.text().toLowerCase(Locale.ROOT).startsWith(Schema.RESERVED)) {
                throw refused(
                        statement,
                        "names that begin with " + Schema.RESERVED + " are reserved for the library: rename '"
                                + token.text() + "'");
            }
        }
    }

    private static SqlException.Refused refused(SqlText statement, String why) {
        return new SqlException.Refused(why + " (" + statement.shown() + ")");
    }
}
