package dev.multipaxos.sql.certified;

import com.google.protobuf.ByteString;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.text.SqlText;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The application's tables, as SQLite describes them.
 * @param number the number of applied migrations, which identifies the same schema on every member
 * @param tables the tables ordered by name, so that a table's index is also the same on every member
 */
record Schema(long number, List<Table> tables) {

    /** The prefix of the names that are reserved for the library. */
    static final String RESERVED = "paxos_";

    /** The table in which SQLite stores the last key of each AUTOINCREMENT table. */
    static final String SEQUENCE = "sqlite_sequence";

    /** Reads the schema that a connection sees. */
    static Schema read(Connection connection, long number) throws SQLException {
        List<String> names = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows =
                        statement.executeQuery("SELECT name FROM sqlite_schema WHERE type='table' ORDER BY name")) {
            while (rows.next()) {
                String name = rows.getString(1);
                if (isOfApplication(name)) {
                    names.add(name);
                }
            }
        }
        Map<String, Integer> numbers = new HashMap<>();
        for (int i = 0; i < names.size(); i++) {
            numbers.put(SqlText.folded(names.get(i)), i);
        }
        List<List<Integer>> followers = followers(connection, names, numbers);
        List<Table> tables = new ArrayList<>();
        for (int i = 0; i < names.size(); i++) {
            tables.add(table(connection, i, names.get(i), followers.get(i)));
        }
        return new Schema(number, List.copyOf(tables));
    }

    private static boolean isOfApplication(String name) {
        return !SqlText.folded(name).startsWith("sqlite_")
                && !SqlText.folded(name).startsWith(RESERVED);
    }

    private static Table table(Connection connection, int index, String name, List<Integer> followers)
            throws SQLException {
        List<String> columns = new ArrayList<>();
        List<String> types = new ArrayList<>();
        Map<Integer, Integer> key = new HashMap<>(); // maps a position in the key to a column
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("PRAGMA table_xinfo(" + SqlText.quoted(name) + ")")) {
            while (rows.next()) {
                if (rows.getInt("hidden") != 0) {
                    continue; // a generated column
                }
                if (rows.getInt("pk") > 0) {
                    key.put(rows.getInt("pk"), columns.size());
                }
                columns.add(rows.getString("name"));
                types.add(rows.getString("type"));
            }
        }
        List<Integer> ordered = key.entrySet().stream()
                .sorted(Map.Entry.comparingByKey())
                .map(Map.Entry::getValue)
                .toList();
        boolean isNumber = ordered.size() == 1 && types.get(ordered.get(0)).equalsIgnoreCase("INTEGER");
        return new Table(
                index, name, List.copyOf(columns), ordered, isNumber, isSequenced(connection, name), followers);
    }

    private static boolean isSequenced(Connection connection, String table) throws SQLException {
        return SqlText.statements(definition(connection, table)).get(0).has("AUTOINCREMENT");
    }

    /** {@return the CREATE TABLE statement of an existing table} */
    static String definition(Connection connection, String table) throws SQLException {
        try (PreparedStatement select = connection.prepareStatement(
                "SELECT sql FROM sqlite_schema WHERE type='table' AND name=? COLLATE NOCASE")) {
            select.setString(1, table);
            try (ResultSet rows = select.executeQuery()) {
                if (!rows.next()) {
                    throw new SQLException("no such table: " + table);
                }
                return rows.getString(1);
            }
        }
    }

    /** Replaces the CREATE TABLE statement of a table, without changing or testing its rows. */
    static void redefine(Connection connection, String table, String definition) throws SQLException {
        long version;
        try (PreparedStatement select = connection.prepareStatement("PRAGMA main.schema_version");
                ResultSet rows = select.executeQuery()) {
            rows.next();
            version = rows.getLong(1);
        }
        Connections.run(connection, "PRAGMA writable_schema=ON");
        try (PreparedStatement update = connection.prepareStatement(
                "UPDATE main.sqlite_schema SET sql=? WHERE type='table' AND name=? COLLATE NOCASE")) {
            update.setString(1, definition);
            update.setString(2, table);
            update.executeUpdate();
            // makes all connections reload the schema
            Connections.run(connection, "PRAGMA main.schema_version=" + (version + 1));
        } finally {
            Connections.run(connection, "PRAGMA writable_schema=OFF");
        }
    }

    /** {@return the names of the generated columns that are not stored} */
    static List<String> virtualColumns(Connection connection, String table) throws SQLException {
        List<String> columns = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("PRAGMA table_xinfo(" + SqlText.quoted(table) + ")")) {
            while (rows.next()) {
                if (rows.getInt("hidden") == 2) {
                    columns.add(rows.getString("name"));
                }
            }
        }
        return columns;
    }

    /**
     * {@return for each table, the tables that change when one of its rows is deleted} They change through foreign key
     * actions, directly or transitively.
     */
    private static List<List<Integer>> followers(
            Connection connection, List<String> names, Map<String, Integer> numbers) throws SQLException {
        List<List<Integer>> direct = new ArrayList<>();
        names.forEach(name -> direct.add(new ArrayList<>()));
        for (int child = 0; child < names.size(); child++) {
            for (Reference foreign : foreignKeys(connection, names.get(child))) {
                Integer parent = numbers.get(SqlText.folded(foreign.parent()));
                if (parent != null && foreign.actsOnDelete()) {
                    direct.get(parent).add(child);
                }
            }
        }
        List<List<Integer>> all = new ArrayList<>();
        for (List<Integer> first : direct) {
            List<Integer> reached = new ArrayList<>();
            List<Integer> open = new ArrayList<>(first);
            while (!open.isEmpty()) {
                Integer next = open.removeLast();
                if (!reached.contains(next)) {
                    reached.add(next);
                    open.addAll(direct.get(next));
                }
            }
            all.add(reached.stream().sorted().toList());
        }
        return all;
    }

    /**
     * A foreign key, or one column of a composite foreign key.
     * @param parent the referenced table
     * @param onDelete the action when the parent row is deleted
     */
    private record Reference(String parent, String onDelete) {
        boolean actsOnDelete() {
            return onDelete.equals("CASCADE") || onDelete.startsWith("SET ");
        }
    }

    private static List<Reference> foreignKeys(Connection connection, String table) throws SQLException {
        List<Reference> keys = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("PRAGMA foreign_key_list(" + SqlText.quoted(table) + ")")) {
            while (rows.next()) {
                keys.add(new Reference(rows.getString("table"), rows.getString("on_delete")));
            }
        }
        return keys;
    }

    /**
     * A schema object, as stored by SQLite.
     * @param type table, index or view
     * @param name the object's name
     * @param sql the statement that created it
     */
    record Created(String type, String name, String sql) {
        boolean isTable() {
            return type.equals("table");
        }
    }

    /**
     * {@return the application's schema objects in order of creation} SQLite checks constraints in that order and
     * reports the first violation, which must be the same on every member.
     */
    static List<Created> created(Connection connection) throws SQLException {
        List<Created> created = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(
                        "SELECT type, name, sql FROM sqlite_schema WHERE sql IS NOT NULL ORDER BY rowid")) {
            while (rows.next()) {
                if (isOfApplication(rows.getString(2))) {
                    created.add(new Created(rows.getString(1), rows.getString(2), rows.getString(3)));
                }
            }
        }
        return created;
    }

    /**
     * {@return a digest of the schema as SQLite describes it} If the same migrations give two members different
     * digests, their SQLite engines differ.
     */
    static ByteString digest(Connection connection) throws SQLException {
        MessageDigest digest = Cells.sha256();
        List<Created> created = created(connection);
        created.sort(Comparator.comparingInt((Created one) -> one.isTable() ? 0 : 1)
                .thenComparing(Created::type)
                .thenComparing(Created::name));
        for (Created one : created) {
            add(digest, one.type(), one.name(), one.sql());
            if (!one.isTable()) {
                continue;
            }
            try (Statement statement = connection.createStatement();
                    ResultSet rows = statement.executeQuery("PRAGMA table_xinfo(" + SqlText.quoted(one.name()) + ")")) {
                while (rows.next()) {
                    add(
                            digest,
                            rows.getString("name"),
                            rows.getString("type"),
                            rows.getString("notnull"),
                            rows.getString("pk"),
                            rows.getString("hidden"));
                }
            }
        }
        return ByteString.copyFrom(digest.digest(), 0, Cells.DIGEST_BYTES);
    }

    private static void add(MessageDigest digest, String... texts) {
        for (String text : texts) {
            digest.update(text.getBytes(StandardCharsets.UTF_8));
            digest.update((byte) 0);
        }
    }
}
