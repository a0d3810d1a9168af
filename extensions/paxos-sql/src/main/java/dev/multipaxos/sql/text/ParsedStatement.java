package dev.multipaxos.sql.text;

import dev.multipaxos.sql.sqlite.HeapBudget;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.SqlText.Token;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * One statement, classified by what it does. Statements are classified before SQLite prepares them, because many
 * pragmas take effect when they are prepared.
 *
 * @param kind what the statement does
 * @param text the text to execute
 * @param name the savepoint, pragma or table that the statement names, where its kind has one; otherwise empty
 * @param value the value that a pragma sets; otherwise empty
 * @param isVolatile whether the statement itself names a {@linkplain Volatility volatile} function or table
 * @param countsChanges whether the statement may call changes()
 * @param replaces whether the statement itself may ask to resolve conflicts with REPLACE
 * @param readsNoTable whether the statement is a query whose result does not depend on the database
 * @param warning why the statement, a pragma, is ignored; otherwise empty
 */
public record ParsedStatement(
        Kind kind,
        String text,
        String name,
        String value,
        boolean isVolatile,
        boolean countsChanges,
        boolean replaces,
        boolean readsNoTable,
        String warning) {

    public boolean isPragma() {
        return text.regionMatches(true, 0, "PRAGMA", 0, "PRAGMA".length());
    }

    /** {@return whether this is a DELETE or DROP statement} */
    public boolean onlyDeletes() {
        if (kind != Kind.UPDATE) {
            return kind == Kind.DROP_TABLE || kind == Kind.DROP;
        }
        return text.regionMatches(true, 0, "WITH", 0, "WITH".length())
                ? mainVerb(SqlText.statements(text).get(0).tokens()).equals("DELETE")
                : text.regionMatches(true, 0, "DELETE", 0, "DELETE".length());
    }

    /** {@return whether a text has the word REPLACE, other than in a call of that function} */
    public static boolean replaces(SqlText statement) {
        List<Token> tokens = statement.tokens();
        for (int i = 0; i < tokens.size(); i++) {
            if (tokens.get(i).is("REPLACE")
                    && (i + 1 == tokens.size() || !tokens.get(i + 1).isOther("("))) {
                return true;
            }
        }
        return false;
    }

    /** {@return whether a text may call changes()} */
    public static boolean countsChanges(String sql) {
        return SqlText.folded(sql).contains("changes");
    }

    /** The prefix of the names that are reserved for the library. */
    public static final String RESERVED = "paxos_";

    private static final int CACHED_STATEMENTS = 2_048;
    private static final int CACHED_CHARS = 4_096;
    private static final Map<String, ParsedStatement> CACHE = new ConcurrentHashMap<>();
    private static final Set<String> MAIN_VERBS = Set.of("select", "values", "insert", "replace", "update", "delete");

    /** The tokens after which SQLite takes a string literal as the name of a table. */
    private static final Set<String> BEFORE_TABLE_NAME = Set.of(
            ".", "into", "from", "join", "references", "update", "replace", "ignore", "abort", "fail", "rollback");

    /** What a statement does. */
    public enum Kind {
        QUERY,
        INSERT,
        /** An UPDATE or DELETE. */
        UPDATE,
        CREATE,
        ALTER,
        DROP_COLUMN,
        DROP_TABLE,
        /** Drops an index, view or trigger. */
        DROP,
        /** An ANALYZE or REINDEX, or a pragma that sets a number in the database file. */
        MAINTENANCE,
        BEGIN,
        COMMIT,
        ROLLBACK,
        SAVEPOINT,
        RELEASE,
        ROLLBACK_TO,
        /** A pragma that reads or changes a setting of the caller. */
        SETTING;

        /** {@return whether the statement may change the database} */
        public boolean writes() {
            return changesRows() || changesSchema();
        }

        public boolean changesRows() {
            return this == INSERT || this == UPDATE;
        }

        public boolean changesSchema() {
            return compareTo(CREATE) >= 0 && compareTo(MAINTENANCE) <= 0;
        }
    }

    /**
     * Classifies the only statement in a text.
     *
     * @throws SqlFailure if the text does not have exactly one statement, or the statement is not supported
     */
    public static ParsedStatement of(String sql) {
        ParsedStatement parsed = sql.length() <= CACHED_CHARS ? CACHE.get(sql) : null;
        if (parsed != null) {
            return parsed;
        }
        new HeapBudget().checkStatement(sql);
        List<SqlText> statements = SqlText.statements(sql);
        if (statements.isEmpty()) {
            throw SqlFailure.refused("there is no statement in '" + SqlText.shown(sql) + "'");
        } else if (statements.size() > 1) {
            throw SqlFailure.refused("there are " + statements.size() + " statements in '" + SqlText.shown(sql)
                    + "': run them one by one, so that each has its own arguments and result");
        }
        parsed = of(statements.get(0));
        if (sql.length() <= CACHED_CHARS) {
            if (CACHE.size() >= CACHED_STATEMENTS) {
                CACHE.clear();
            }
            CACHE.put(sql, parsed);
        }
        return parsed;
    }

    /**
     * Classifies a statement.
     *
     * @throws SqlFailure if the statement is not supported
     */
    public static ParsedStatement of(SqlText statement) {
        check(statement);
        if (statement.verb().equals("PRAGMA")) {
            return Pragmas.parse(statement);
        }
        Kind kind = kind(statement);
        List<Token> tokens = statement.tokens();
        String name = switch (kind) {
            case SAVEPOINT, RELEASE, ROLLBACK_TO, DROP_TABLE ->
                tokens.get(tokens.size() - 1).text();
            case ALTER, DROP_COLUMN -> word(tokens, tableIndex(tokens));
            case BEGIN -> word(tokens, 1);
            default -> "";
        };
        if (isReserved(name)) {
            throw reserved(statement, name);
        }
        String text = kind == Kind.QUERY || kind.changesRows() ? SchemaTableFilter.apply(statement) : statement.text();
        return new ParsedStatement(
                kind,
                text,
                SqlText.folded(name),
                "",
                Volatility.isNamedIn(statement),
                countsChanges(text),
                replaces(statement),
                readsNoTable(statement),
                "");
    }

    /** A query can name a table only in a FROM clause, or directly after IN. */
    private static boolean readsNoTable(SqlText statement) {
        List<Token> tokens = statement.tokens();
        for (int i = 1; i < tokens.size(); i++) {
            boolean compares = i > 1
                    && tokens.get(i - 1).is("DISTINCT")
                    && (tokens.get(i - 2).is("IS") || tokens.get(i - 2).is("NOT"));
            // SQLite needs no space after a numbered parameter, as in ?1FROM.
            boolean hidesWord = tokens.get(i - 1).isOther("?")
                    && tokens.get(i).kind() == SqlText.Kind.OTHER
                    && tokens.get(i).text().chars().anyMatch(Character::isLetter);
            if ((tokens.get(i).is("FROM") && !compares)
                    || (tokens.get(i - 1).is("IN") && tokens.get(i).isName())
                    || hidesWord) {
                return false;
            }
        }
        return statement.verb().equals("SELECT") || statement.verb().equals("VALUES");
    }

    private static void check(SqlText statement) {
        if (statement.text().indexOf('\0') >= 0) { // SQLite would ignore the rest, such as a WHERE clause.
            throw refused(
                    statement,
                    "the statement contains a NUL character: pass such text as an argument, and save"
                            + " scripts as UTF-8");
        }
        List<Token> tokens = statement.tokens();
        for (int i = 1; i < tokens.size(); i++) {
            Token token = tokens.get(i);
            if (token.isName()
                    && isReserved(token.text())
                    && (token.kind() != SqlText.Kind.TEXT || BEFORE_TABLE_NAME.contains(word(tokens, i - 1)))) {
                throw reserved(statement, token.text());
            }
        }
    }

    public static boolean isReserved(String name) {
        return name.regionMatches(true, 0, RESERVED, 0, RESERVED.length());
    }

    private static Kind kind(SqlText statement) {
        List<Token> tokens = statement.tokens();
        String verb = statement.verb().equals("WITH") ? mainVerb(tokens) : statement.verb();
        return switch (verb) {
            case "INSERT", "REPLACE" -> Kind.INSERT;
            case "UPDATE", "DELETE" -> Kind.UPDATE;
            case "CREATE" -> creation(statement);
            case "ALTER" -> dropsColumn(tokens) ? Kind.DROP_COLUMN : Kind.ALTER;
            case "DROP" -> word(tokens, 1).equals("table") ? Kind.DROP_TABLE : Kind.DROP;
            case "ANALYZE", "REINDEX" -> Kind.MAINTENANCE;
            case "BEGIN" -> Kind.BEGIN;
            case "COMMIT", "END" -> Kind.COMMIT;
            case "ROLLBACK" -> statement.has("TO") ? Kind.ROLLBACK_TO : Kind.ROLLBACK;
            case "SAVEPOINT" -> Kind.SAVEPOINT;
            case "RELEASE" -> Kind.RELEASE;
            case "ATTACH", "DETACH" ->
                throw refused(statement, "other database files cannot be attached, because they are not replicated");
            case "VACUUM" ->
                throw refused(
                        statement,
                        "VACUUM is not supported, because it renumbers rows. Each member shrinks its file by itself");
            case "EXPLAIN" -> {
                if (statement.has("PRAGMA")) {
                    throw refused(statement, "a pragma cannot be explained");
                }
                yield Kind.QUERY;
            }
            default -> Kind.QUERY; // If this is no query, SQLite reports the syntax error.
        };
    }

    /** {@return the verb that follows the common table expressions} */
    private static String mainVerb(List<Token> tokens) {
        int depth = 0;
        for (int i = 1; i < tokens.size(); i++) {
            Token token = tokens.get(i);
            depth += token.isOther("(") ? 1 : token.isOther(")") ? -1 : 0;
            if (depth == 0 && tokens.get(i - 1).isOther(")") && MAIN_VERBS.contains(word(tokens, i))) {
                return token.text().toUpperCase(Locale.ROOT);
            }
        }
        return "";
    }

    private static Kind creation(SqlText statement) {
        List<Token> tokens = statement.tokens();
        int name = word(tokens, 1).equals("unique") ? 3 : 2;
        name += word(tokens, name).equals("if") && word(tokens, name + 1).equals("not") ? 3 : 0;
        if (word(tokens, 1).equals("temp")
                || word(tokens, 1).equals("temporary")
                || (word(tokens, name).equals("temp") && word(tokens, name + 1).equals("."))) {
            throw refused(
                    statement,
                    "temporary tables, views and triggers are not supported, because they would exist"
                            + " on one member only. Use WITH in a query, or an ordinary table");
        } else if (word(tokens, 1).equals("virtual")) {
            throw refused(statement, "virtual tables are not supported, because their changes cannot be captured");
        }
        return Kind.CREATE;
    }

    private static int tableIndex(List<Token> tokens) {
        return tokens.size() > 3 && tokens.get(3).isOther(".") ? 4 : 2;
    }

    private static boolean dropsColumn(List<Token> tokens) {
        int action = tableIndex(tokens) + 1;
        return action + 1 < tokens.size()
                && tokens.get(action).is("DROP")
                && !tokens.get(action + 1).is("CONSTRAINT")
                && !tokens.get(action + 1).is("CHECK");
    }

    /** {@return a token's text in lower case; empty after the last token} */
    static String word(List<Token> tokens, int index) {
        return index < tokens.size() ? SqlText.folded(tokens.get(index).text()) : "";
    }

    private static SqlFailure reserved(SqlText statement, String name) {
        return refused(
                statement,
                "names that begin with " + RESERVED + " are reserved for the library: rename '" + name + "'");
    }

    static SqlFailure refused(SqlText statement, String why) {
        return SqlFailure.refused(why + " (" + statement.shown() + ")");
    }
}
