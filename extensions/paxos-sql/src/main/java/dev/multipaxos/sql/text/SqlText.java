package dev.multipaxos.sql.text;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A SQL statement's original text and its tokens. Like SQLite's tokenizer, it recognizes comments, quoted names and
 * string literals.
 */
public record SqlText(String text, List<Token> tokens) {
    private static final Set<String> BEFORE_TABLE = Set.of("from", "join", "into", "update", "table", ".");

    public enum Kind {
        /** A keyword, or a name without quotes. */
        WORD,
        /**
         * A name in {@code "double"} or {@code `back`} quotes or in {@code [brackets]}. The token omits the delimiters.
         */
        QUOTED,
        /** A string literal in single quotes. The token omits the quotes. */
        TEXT,
        /** A number, operator, parenthesis or parameter. */
        OTHER
    }

    /** A token that starts at an offset in the text of its statement. */
    public record Token(Kind kind, String text, int offset) {
        /** {@return whether this is the keyword, in any letter case} */
        public boolean is(String word) {
            return kind == Kind.WORD && text.equalsIgnoreCase(word);
        }

        /** {@return whether this is the parenthesis or operator} */
        public boolean isOther(String sign) {
            return kind == Kind.OTHER && text.equals(sign);
        }

        /** {@return whether this may be a name} In some positions SQLite also accepts a string literal as a name. */
        public boolean isName() {
            return kind != Kind.OTHER;
        }
    }

    /** Splits a script into statements. */
    private static final class Scanner {
        private final String script;
        private int at;
        private @Nullable StringBuilder withLineFeeds; // null unless a CR may end a comment
        private int lastLineFeed;

        Scanner(String script) {
            this.script = script;
        }

        List<SqlText> all() {
            List<SqlText> statements = new ArrayList<>();
            List<Token> tokens = new ArrayList<>();
            int from = -1;
            while (skipBlanks()) {
                int begin = at;
                if (script.charAt(at) == ';' && !isInTriggerBody(tokens)) {
                    at++;
                    if (!tokens.isEmpty()) {
                        statements.add(new SqlText(script.substring(from, begin).strip(), tokens));
                        tokens = new ArrayList<>();
                    }
                    continue;
                }
                from = tokens.isEmpty() ? begin : from;
                tokens.add(next(begin - from));
            }
            if (!tokens.isEmpty()) {
                statements.add(new SqlText(script.substring(from).strip(), tokens));
            }
            return statements;
        }

        /**
         * {@return whether the tokens end inside a CREATE TRIGGER statement} A trigger's body contains semicolons, so
         * only {@code ; END} ends the statement.
         */
        private static boolean isInTriggerBody(List<Token> tokens) {
            int size = tokens.size();
            if (size < 3 || !tokens.get(0).is("CREATE")) {
                return false;
            }
            boolean temporary = tokens.get(1).is("TEMP") || tokens.get(1).is("TEMPORARY");
            return tokens.get(temporary ? 2 : 1).is("TRIGGER")
                    && !(tokens.get(size - 1).is("END") && tokens.get(size - 2).isOther(";"));
        }

        /** {@return whether a token follows the whitespace and comments} */
        private boolean skipBlanks() {
            while (at < script.length()) {
                char c = script.charAt(at);
                if (c <= ' ' || c == '\uFEFF') {
                    at++;
                } else if (script.startsWith("--", at)) {
                    at = afterLineComment();
                } else if (script.startsWith("/*", at)) {
                    at = after("*/", at + 2);
                } else {
                    return true;
                }
            }
            return false;
        }

        private int afterLineComment() {
            int carriageReturn = withLineFeeds == null || at < lastLineFeed ? -1 : script.indexOf('\r', at);
            if (withLineFeeds == null || carriageReturn < 0) {
                return after("\n", at);
            }
            withLineFeeds.setCharAt(carriageReturn, '\n');
            return carriageReturn + 1;
        }

        private int after(String end, int from) {
            int found = script.indexOf(end, from);
            return found < 0 ? script.length() : found + end.length();
        }

        private Token next(int offset) {
            char c = script.charAt(at);
            return switch (c) {
                case '\'' -> new Token(Kind.TEXT, quoted('\''), offset);
                case '"', '`' -> new Token(Kind.QUOTED, quoted(c), offset);
                case '[' -> {
                    int from = at + 1;
                    at = after("]", from);
                    yield new Token(Kind.QUOTED, script.substring(from, Math.max(from, at - 1)), offset);
                }
                default -> isOfWord(c) ? word(offset) : new Token(Kind.OTHER, script.substring(at, ++at), offset);
            };
        }

        /** Reads a quoted token, in which a quote character is escaped by doubling it. */
        private String quoted(char quote) {
            StringBuilder text = new StringBuilder();
            for (at++; at < script.length(); at++) {
                char c = script.charAt(at);
                if (c == quote) {
                    if (at + 1 == script.length() || script.charAt(at + 1) != quote) {
                        at++;
                        break;
                    }
                    at++;
                }
                text.append(c);
            }
            return text.toString();
        }

