package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.sqlite.SqlFunctions;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.sql.text.SqlText.Token;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The expression of a CHECK constraint, and the parts of it that can differ between members. */
final class CheckExpression {
    private static final Set<String> CHANGING_FUNCTIONS = Set.of(
            "random",
            "randomblob",
            "changes",
            "total_changes",
            "last_insert_rowid",
            "sqlite_version",
            "sqlite_source_id",
            "sqlite_compileoption_get",
            "sqlite_compileoption_used",
            SqlFunctions.NEW_ID);
    private static final Set<String> CHANGING_WORDS = Set.of("current_time", "current_date", "current_timestamp");
    private static final Set<String> DATE_FUNCTIONS =
            Set.of("date", "time", "datetime", "julianday", "unixepoch", "strftime", "timediff");
    private static final List<String> CLOCK_VALUES = List.of("now", "subsec", "subsecond");
    private static final List<String> ZONE_MODIFIERS = List.of("localtime", "utc");
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

    /** An argument of a date function, as the indexes of the two tokens that enclose it. */
    private record Argument(int open, int close) {}

    private final SqlText statement;
    private final List<Token> tokens;
    private final int open;
    private final int close;
    private final List<Argument> timeValues = new ArrayList<>();
    private final List<Argument> modifiers = new ArrayList<>();
    // For each call of a date function that omits its time value, the index of the call's closing parenthesis.
    private final List<Integer> omittedTimeValues = new ArrayList<>();

    /** Parses the expression after the keyword CHECK, which is the token at the given index. */
    CheckExpression(SqlText statement, int keyword) {
        this.statement = statement;
        this.tokens = statement.tokens();
        this.open = keyword + 1;
        List<Argument> parts = arguments(open);
        this.close = parts.isEmpty() ? open : parts.get(parts.size() - 1).close();
        for (int i = open + 1; i < close; i++) {
            if (isCall(i, DATE_FUNCTIONS) && !tokens.get(i - 1).is("AS")) { // after AS, the name is a type
                addDateCall(lowerCase(tokens.get(i)), arguments(i + 1));
            }
        }
    }

    /** Splits a list in parentheses at its commas. An empty list yields one empty argument. */
    private List<Argument> arguments(int parenthesis) {
        List<Argument> arguments = new ArrayList<>();
        int from = parenthesis;
        int depth = 0;
        for (int i = parenthesis; i < tokens.size(); i++) {
            Token token = tokens.get(i);
            if (token.isOther("(")) {
                depth++;
            } else if (token.isOther(",") && depth == 1) {
                arguments.add(new Argument(from, i));
                from = i;
            } else if (token.isOther(")") && --depth == 0) {
                arguments.add(new Argument(from, i));
                return Collections.unmodifiableList(arguments);
            }
        }
        return List.of();
    }

    private void addDateCall(String function, List<Argument> arguments) {
        int first = function.equals("strftime") ? 1 : 0; // its format comes first
        int last = function.equals("timediff") ? 1 : first;
        for (int i = 0; i < arguments.size(); i++) {
            Argument argument = arguments.get(i);
            if (argument.close() == argument.open() + 1 || arguments.size() == first) {
                omittedTimeValues.add(argument.close());
            } else if (i > last) {
                modifiers.add(argument);
            } else if (i >= first) {
                timeValues.add(argument);
            }
        }
    }

    /** {@return whether the token begins a call of one of the functions} SQLite also accepts a quoted function name. */
    private boolean isCall(int index, Set<String> functions) {
        Token token = tokens.get(index);
        return token.isName() && tokens.get(index + 1).isOther("(") && functions.contains(lowerCase(token));
    }

    private static boolean isChangingWord(Token token) {
        return token.kind() == SqlText.Kind.WORD && CHANGING_WORDS.contains(lowerCase(token));
    }

    private static String lowerCase(Token token) {
        return token.text().toLowerCase(Locale.ROOT);
    }

    boolean callsDateFunction() {
        return !timeValues.isEmpty() || !omittedTimeValues.isEmpty();
    }

    /**
     * {@return a part whose value differs between members and cannot be derived from the log; null if there is none}
     */
    @Nullable
    String irreproduciblePart() {
        for (int i = open + 1; i < close; i++) {
            if (isChangingWord(tokens.get(i)) || isCall(i, CHANGING_FUNCTIONS)) {
                return tokens.get(i).text();
            }
        }
        return literal(modifiers, ZONE_MODIFIERS);
    }

    private @Nullable String literal(List<Argument> arguments, List<String> values) {
        for (Argument argument : arguments) {
            for (Token token : tokens.subList(argument.open() + 1, argument.close())) {
                if (token.kind() == SqlText.Kind.TEXT && values.contains(lowerCase(token))) {
                    return "'" + token.text() + "'";
                }
            }
        }
        return null;
    }

    /**
     * {@return the expression in parentheses, with a fixed time in place of the clock and UTC as the time zone} The
     * returned SQL tests the arguments of date functions at run time, and replaces values such as 'now'. Replacing
     * literals in the text would not be enough, because a column can hold the text 'now', too.
     */
    String at(Instant time) {
        String literal = "'" + TIME.format(time) + "'";
        Map<Integer, String> insertions = new TreeMap<>(); // by offset in the statement
        timeValues.forEach(argument -> replace(argument, CLOCK_VALUES, literal, insertions));
        modifiers.forEach(argument -> replace(argument, ZONE_MODIFIERS, "'+0 days'", insertions));
        for (int parenthesis : omittedTimeValues) {
            String separator = tokens.get(parenthesis - 1).isOther("(") ? "" : ",";
            insertions.put(tokens.get(parenthesis).offset(), separator + literal);
        }
        StringBuilder result = new StringBuilder();
        int from = tokens.get(open).offset();
        for (Map.Entry<Integer, String> insertion : insertions.entrySet()) {
            result.append(statement.text(), from, insertion.getKey()).append(insertion.getValue());
            from = insertion.getKey();
        }
        return result.append(statement.text(), from, tokens.get(close).offset() + 1)
                .toString();
    }

    private void replace(Argument argument, List<String> values, String by, Map<Integer, String> insertions) {
        insertions.put(
                tokens.get(argument.open()).offset() + 1,
                "(SELECT CASE WHEN lower(paxos_value) IN ('" + String.join("','", values) + "') THEN " + by
                        + " ELSE paxos_value END FROM (SELECT ");
        insertions.put(tokens.get(argument.close()).offset(), " AS paxos_value))");
    }
}
