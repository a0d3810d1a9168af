package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.text.ParsedStatement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Builds the temporary triggers that report the keys of a table's changed rows. Reporting the key of an unchanged row
 * is harmless, because the row's final image (its stored values) is read afterwards. A BEFORE trigger can therefore
 * report a key as soon as it is known, even if the change then fails. SQLite runs temporary triggers before all others,
 * so no RAISE in another trigger can skip that report.
 *
 * <p>REPLACE deletes rows without running triggers. For a table with a unique index, the triggers therefore also report
 * the start and the end of each write, and add the written row to the table's {@link RowVersions}.
 */
final class CaptureTriggers {
    /** The SQL function that reports a changed row. Its arguments are a table id and a rowid. */
    static final String MARK_ROWID = ParsedStatement.RESERVED + "mark";

    /**
     * The SQL function that reports a changed row of a WITHOUT ROWID table. A long key needs several calls. The
     * arguments are a table id, whether this call completes the key, and the next values of the key.
     */
    static final String MARK_KEY = ParsedStatement.RESERVED + "mark_key";

    /**
     * The SQL function that reports the progress of a row's write. Its arguments are a table id and the ordinal of a
     * {@link Stage}. It returns whether REPLACE may be in effect.
     */
    static final String MARK_STAGE = ParsedStatement.RESERVED + "mark_stage";

    enum Stage {
        BEFORE_INSERT,
        AFTER_INSERT,
        BEFORE_UPDATE,
        AFTER_UPDATE
    }

    private static final int VALUES_PER_CALL = 96; // Older versions of SQLite accept 100 arguments.

    private final TableShape shape;
    private final int id;

    private CaptureTriggers(TableShape shape, int id) {
        this.shape = shape;
        this.id = id;
    }

    /**
     * {@return the CREATE statement of each trigger, by its name}
     *
     * @param hasUniqueIndex whether the table has one. The key of a WITHOUT ROWID table counts
     */
    static Map<String, String> of(TableShape shape, int id, boolean hasUniqueIndex) {
        return new CaptureTriggers(shape, id).all(hasUniqueIndex);
    }

    /** {@return a query that reports all rows of a table} */
    static String markAll(TableShape shape, int id) {
        return new CaptureTriggers(shape, id).mark("") + " FROM " + shape.qualified();
    }

    private Map<String, String> all(boolean hasUniqueIndex) {
        String markOld = mark("old.") + ";";
        String markNew = mark("new.") + ";";
        Function<Stage, String> report = stage -> hasUniqueIndex ? report(stage) : "";
        Map<String, String> triggers = new LinkedHashMap<>();
        add(triggers, "BEFORE INSERT", markSameRowid() + report.apply(Stage.BEFORE_INSERT));
        add(triggers, "AFTER INSERT", markNew + report.apply(Stage.AFTER_INSERT));
        add(triggers, "BEFORE DELETE", markOld);
        String rowid = shape.key().get(0);
        String markMoved =
                shape.hasRowid() ? mark("new.") + " WHERE new." + rowid + " IS NOT old." + rowid + ";" : markNew;
        add(triggers, "BEFORE UPDATE", markOld + markMoved + report.apply(Stage.BEFORE_UPDATE));
        if (hasUniqueIndex) {
            // Report a new primary key again: REPLACE may have substituted a default for NULL.
            add(triggers, "AFTER UPDATE", (shape.hasRowid() ? "" : markNew) + report(Stage.AFTER_UPDATE));
        }
        return triggers;
    }

    @SuppressWarnings("EnumOrdinal") // The number exists only in this process's temporary triggers.
    private String report(Stage stage) {
        String call = MARK_STAGE + "(" + id + "," + stage.ordinal() + ");";
        return stage == Stage.BEFORE_INSERT || stage == Stage.BEFORE_UPDATE
                ? "SELECT " + call
                : "INSERT INTO " + RowVersions.name(id) + " SELECT new." + String.join(",new.", shape.columns())
                        + " WHERE " + call;
    }

    private void add(Map<String, String> triggers, String event, String body) {
        String name = ParsedStatement.RESERVED + id + "_" + triggers.size();
        triggers.put(
                name,
                "CREATE TEMP TRIGGER " + name + " " + event + " ON " + shape.qualified() + " BEGIN " + body + " END");
    }

    private String mark(String prefix) {
        List<String> key = shape.key().stream().map(column -> prefix + column).toList();
        if (shape.hasRowid()) {
            return "SELECT " + MARK_ROWID + "(" + id + "," + key.get(0) + ")";
        }
        List<String> calls = new ArrayList<>();
        for (int from = 0; from < key.size(); from += VALUES_PER_CALL) {
            int to = Math.min(key.size(), from + VALUES_PER_CALL);
            calls.add(MARK_KEY + "(" + id + "," + (to == key.size() ? 1 : 0) + ","
                    + String.join(",", key.subList(from, to)) + ")");
        }
        return "SELECT " + String.join(",", calls);
    }

    /** A foreign key action can stop the statement after REPLACE has deleted the row with the new rowid. */
    private String markSameRowid() {
        String rowid = shape.key().get(0);
        return shape.hasRowid()
                ? mark("") + " FROM " + shape.qualified() + " AS paxos_row WHERE " + rowid + "=new." + rowid + ";"
                : "";
    }
}
