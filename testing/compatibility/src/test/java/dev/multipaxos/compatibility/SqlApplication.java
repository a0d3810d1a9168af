package dev.multipaxos.compatibility;

import dev.multipaxos.Consistency;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.sql.SqlException;
import dev.multipaxos.sql.SqlRow;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;

/** A SQL database with each kind of key and value, and with inserts, updates, cascading deletions and migrations. */
final class SqlApplication implements Application {

    private final SqlDatabase database;

    SqlApplication(Setup setup) {
        database = SqlDatabase.builder(setup.directory())
                .member(setup.id(), setup.founders())
                .node(node -> node.storage(setup.storage())
                        .transport(setup.transport())
                        .timing(TIMING)
                        .retention(RETENTION))
                .start();
    }

    @Override
    public void setUp() {
        database.migrate(
                "001",
                "CREATE TABLE author(name TEXT COLLATE NOCASE PRIMARY KEY, rating REAL, photo BLOB, notes TEXT)",
                "CREATE TABLE book(id INTEGER PRIMARY KEY AUTOINCREMENT, author TEXT REFERENCES author ON DELETE"
                        + " CASCADE, pages INTEGER CHECK(pages > 0), sheets INTEGER AS (pages / 2))",
                "CREATE TABLE tag(author TEXT, tag TEXT, uses INTEGER NOT NULL, PRIMARY KEY(author, tag))"
                        + " STRICT, WITHOUT ROWID");
    }

    @Override
    public void write(int round) {
        String name = Application.name(round);
        String deleted = name + " deleted";
        database.transact(sql -> {
            for (String author : List.of(name, deleted)) {
                sql.update(
                        "INSERT INTO author(name, rating, photo, notes) VALUES(?, ?, ?, ?)",
                        author,
                        round / 8.0,
                        new byte[] {0, -1, (byte) round},
                        "Brontë" + " ".repeat(2_000));
                sql.update("INSERT INTO book(author, pages) VALUES(?, ?)", author, 100 + round);
            }
            return sql.update("INSERT INTO tag VALUES(?, 'novel', 1)", name);
        });
        database.transact(sql -> {
            sql.update("UPDATE tag SET uses = uses + ? WHERE author = ?", 1L << 40, name);
            sql.update("UPDATE author SET rating = NULL WHERE name = ? AND ? % 2 = 0", name, round);
            return sql.update("DELETE FROM author WHERE name = ?", deleted);
        });
        // The recording takes its snapshot between these two migrations.
        if (round == 2) {
            database.migrate("002", "CREATE INDEX book_by_author ON book(author)");
        } else if (round == StoredDataRecorder.ROUNDS - 1) {
            database.migrate("003", "ALTER TABLE book ADD COLUMN language TEXT DEFAULT 'en'");
        } else if (round > StoredDataRecorder.ROUNDS) { // The library of e922fe5f refuses a PRAGMA.
            List<SqlRow> problems = database.query(Consistency.LINEARIZABLE, "PRAGMA integrity_check");
            Service.checkEqual("the integrity", text(problems.get(0)), "ok");
        }
    }

    /** A database in format 1 accepts a new migration only after it has switched to format 2. */
    @Override
    public boolean isWritable() {
        try {
            database.migrate("004", "CREATE TABLE later(id INTEGER PRIMARY KEY)");
            return true;
        } catch (SqlException e) {
            if (String.valueOf(e.getMessage()).contains("upgrade")) {
                return false;
            }
            throw e;
        }
    }

    @Override
    public List<String> state() {
        List<String> lines = new ArrayList<>();
        for (String query : List.of(
                "SELECT 'schema', sql FROM sqlite_schema WHERE tbl_name IN ('author', 'book', 'tag') ORDER BY name",
                "SELECT 'author', name, rating, photo, trim(notes), length(notes) FROM author ORDER BY name",
                "SELECT 'book', * FROM book ORDER BY id",
                "SELECT 'tag', * FROM tag ORDER BY author",
                "SELECT 'the id of the last book was used', seq > (SELECT max(id) FROM book) FROM sqlite_sequence"
                        + " WHERE name = 'book'")) {
            database.query(Consistency.LINEARIZABLE, query).forEach(row -> lines.add(text(row)));
        }
        return lines;
    }

    private static String text(SqlRow row) {
        return row.values().stream()
                .map(value -> value instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : String.valueOf(value))
                .collect(Collectors.joining(" | "));
    }

    @Override
    public void snapshot() {
        database.node().snapshot().join();
    }

    @Override
    public void remove(int id) {
        database.node().members().remove(id).future().join();
    }

    @Override
    public void close() {
        database.close();
    }
}
