package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.sql.text.SqlText.Token;
import java.util.List;

/**
 * Removes from a table's definition the defaults that name a function or collation. Other defaults must stay, because
 * SQLite reads them as the values of rows that are older than their column. It does so only for a literal with signs
 * and casts.
 */
final class ComputedDefaults {
    private ComputedDefaults() {}

    /** {@return a CREATE TABLE statement in which these defaults are NULL} */
    static String removeFrom(String definition) {
        SqlText table = SqlText.statements(definition).get(0);
        List<Token> tokens = table.tokens();
        StringBuilder text = new StringBuilder();
        int copied = 0;
        for (int i = 1; i < tokens.size(); i++) {
            if (tokens.get(i - 1).is("DEFAULT") && tokens.get(i).isOther("(")) {
                int end = closing(tokens, i + 1);
                if (isComputed(tokens.subList(i, end + 1))) {
                    text.append(table.text(), copied, tokens.get(i).offset()).append("(NULL");
                    copied = tokens.get(end).offset();
                }
            }
        }
        return text.append(table.text().substring(copied)).toString();
    }

    private static boolean isComputed(List<Token> expression) {
        for (int i = 0; i + 1 < expression.size(); i++) {
            Token token = expression.get(i);
            if (token.is("AS")) {
                i = closing(expression, i); // A type such as VARCHAR(9) looks like a call.
            } else if (token.is("COLLATE")
                    || token.is("REGEXP")
                    || token.is("MATCH")
                    || (token.isName()
                            && !token.is("CAST")
                            && expression.get(i + 1).isOther("("))) {
                return true;
            }
        }
        return false;
    }

    /** {@return the index of the parenthesis that closes the innermost one which is open at a token} */
    private static int closing(List<Token> tokens, int from) {
        int at = from;
        for (int depth = 0; depth > 0 || !tokens.get(at).isOther(")"); at++) {
            depth += tokens.get(at).isOther("(") ? 1 : tokens.get(at).isOther(")") ? -1 : 0;
        }
        return at;
    }
}
