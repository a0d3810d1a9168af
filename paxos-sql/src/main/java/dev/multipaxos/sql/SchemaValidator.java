package dev.multipaxos.sql;

import dev.multipaxos.sql.SqlText.Token;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Detects schema features that could make replicas diverge or change rows without being captured. */
final class SchemaValidator {
    private SchemaValidator() {}

    /**
     * Validates the schema that results from a migration.
     * @throws SqlException.Refused if it cannot be replicated; the message lists all problems
     */
    static void check(Connection connection, Schema schema) throws SQLException {
        List<String> problems = new ArrayList<>();
        for (Table table : schema.tables()) {
            if (table.key().isEmpty()) {
                problems.add("table " + table.name()
                        + " has no primary key, which members need to identify its rows: add \"id INTEGER"
                        + " PRIMARY KEY\"");
            }
            for (Schema.ForeignKey foreign : Schema.foreignKeys(connection, table.name())) {
                if (foreign.actsOnUpdate()) {
                    problems.add("table " + table.name() + " has a foreign key with ON UPDATE " + foreign.onUpdate()
                            + ": remove that clause, and update the children in the transaction that changes"
                            + " the parent's key");
                }
                if (foreign.onDelete().equals("SET DEFAULT")
                        && isComputed(Schema.defaultOf(connection, table.name(), foreign.column()))) {
                    problems.add("table " + table.name()
                            + " has a foreign key with ON DELETE SET DEFAULT, but the default of " + foreign.column()
                            + " is computed separately by each member: use a constant default");
                }
            }
        }
        for (Schema.Created created : Schema.created(connection)) {
            if (created.isTable()) {
                checkText(created, problems);
            }
        }
        if (!problems.isEmpty()) {
            throw new SqlException.Refused(String.join("; ", problems));
        }
    }

    private static void checkText(Schema.Created table, List<String> problems) {
        SqlText statement = SqlText.statements(table.sql()).get(0);
        if (statement.has("INITIALLY", "DEFERRED")) {
            problems.add("table " + table.name()
                    + " has a foreign key that is INITIALLY DEFERRED: remove that clause, and insert parents"
                    + " before their children");
        }
    }

    private static boolean isComputed(String value) {
        return SqlText.statements(value).stream()
                .flatMap(text -> text.tokens().stream())
                .anyMatch(token -> token.isOther("(") || CheckExpression.isChangingWord(token));
    }

    /**
     * Checks a statement of a new migration before it runs. Every member runs each statement, even if a later one
     * removes its result from the schema.
     *
     * @throws SqlException.Refused if its outcome can differ between members
     */
    static void checkStatement(SqlText statement) {
        for (CheckExpression check : CheckExpression.in(statement)) {
            String part = check.nondeterministicPart();
            if (part != null) {
                throw new SqlException.Refused("a CHECK with " + part + " has a different result on each member:"
                        + " remove it, and check the condition in the transaction (" + statement.shown() + ")");
            }
        }
        List<Token> tokens = statement.tokens();
        boolean createsFromQuery = statement.has("CREATE", "TABLE")
                && tokens.stream().takeWhile(token -> !token.isOther("(")).anyMatch(token -> token.is("AS"));
        if (createsFromQuery) {
            throw new SqlException.Refused("a table that is created from a query has no primary key: declare its"
                    + " columns, and copy the rows in transactions (" + statement.shown() + ")");
        }
        for (int i = 1; i < tokens.size(); i++) {
            if (tokens.get(i - 1).is("REFERENCES")
                    && Schema.isOfLibrary(tokens.get(i).text())) {
                throw new SqlException.Refused("names that begin with " + Schema.RESERVED
                        + " are reserved for the library: a foreign key cannot refer to such a table ("
                        + statement.shown() + ")");
            }
        }
    }
}
