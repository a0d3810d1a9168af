package dev.multipaxos.sql.text;

import dev.multipaxos.sql.text.SqlText.Token;
import java.util.List;
import java.util.Set;

/**
 * Names what makes a statement <i>volatile</i>: running it again on the same rows may have another result or effect. In
 * doubt, a name counts as volatile. CURRENT_TIMESTAMP, CURRENT_DATE, CURRENT_TIME and {@code new_id()} do not, because
 * the leader records their values for its replay.
 */
public final class Volatility {
    /** The date functions read the clock if a value is 'now', and that value may come from an argument or a row. */
    private static final Set<String> FUNCTIONS = Set.of(
            "random",
            "randomblob",
            "total_changes",
            "date",
            "time",
            "datetime",
            "julianday",
            "unixepoch",
            "strftime",
            "timediff");

    private Volatility() {}

    public static boolean isVolatileFunction(String name) {
        return FUNCTIONS.contains(SqlText.folded(name));
    }

    /** {@return whether a table describes the file, the connection or the library's state} */
    public static boolean isVolatileTable(String name) {
        return ParsedStatement.isReserved(name)
                || startsWith(name, "pragma_")
                || name.equalsIgnoreCase("dbstat")
                || (startsWith(name, "sqlite_") && !name.equalsIgnoreCase("sqlite_sequence"));
    }

    private static boolean startsWith(String name, String prefix) {
        return name.regionMatches(true, 0, prefix, 0, prefix.length());
    }

    /** {@return whether a statement or definition itself names a volatile function or table} */
    public static boolean isNamedIn(SqlText text) {
        List<Token> tokens = text.tokens();
        for (int i = 0; i < tokens.size(); i++) {
            Token token = tokens.get(i);
            boolean isCall = i + 1 < tokens.size() && tokens.get(i + 1).isOther("(");
            if (token.isName() && (isVolatileTable(token.text()) || (isCall && isVolatileFunction(token.text())))) {
                return true;
            }
        }
        return false;
    }
}
