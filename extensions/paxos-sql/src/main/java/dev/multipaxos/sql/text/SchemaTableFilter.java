package dev.multipaxos.sql.text;

import dev.multipaxos.sql.text.SqlText.Token;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Hides the library's tables from statements that read {@code sqlite_schema}. Migration tools would otherwise conclude
 * that a new database is not empty, or try to drop those tables. The statement is rewritten with a common table
 * expression that is also named {@code sqlite_schema} and omits those tables.
 */
final class SchemaTableFilter {
    private static final Set<String> NAMES = Set.of("sqlite_master", "sqlite_schema");

    private SchemaTableFilter() {}

    /** {@return the text to execute in place of a query or a statement that changes rows} */
    static String apply(SqlText statement) {
        List<Token> tokens = statement.tokens();
        Set<String> used = new LinkedHashSet<>();
        StringBuilder text = new StringBuilder();
        int copied = 0;
        for (int i = 1; i < tokens.size(); i++) {
            Token token = tokens.get(i);
            if (token.text().length() != "sqlite_master".length() || !NAMES.contains(ParsedStatement.word(tokens, i))) {
                continue;
            }
            used.add(ParsedStatement.word(tokens, i));
            if (i >= 2
                    && tokens.get(i - 1).isOther(".")
                    && ParsedStatement.word(tokens, i - 2).equals("main")) {
                text.append(statement.text(), copied, tokens.get(i - 2).offset())
                        .append(' ');
                copied = token.offset();
            }
        }
        if (used.isEmpty() || statement.verb().equals("EXPLAIN")) {
            return statement.text();
        }
        text.append(statement.text(), copied, statement.text().length());
        String rowid = statement.has("rowid") ? ", rowid AS rowid" : "";
        String filters = used.stream()
                .map(name -> name + " AS (SELECT *" + rowid + " FROM main." + name + " WHERE tbl_name NOT GLOB '"
                        + ParsedStatement.RESERVED + "*')")
                .collect(Collectors.joining(", "));
        if (!statement.verb().equals("WITH")) {
            return "WITH " + filters + " " + text;
        }
        return text.insert(tokens.get(tokens.get(1).is("RECURSIVE") ? 2 : 1).offset(), " " + filters + ", ")
                .toString();
    }
}
