package dev.multipaxos.sql;

import dev.multipaxos.sql.SqlText.Token;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Defines the statements that are allowed in transactions and in migrations. Each refusal suggests an alternative. */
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
            throw refused(
                    statement, "a transaction changes rows, not the schema: pass this statement to migrate(id, …)");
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
     * Validates the scripts of a migration.
     * @return the statements of all scripts
     * @throws SqlException.Refused if a statement is not allowed in a migration, or there are no statements
     */
    static List<SqlText> inMigration(String... scripts) {
        List<SqlText> statements = List.of(scripts).stream()
                .flatMap(script -> SqlText.statements(script).stream())
                .toList();
        if (statements.isEmpty()) {
            throw new SqlException.Refused("a migration needs at least one statement, such as CREATE TABLE");
        }
        statements.forEach(StatementPolicy::checkMigration);
        return statements;
    }

    private static void checkMigration(SqlText statement) {
        if (!SCHEMA.contains(statement.verb())) {
            throw refused(
                    statement,
                    "a migration consists of CREATE, ALTER and DROP of tables, indexes and views; write"
                            + " rows with transact(…) after the migration");
        }
        checkKind(statement);
        if (statement.has("CONFLICT", "ROLLBACK") || statement.has("CONFLICT", "FAIL")) {
            throw refused(
                    statement,
                    "ON CONFLICT ROLLBACK and ON CONFLICT FAIL would leave a transaction partly applied:"
                            + " remove them");
        }
        checkNames(statement);
    }

    /**
     * Checks the kind of object that is created. Only the first tokens count, because a column may be named {@code
     * temp}.
     */
    private static void checkKind(SqlText statement) {
        List<Token> tokens = statement.tokens();
        Token kind = tokens.size() > 1 ? tokens.get(1) : tokens.get(0);
        boolean isTemporary = kind.is("TEMP") || kind.is("TEMPORARY");
        for (int i = 1;
                i + 1 < tokens.size()
                        && !tokens.get(i).isOther("(")
                        && !tokens.get(i).is("AS");
                i++) {
            isTemporary |= tokens.get(i).isName()
                    && tokens.get(i).text().equalsIgnoreCase("temp")
                    && tokens.get(i + 1).isOther(".");
        }
        if (isTemporary) {
            throw refused(
                    statement,
                    "temporary tables are not supported, because they would exist on one member only. Use"
                            + " WITH in a query");
        } else if (kind.is("TRIGGER")) {
            throw refused(
                    statement,
                    "triggers are not supported, because a transaction runs on one member and only its"
                            + " changed rows are replicated. Move the trigger's logic into the transaction");
        } else if (kind.is("VIRTUAL")) {
            throw refused(statement, "virtual tables are not supported, because their changes cannot be captured");
        }
    }

    /**
     * {@return whether a migration in the log may contain this statement} This check must never become stricter,
     * because it also applies to existing logs.
     */
    static boolean isSchemaChange(String sql) {
        List<SqlText> statements = SqlText.statements(sql);
        return statements.size() == 1 && SCHEMA.contains(statements.get(0).verb());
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
