package dev.multipaxos.sql.text;

import dev.multipaxos.sql.text.SqlText.Token;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * How deeply a statement's own text nests, and which names it uses. A level is about 750 bytes of SQLite's stack. An
 * operator, a function call and a CASE add one level to their operands. A SELECT, and an operator such as IN or LIKE,
 * add two. SQLite may substitute the columns of a subquery into the query that uses it, so their levels add up.
 *
 * <p>A named part of the statement, such as a common table expression or a generated column, has its own outline.
 */
final class Outline {
    /** The operators, from the lowest precedence to the highest. */
    private static final List<String> OPERATORS = List.of(
            "or",
            "and",
            "not = == != <> is isnull notnull in like glob match regexp between",
            "< <= > >=",
            "& | << >>",
            "+ -",
            "* / %",
            "|| -> ->>",
            "~ collate");

    private static final Map<String, Integer> PRECEDENCE = new HashMap<>();
    private static final int AND = 1;
    private static final int UNARY = OPERATORS.size() - 1;
    private static final Set<String> COSTLY = Set.of("in", "like", "glob", "match", "regexp", "between");
    private static final Set<String> SEPARATORS = Set.of(",", ";", "join", "when", "then", "else", "with", "recursive");
    private static final Set<String> BEFORE_CONDITION = Set.of("where", "having", "on");
    private static final Set<String> BEFORE_VALUES = Set.of("select", "values", "set", "by", "returning");
    private static final Set<String> WRITING = Set.of("insert", "replace", "update", "delete", "drop");
    private static final Set<String> BEFORE_WRITTEN =
            Set.of("or", "rollback", "abort", "fail", "ignore", "into", "from", "table", "if", "exists", "main", ".");

    /** SQLite's parser accepts fewer open parentheses. A statement that has this many counts as that many levels. */
    private static final int GROUPS_MAX = 2_500;

    static {
        for (int precedence = 0; precedence < OPERATORS.size(); precedence++) {
            for (String operator : OPERATORS.get(precedence).split(" ", -1)) {
                PRECEDENCE.put(operator, precedence);
            }
        }
    }

    /** The name of the part in lower case; empty for a whole statement. */
    final String name;

    /** Every word that may be a name, in lower case. */
    final Set<String> names = new HashSet<>();

    /** The tables and views whose rows the text may change, in lower case. */
    final Set<String> written = new HashSet<>();

    final List<Outline> parts = new ArrayList<>();
    int levels;

    private Outline(String name) {
        this.name = name;
    }

    /** {@return the outline of a statement} Its time and memory are linear in the length of the text. */
    static Outline of(SqlText statement) {
        return new Scanner(statement).scan();
    }

    /** The text between two parentheses, or from CASE to END. It is a list of expressions. */
    private static final class Group {
        final Outline owner;
        final boolean isCase;
        final int[] operators = new int[OPERATORS.size()]; // the levels of the current chain of each precedence
        final int[] operands = new int[OPERATORS.size()]; // the deepest operand of that chain
        boolean isCall;
        boolean isCondition; // SQLite compiles AND and OR in a condition with next to no stack.
        boolean isInBetween;

        @Nullable
        String firstName; // of the current expression

        int operand;
        int deepestExpression;
        int selects;
        int windows;
        int deepestSubquery;

        Group(Outline owner, boolean isCase) {
            this.owner = owner;
            this.isCase = isCase;
        }

        /** Ends the chains of operators that bind more tightly than a precedence, and returns their depth. */
        int fold(int precedence) {
            int depth = operand;
            operand = 0;
            for (int tighter = UNARY; tighter > precedence; tighter--) {
                depth = operators[tighter] + Math.max(operands[tighter], depth);
                operators[tighter] = 0;
                operands[tighter] = 0;
            }
            return depth;
        }

        void addOperator(String operator, int precedence) {
            if (isInBetween && precedence == AND) {
                isInBetween = false;
                return;
            }
            isInBetween |= operator.equals("between");
            operands[precedence] = Math.max(operands[precedence], fold(precedence));
            operators[precedence] += COSTLY.contains(operator) ? 2 : isCondition && precedence <= AND ? 0 : 1;
        }

        void endExpression() {
            deepestExpression = Math.max(deepestExpression, fold(-1));
            firstName = null;
        }

