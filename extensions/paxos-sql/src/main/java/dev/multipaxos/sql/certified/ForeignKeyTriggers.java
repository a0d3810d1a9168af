package dev.multipaxos.sql.certified;

import static dev.multipaxos.sql.text.SqlText.quoted;

import dev.multipaxos.sql.certified.ForeignKey.Column;
import dev.multipaxos.sql.certified.ForeignKey.Link;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.sql.text.SqlText.Token;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes the triggers that enforce the foreign keys of one table as SQLite 3.54 does. Like SQLite, they count the
 * violations that a statement causes and repairs. They compare keys in three ways:
 *
 * <ul>
 *   <li>To find a child's parent, they convert the child's value to the affinity of the parent's column.
 *   <li>To count a parent's children, they compare the two columns, which is numeric if either column is.
 *   <li>To find the rows for an action, they convert the parent's value to the affinity of the child's column.
 * </ul>
 */
final class ForeignKeyTriggers {
    /** The SQL function that adds its argument to the count of violations, and returns the sum. */
    static final String COUNT = Schema.RESERVED + "violations";

    static final String VIOLATION = "FOREIGN KEY constraint failed";

    private static final String ALWAYS = "1";
    private static final String NEVER = "0";
    private static final String HAS_VIOLATIONS = COUNT + "(0) <> 0";

    private final String table;
    private final List<ForeignKey> toParents;
    private final List<ForeignKey> fromChildren;

    ForeignKeyTriggers(String table, List<ForeignKey> keys) {
        this.table = table;
        toParents = keys.stream().filter(key -> key.child().equals(table)).toList();
        fromChildren = keys.stream()
                .filter(key -> key.references(table) && !key.links().isEmpty())
                .toList();
    }

    /** {@return the statements of each trigger, by its event, such as {@code AFTER INSERT}} */
    Map<String, List<String>> byEvent() {
        List<String> beforeDelete = new ArrayList<>();
        List<String> afterDelete = new ArrayList<>();
        List<String> afterInsert = new ArrayList<>();
        List<String> beforeUpdate = new ArrayList<>();
        List<String> afterUpdate = new ArrayList<>();
        // SQLite checks an updated row while it is out of the table, if the update concerns a key in certain ways.
        String rowIsRemoved = any(Stream.concat(
                toParents.stream().filter(key -> key.references(table)).map(key -> changes(key, Link::child)),
                fromChildren.stream()
                        .filter(key -> key.onUpdate().equals("RESTRICT"))
                        .map(key -> changes(key, Link::parent))));
        for (ForeignKey key : toParents) {
            if (!key.parentExists()) { // Only DROP TABLE gets here. It counts each row as a repaired violation.
                String hasNull = any(key.columns().stream().map(column -> of("old", column) + " IS NULL"));
                beforeDelete.add(count("NOT " + hasNull, "-1"));
            }
            if (key.links().isEmpty()) {
                continue;
            }
            String updated = key.references(table) ? changesAnyKey() : changes(key, Link::child);
            String repairs = HAS_VIOLATIONS + " AND " + isOrphan(key, "old", NEVER);
            beforeDelete.add(count(repairs, "-1"));
            beforeUpdate.add(count(updated + " AND " + repairs, "-1"));
            afterInsert.add(count(isOrphan(key, "new", ALWAYS), "1"));
            String unindexed = any(Stream.of(rowIsRemoved, changes(key, Link::parent)));
            afterUpdate.add(count(updated + " AND " + isOrphan(key, "new", unindexed), "1"));
        }
        for (ForeignKey key : fromChildren) {
            String updated = changes(key, Link::parent);
            beforeDelete.add(count(ALWAYS, children(key, "old", ALWAYS)));
            beforeUpdate.add(count(updated, children(key, "old", ALWAYS)));
            afterInsert.add(count(HAS_VIOLATIONS, "-" + children(key, "new", ALWAYS)));
            afterUpdate.add(count(updated + " AND " + HAS_VIOLATIONS, "-" + children(key, "new", rowIsRemoved)));
        }
        for (ForeignKey key : fromChildren) {
            if (!key.onDelete().equals("NO ACTION")) {
                afterDelete.add(action(key, key.onDelete()));
            }
            if (key.onUpdate().equals("RESTRICT")) {
                afterUpdate.add(action(key, "RESTRICT") + " AND NOT "
                        + all(key, link -> of("old", link.parent()) + " IS " + of("new", link.parent())));
            }
        }
        Map<String, List<String>> triggers = new LinkedHashMap<>();
        triggers.put("BEFORE DELETE", beforeDelete);
        triggers.put("AFTER DELETE", afterDelete);
        triggers.put("AFTER INSERT", afterInsert);
        triggers.put("BEFORE UPDATE", beforeUpdate);
        triggers.put("AFTER UPDATE", afterUpdate);
        triggers.values().removeIf(List::isEmpty);
        return triggers;
    }

