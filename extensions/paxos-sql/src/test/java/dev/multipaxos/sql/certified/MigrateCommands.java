package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.proto.SqlProto.Migrate;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.SqlFunctions;
import dev.multipaxos.sql.text.SqlText;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import org.sqlite.SQLiteConnection;

/** Builds the {@link Migrate} commands of format 1, which the library only replays. */
public final class MigrateCommands {
    private MigrateCommands() {}

    /**
     * Builds the next migration of a database. It checks only that SQLite accepts the statements on empty tables.
     *
     * @param database a connection to a database of format 1
     */
    public static Migrate next(Connection database, String id, String... scripts) throws SQLException {
        return after(Migrations.all(database), id, scripts);
    }

    /** Builds the migration that follows the given ones. */
    public static Migrate after(List<Migrate> applied, String id, String... scripts) throws SQLException {
        List<String> statements = Arrays.stream(scripts)
                .flatMap(script -> SqlText.statements(script).stream())
                .map(SqlText::text)
                .toList();
        try (Connection scratch = Connections.inMemory()) {
            SqlFunctions.addNewId(scratch);
            for (Migrate earlier : applied) {
                run(scratch, earlier.getStatementsList());
            }
            run(scratch, statements);
            return Migrate.newBuilder()
                    .setId(id)
                    .setSchema(applied.size())
                    .addAllStatements(statements)
                    .setDigest(Schema.digest(scratch))
                    .setEngine(((SQLiteConnection) scratch).libversion())
                    .build();
        }
    }

    private static void run(Connection connection, List<String> statements) throws SQLException {
        for (String sql : statements) {
            Connections.run(connection, sql);
        }
    }
}
