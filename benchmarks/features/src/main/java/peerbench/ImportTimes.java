package peerbench;

import static peerbench.Pairs.afterDeleting;
import static peerbench.Pairs.timed;

import dev.multipaxos.Consistency;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/** Times the import and the export of a SQLite file on a single member, beside sqlite-jdbc. */
final class ImportTimes {

    private static final int ROWS = 500_000;
    private static final String TABLE = "CREATE TABLE person(id INTEGER PRIMARY KEY, name TEXT, score INTEGER)";
    private static final String INDEX = "CREATE INDEX by_score ON person(score)";

    private ImportTimes() {}

    static void measure(Pairs pairs) throws Exception {
        Path source = pairs.folder().resolve("source.db");
        Path target = pairs.folder().resolve("target.db");
        Path data = pairs.folder().resolve("members");
        String founder = "1=127.0.0.1:" + Server.freePort();
        try (Connection sqlite = open(source);
                Statement statement = sqlite.createStatement()) {
            statement.execute(TABLE);
            statement.execute("INSERT INTO person WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE"
                    + " i < " + ROWS + ") SELECT i, hex(randomblob(40)), i * 7919 % 1000 FROM n");
            statement.execute(INDEX);
            Pairs.Timed imported = () -> {
                try (PaxosSqlMember member = new PaxosSqlMember(data, 1, founder)) {
                    member.database.query(Consistency.LINEARIZABLE, "SELECT 1");
                    return timed(() -> member.database.importDatabase(source)).seconds();
                }
            };
            Pairs.Timed copied = afterDeleting(target, timed(() -> copy(sqlite, target)));
            pairs.once("import", afterDeleting(data, imported), copied);
            try (PaxosSqlMember member = new PaxosSqlMember(data, 1, founder)) {
                long rows = member.database
                        .query(Consistency.LINEARIZABLE, "SELECT count(*) AS n FROM person")
                        .getFirst()
                        .getLong("n");
                Options.require(rows == ROWS, "the import has " + rows + " rows");
                pairs.once(
                        "export", afterDeleting(target, timed(() -> member.database.exportDatabase(target))), copied);
            }
        }
    }

    private static Connection open(Path file) throws SQLException {
        return DriverManager.getConnection("jdbc:sqlite:" + file + "?journal_mode=WAL");
    }

    /** Copies the rows through JDBC in one transaction, and then creates the index. */
    private static void copy(Connection source, Path file) throws SQLException {
        try (Connection target = open(file);
                Statement schema = target.createStatement();
                Statement query = source.createStatement();
                ResultSet row = query.executeQuery("SELECT * FROM person")) {
            target.setAutoCommit(false);
            schema.execute(TABLE);
            try (PreparedStatement insert = target.prepareStatement("INSERT INTO person VALUES (?, ?, ?)")) {
                for (int count = 1; row.next(); count++) {
                    for (int column = 1; column <= 3; column++) {
                        insert.setObject(column, row.getObject(column));
                    }
                    insert.addBatch();
                    if (count % 1_000 == 0) {
                        insert.executeBatch();
                    }
                }
                insert.executeBatch();
            }
            schema.execute(INDEX);
            target.commit();
        }
    }
}