    private static String count(String condition, String violations) {
        return "SELECT CASE WHEN " + condition + " THEN " + COUNT + "(" + violations + ") END";
    }

    /**
     * {@return the condition that a row has no parent}
     *
     * @param unindexed the condition that SQLite's index lacks the row. The row is then its own parent only if the
     *     values are equal without any conversion
     */
    private static String isOrphan(ForeignKey key, String row, String unindexed) {
        String matches = all(key, link -> of("p", link.parent()) + " = +" + of(row, link.child()));
        if (key.references(key.child()) && !key.referencesRowid()) {
            matches += " AND (NOT " + unindexed + " OR NOT " + isSameRow(key, row) + " OR "
                    + all(
                            key,
                            link -> "+" + of(row, link.parent()) + " = +" + of(row, link.child()) + " COLLATE BINARY")
                    + ")";
        }
        return all(key, link -> of(row, link.child()) + " IS NOT NULL") + " AND NOT EXISTS(SELECT 1 FROM main."
                + quoted(key.parent()) + " p WHERE " + matches + ")";
    }

    /**
     * {@return the number of a row's children}
     *
     * @param withoutItself the condition that the row does not count as its own child
     */
    private static String children(ForeignKey key, String row, String withoutItself) {
        String others =
                key.references(key.child()) ? " AND NOT (" + withoutItself + " AND " + isSameRow(key, "c") + ")" : "";
        return "(SELECT count(*) FROM main." + quoted(key.parent()) + " p, main." + quoted(key.child()) + " c WHERE "
                + isSameRow(key, row) + " AND "
                + all(key, link -> of("p", link.parent()) + " = " + of("c", link.child()))
                + others + ")";
    }

    private static String isSameRow(ForeignKey key, String row) {
        return all(key, link -> of("p", link.parent()) + " IS " + of(row, link.parent()));
    }

    private static String action(ForeignKey key, String action) {
        String child = quoted(key.child());
        String statement = switch (action) {
            case "CASCADE" -> "DELETE FROM " + child;
            case "RESTRICT" -> "SELECT RAISE(ABORT, '" + VIOLATION + "') FROM " + child;
            default ->
                key.links().stream()
                        .map(link -> quoted(link.child().name()) + " = "
                                + (action.equals("SET NULL") ? "NULL" : defaultOf(link.child())))
                        .collect(Collectors.joining(", ", "UPDATE OR ABORT " + child + " SET ", ""));
        };
        // A unary plus removes the affinity and keeps the collation. Only a rowid keeps its affinity.
        String value = key.referencesRowid() ? "CAST(%s AS INTEGER)" : "+%s";
        return statement + " WHERE "
                + all(
                        key,
                        link -> value.replace("%s", of("old", link.parent())) + " = "
                                + quoted(link.child().name()));
    }

    private static String defaultOf(Column column) {
        if (column.defaultValue().isEmpty()) {
            return "NULL";
        }
        List<Token> tokens =
                SqlText.statements(column.defaultValue()).getFirst().tokens();
        Token first = tokens.getFirst();
        // As a default, a name stands for a string.
        return tokens.size() == 1
                        && first.isName()
                        && Stream.of("NULL", "TRUE", "FALSE").noneMatch(first::is)
                ? "'" + first.text().replace("'", "''") + "'"
                : "(" + column.defaultValue() + "\n)";
    }

    private String changesAnyKey() {
        return any(Stream.concat(
                toParents.stream().map(key -> changes(key, Link::child)),
                fromChildren.stream().map(key -> changes(key, Link::parent))));
    }

    /** {@return the condition that an update changes one side of a key} A command sets only columns that change. */
    private static String changes(ForeignKey key, Function<Link, Column> side) {
        return any(key.links().stream().map(side).map(column -> {
            String before = of("old", column);
            String after = of("new", column);
            return before + " IS NOT " + after + " COLLATE BINARY OR typeof(" + before + ") <> typeof(" + after + ")";
        }));
    }

    private static String all(ForeignKey key, Function<Link, String> condition) {
        return key.links().stream().map(condition).collect(Collectors.joining(" AND ", "(", ")"));
    }

    private static String any(Stream<String> conditions) {
        return Stream.concat(Stream.of(NEVER), conditions).collect(Collectors.joining(" OR ", "(", ")"));
    }

    private static String of(String row, Column column) {
        return row + "." + quoted(column.name());
    }
}