        private Token word(int offset) {
            int from = at;
            while (at < script.length() && isOfWord(script.charAt(at))) {
                at++;
            }
            char first = script.charAt(from);
            return new Token(first >= '0' && first <= '9' ? Kind.OTHER : Kind.WORD, script.substring(from, at), offset);
        }

        private static boolean isOfWord(char c) {
            return Character.isLetterOrDigit(c) || c == '_' || c == '$' || c > 127;
        }
    }

    /** {@return the statements of a script, without the semicolons between them} */
    public static List<SqlText> statements(String script) {
        return new Scanner(script).all();
    }

    /**
     * Splits a script whose lines may end in CR alone. SQLite ends a comment only at a line feed, and so would ignore
     * the rest of such a script. A comment that no line feed follows therefore ends at the next CR.
     */
    public static List<SqlText> statementsOfFile(String script) {
        Scanner scanner = new Scanner(script);
        scanner.lastLineFeed = script.lastIndexOf('\n');
        if (script.lastIndexOf('\r') <= scanner.lastLineFeed) {
            return scanner.all();
        }
        StringBuilder converted = new StringBuilder(script);
        scanner.withLineFeeds = converted;
        scanner.all();
        return statements(converted.toString());
    }

    /** {@return the offset after the last token} Only comments follow it, and the last of them may be unterminated. */
    public int end() {
        Scanner scanner = new Scanner(text);
        scanner.at = tokens.get(tokens.size() - 1).offset();
        // The last token may lie beyond the end of the text. This happens if the statement ended in Unicode spaces:
        // SQLite treats them as a name, so they form a token, but strip() has removed them from the text.
        if (scanner.at < text.length()) {
            scanner.next(scanner.at);
        }
        return Math.min(scanner.at, text.length());
    }

    /** {@return the first keyword, in capitals} */
    public String verb() {
        return tokens.get(0).kind() == Kind.WORD ? tokens.get(0).text().toUpperCase(Locale.ROOT) : "";
    }

    /** {@return whether the statement contains these keywords consecutively} */
    public boolean has(String... words) {
        for (int from = 0; from + words.length <= tokens.size(); from++) {
            int same = 0;
            while (same < words.length && tokens.get(from + same).is(words[same])) {
                same++;
            }
            if (same == words.length) {
                return true;
            }
        }
        return false;
    }

    /**
     * {@return the statement without comments and with one space between tokens} Statements with the same normal form
     * mean the same to SQLite.
     */
    public String normal() {
        StringBuilder normal = new StringBuilder();
        for (Token token : tokens) {
            normal.append(normal.isEmpty() ? "" : " ");
            switch (token.kind()) {
                case WORD, OTHER -> normal.append(token.text().toLowerCase(Locale.ROOT));
                case QUOTED -> normal.append(quoted(token.text()));
                case TEXT ->
                    normal.append('\'').append(token.text().replace("'", "''")).append('\'');
            }
        }
        return normal.toString();
    }

    /** Folds case as SQLite does for names: only the ASCII letters A to Z. */
    public static String folded(String name) {
        StringBuilder folded = new StringBuilder(name);
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            if (c >= 'A' && c <= 'Z') {
                folded.setCharAt(i, (char) (c + 'a' - 'A'));
            }
        }
        return folded.toString();
    }

    /** {@return the name as a quoted identifier} */
    public static String quoted(String name) {
        return '"' + name.replace("\"", "\"\"") + '"';
    }

    /** {@return the statement for a message, shortened} */
    public String shown() {
        return shown(text);
    }

    public static String shown(String sql) {
        String line = sql.substring(0, Math.min(sql.length(), 4_000)).strip().replaceAll("\\s+", " ");
        return line.length() > 160 ? line.substring(0, 160) + "…" : line;
    }

    /**
     * {@return a statement for a message, shortened, without comments, and with a question mark for each literal}
     * SQLite may take a double-quoted name for a string, so such a name is shown only in the place of a table.
     */
    public static String withoutValues(String sql) {
        StringBuilder shown = new StringBuilder();
        for (SqlText statement : statements(sql.substring(0, Math.min(sql.length(), 4_000)))) {
            Token previous = null;
            for (Token token : statement.tokens()) {
                boolean namesTable = previous != null && BEFORE_TABLE.contains(folded(previous.text()));
                boolean isValue = switch (token.kind()) {
                    case TEXT -> true;
                    case QUOTED -> statement.text().charAt(token.offset()) == '"' && !namesTable;
                    case WORD, OTHER -> Character.isDigit(token.text().charAt(0));
                };
                int before = Math.min(token.offset(), statement.text().length()) - 1;
                shown.append(before >= 0 && statement.text().charAt(before) <= ' ' ? " " : "");
                shown.append(isValue ? "?" : token.kind() == Kind.QUOTED ? quoted(token.text()) : token.text());
                previous = token;
            }
        }
        return shown(shown.toString().replaceAll("[\\p{Cc}\\p{Z}]", " "));
    }
}
