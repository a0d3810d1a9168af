package dev.multipaxos.sql.certified;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The last slot in which each table changed. This is part of the replicated state. */
final class LastChanges {
    private final Map<String, Long> slots = new TreeMap<>();
    private final Set<String> unstored = new HashSet<>();

    void read(Statements statements) throws SQLException {
        slots.clear();
        unstored.clear();
        try (ResultSet rows =
                statements.get("SELECT name, slot FROM paxos_changed").executeQuery()) {
            while (rows.next()) {
                slots.put(rows.getString(1), rows.getLong(2));
            }
        }
    }

    /** {@return the last slot that changed the table; 0 if none did} */
    long of(Table table) {
        return slots.getOrDefault(table.name(), 0L);
    }

    void changed(Table table, long slot) {
        if (slot != slots.getOrDefault(table.name(), 0L)) {
            slots.put(table.name(), slot);
            unstored.add(table.name());
        }
    }

    /**
     * Removes the entries of dropped or renamed tables. Their entries are not needed to detect conflicts: a transaction
     * that used such a table saw an earlier schema, so it conflicts anyway.
     */
    void keepOnly(Schema schema) {
        List<String> names = schema.tables().stream().map(Table::name).toList();
        for (String name : List.copyOf(slots.keySet())) {
            if (!names.contains(name)) {
                slots.remove(name);
                unstored.add(name);
            }
        }
    }

    /** Stores this slot's changes within the slot's transaction. */
    void store(Statements statements) throws SQLException {
        for (String name : unstored) {
            Long slot = slots.get(name);
            PreparedStatement statement = statements.get(
                    slot == null ? "DELETE FROM paxos_changed WHERE name=?" : "REPLACE INTO paxos_changed VALUES(?,?)");
            statement.setString(1, name);
            if (slot != null) {
                statement.setLong(2, slot);
            }
            statement.executeUpdate();
        }
        unstored.clear();
    }
}
