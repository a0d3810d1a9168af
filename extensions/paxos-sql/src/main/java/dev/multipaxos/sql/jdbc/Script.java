package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.sqlite.HeapBudget;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.sql.text.SqlText.Token;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The statements in the SQL text of a JDBC call. Immutable.
 *
 * @param parameters the total number of parameters, which are numbered consecutively across the statements
 */
record Script(List<Part> parts, int parameters) {
    private static final int CACHED_SCRIPTS = 2_048;
    private static final int CACHED_CHARS = 4_096;
    private static final int MAX_PARAMETERS = 250_000;
    private static final Map<String, Script> CACHE = new ConcurrentHashMap<>();
    private static final Pattern PARAMETER =
            Pattern.compile("\\?[0-9]{0,9}|[:@$#](?:[\\w$\\P{ASCII}]|::)++(?:\\([^\\s)]*\\))?");

    /**
     * One statement.
     *
     * @param table the table of an INSERT; otherwise empty
     * @param returningOffset where a RETURNING clause can be inserted; -1 if the statement already has such a clause
     * @param warning why the statement is ignored; otherwise empty
     */
    record Part(
            String sql, ParsedStatement.Kind kind, int parameters, String table, int returningOffset, String warning) {
        boolean hasReturning() {
            return returningOffset < 0;
        }

        boolean mayReturnRows() {
            return kind == ParsedStatement.Kind.QUERY || kind == ParsedStatement.Kind.SETTING || hasReturning();
        }

        String withReturning(String columns) {
            // The line break ends a trailing comment.
            return sql.substring(0, returningOffset) + "\nRETURNING " + columns + " " + sql.substring(returningOffset);
        }
    }

    static Script of(@Nullable String sql) throws SQLException {
        if (sql == null) {
            throw SqlErrors.of("HY009", "the SQL text is null");
        }
        boolean isCached = sql.length() <= CACHED_CHARS;
        Script script = isCached ? CACHE.get(sql) : null;
        if (script == null) {
            script = parse(sql);
            if (isCached) {
                if (CACHE.size() >= CACHED_SCRIPTS) {
                    CACHE.clear();
                }
                CACHE.put(sql, script);
            }
        }
        return script;
    }

    private static Script parse(String sql) throws SQLException {
        List<Part> parts = new ArrayList<>();
        int parameters = 0;
        try {
            new HeapBudget().checkStatement(sql);
            for (SqlText statement : SqlText.statements(sql)) {
                ParsedStatement parsed = ParsedStatement.of(statement);
                ParsedStatement.Kind kind = parsed.kind();
                Part part = kind.changesRows()
                        ? new Part(
                                statement.text(),
                                kind,
                                countParameters(statement),
                                table(statement),
                                returningOffset(statement, kind),
                                "")
                        : new Part(statement.text(), kind, countParameters(statement), "", 0, parsed.warning());
                parts.add(part);
                parameters += part.parameters();
                if (parameters > MAX_PARAMETERS) {
                    throw SqlErrors.of(
                            "54000",
                            "the statement has more than " + MAX_PARAMETERS + " parameters (" + statement.shown()
                                    + ")");
                }
            }
        } catch (SqlFailure e) {
            throw SqlErrors.of(e);
        }
        return new Script(List.copyOf(parts), parameters);
    }

    /**
     * Counts the parameters by numbering them as SQLite does. A plain {@code ?}, and the first use of a named
     * parameter, get the highest number so far plus one.
     */
    private static int countParameters(SqlText statement) {
        Matcher parameter = PARAMETER.matcher(statement.text());
        Set<String> names = new HashSet<>();
        int highest = 0;
        int end = 0;
        for (Token token : statement.tokens()) {
            if (token.offset() < end
                    || "?:@$#".indexOf(statement.text().charAt(token.offset())) < 0
                    || !parameter
                            .region(token.offset(), statement.text().length())
                            .lookingAt()) {
                continue;
            }
            end = parameter.end();
            String name = parameter.group();
            if (name.startsWith("?") && name.length() > 1) {
                highest = Math.max(highest, Integer.parseInt(name.substring(1)));
            } else if (name.equals("?") || names.add(name)) {
                highest++;
            }
        }
        return highest;
    }

    /** {@return the table that follows INTO; empty if there is none} */
    private static String table(SqlText statement) {
        List<Token> tokens = statement.tokens();
        int name = indexOf(tokens, "INTO") + 1;
        if (name > 0 && name + 2 < tokens.size() && tokens.get(name + 1).isOther(".")) {
            name += 2;
        }
        return name > 0 && name < tokens.size() ? tokens.get(name).text() : "";
    }

    private static int returningOffset(SqlText statement, ParsedStatement.Kind kind) {
        List<Token> tokens = statement.tokens();
        if (indexOf(tokens, "RETURNING") >= 0) {
            return -1;
        }
        int order = indexOf(tokens, "ORDER");
        int next = order >= 0 ? order : indexOf(tokens, "LIMIT");
        return kind == ParsedStatement.Kind.UPDATE && next >= 0
                ? tokens.get(next).offset()
                : statement.end();
    }

    /** {@return the index of a keyword outside parentheses, or -1} */
    private static int indexOf(List<Token> tokens, String keyword) {
        int depth = 0;
        for (int i = 0; i < tokens.size(); i++) {
            Token token = tokens.get(i);
            if (token.isOther("(")) {
                depth++;
            } else if (token.isOther(")")) {
                depth--;
            } else if (depth == 0 && token.is(keyword) && (i == 0 || !isParameterPrefix(tokens.get(i - 1)))) {
                return i;
            }
        }
        return -1;
    }

    private static boolean isParameterPrefix(Token token) {
        return token.isOther(":") || token.isOther("@");
    }
}
