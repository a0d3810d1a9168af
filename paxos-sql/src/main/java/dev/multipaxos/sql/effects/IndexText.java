package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.sql.text.SqlText.Token;
import java.util.ArrayList;
import java.util.List;

/**
 * The parts of a CREATE INDEX statement that no pragma reports.
 *
 * @param terms the indexed expressions, without ASC or DESC
 * @param where the condition of a partial index, without table names; empty if there is none
 */
record IndexText(List<String> terms, String where) {

    static IndexText of(SqlText statement) {
        List<Token> tokens = statement.tokens();
        List<String> terms = new ArrayList<>();
        int depth = 0;
        int from = 0;
        for (int i = 0; i < tokens.size(); i++) {
            Token token = tokens.get(i);
            if (depth == 1 && (token.isOther(",") || token.isOther(")"))) {
                Token last = tokens.get(i - 1);
                int to = (last.is("ASC") || last.is("DESC")) && i - 1 > from ? last.offset() : token.offset();
                terms.add(statement.text().substring(tokens.get(from).offset(), to));
                from = i + 1;
                if (token.isOther(")")) {
                    return new IndexText(terms, unqualified(statement, i + 2));
                }
            } else if (token.isOther("(") && ++depth == 1) {
                from = i + 1;
            } else if (token.isOther(")")) {
                depth--;
            }
        }
        throw new IllegalArgumentException("not an index: " + statement.shown());
    }

    private static String unqualified(SqlText statement, int from) {
        List<Token> tokens = statement.tokens();
        StringBuilder text = new StringBuilder();
        for (int i = from; i < tokens.size(); i++) {
            if (i + 2 < tokens.size()
                    && tokens.get(i).isName()
                    && tokens.get(i + 1).isOther(".")
                    && tokens.get(i + 2).isName()) {
                i++;
            } else {
                int to = i + 1 < tokens.size()
                        ? tokens.get(i + 1).offset()
                        : statement.text().length();
                text.append(statement.text(), tokens.get(i).offset(), to);
            }
        }
        return text.toString();
    }
}