        int levels() {
            endExpression();
            return (isCall || isCase ? 1 : 0) + deepestExpression + 2 * selects + windows + deepestSubquery;
        }
    }

    private static final class Scanner {
        private final SqlText statement;
        private final Deque<Group> enclosing = new ArrayDeque<>();
        private Group group = new Group(new Outline(""), false);
        private String previous = ""; // the previous keyword or sign; empty after anything else
        private boolean followsName;
        private boolean expectsWritten;

        Scanner(SqlText statement) {
            this.statement = statement;
        }

        Outline scan() {
            List<Token> tokens = statement.tokens();
            for (int i = 0; i < tokens.size() && enclosing.size() < GROUPS_MAX; i++) {
                Token token = tokens.get(i);
                String word = token.kind() == SqlText.Kind.WORD ? SqlText.folded(token.text()) : "";
                if (token.kind() == SqlText.Kind.OTHER
                        && !Character.isDigit(token.text().charAt(0))) {
                    word = sign(token);
                    i += PRECEDENCE.containsKey(word) ? word.length() - 1 : 0;
                }
                boolean isName = (word.isEmpty() || !structure(word)) && token.isName();
                if (token.isName()) {
                    name(word.isEmpty() ? SqlText.folded(token.text()) : word, isName);
                }
                expectsWritten = WRITING.contains(word) || (expectsWritten && BEFORE_WRITTEN.contains(word));
                previous = word;
                followsName = isName;
            }
            int unclosed = enclosing.size();
            while (!enclosing.isEmpty()) {
                close();
            }
            group.owner.levels = Math.max(unclosed, group.levels());
            return group.owner;
        }

        /** {@return the longest operator that begins at a token, or else the token} */
        private String sign(Token token) {
            String text = statement.text();
            if ("=!<>|-".indexOf(token.text().charAt(0)) < 0) {
                return token.text();
            }
            for (int end = Math.min(text.length(), token.offset() + 3); end > token.offset() + 1; end--) {
                String sign = text.substring(token.offset(), end);
                if (PRECEDENCE.containsKey(sign)) {
                    return sign;
                }
            }
            return token.text();
        }

        /** Handles a keyword or sign, and returns false if it says nothing about the structure. */
        private boolean structure(String word) {
            Integer precedence = PRECEDENCE.get(word);
            if (precedence != null) {
                boolean isUnary = PRECEDENCE.containsKey(previous) && (word.equals("-") || word.equals("+"));
                group.addOperator(word, isUnary ? UNARY : precedence);
            } else if (word.equals("(") || word.equals("case")) {
                open(word.equals("case"));
            } else if ((word.equals(")") || (word.equals("end") && group.isCase)) && !enclosing.isEmpty()) {
                close();
            } else if (word.equals("over")) {
                group.windows++;
            } else if (BEFORE_CONDITION.contains(word) || BEFORE_VALUES.contains(word)) {
                group.endExpression();
                group.isCondition = BEFORE_CONDITION.contains(word);
                group.selects += word.equals("select") ? 1 : 0;
            } else if (SEPARATORS.contains(word) || (word.equals("from") && !previous.equals("distinct"))) {
                group.endExpression();
            } else {
                return false;
            }
            return true;
        }

        private void name(String name, boolean mayNamePart) {
            group.owner.names.add(name);
            if (mayNamePart && group.firstName == null) {
                group.firstName = name;
            }
            if (expectsWritten) {
                group.owner.written.add(name);
            }
        }

        private void open(boolean isCase) {
            Outline owner = group.owner;
            boolean isPart = !isCase && (previous.equals("as") || previous.equals("materialized"));
            if (isPart && group.firstName != null) {
                owner = new Outline(group.firstName);
                group.owner.parts.add(owner);
            }
            Group inner = new Group(owner, isCase);
            inner.isCall = followsName && !isPart;
            inner.isCondition = group.isCondition && !inner.isCall && !isCase;
            enclosing.push(group);
            group = inner;
        }

        private void close() {
            Group inner = group;
            group = enclosing.pop();
            if (!inner.owner.equals(group.owner)) {
                inner.owner.levels = inner.levels();
            } else if (inner.selects > 0) {
                group.deepestSubquery = Math.max(group.deepestSubquery, inner.levels());
                group.operand = Math.max(group.operand, 1);
            } else {
                group.operand = Math.max(group.operand, inner.levels());
            }
        }
    }
}
