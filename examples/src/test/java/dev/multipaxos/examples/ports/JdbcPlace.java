package dev.multipaxos.examples.ports;

import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.testkit.contract.StoragePlace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/** A directory for a {@link JdbcStorage}. Faults are injected with SQL. */
final class JdbcPlace implements StoragePlace {
    private final Path directory;
    private final List<JdbcStorage> created;

    /** Creates a new directory in {@code parent}, and adds each storage to {@code created}, for the test to close. */
    JdbcPlace(Path parent, List<JdbcStorage> created) throws IOException {
        this.directory = Files.createTempDirectory(parent, "place-");
        this.created = created;
    }

    @Override
    public DurableStorage storage() throws SQLException, StorageException {
        JdbcStorage storage = new JdbcStorage(directory);
        created.add(storage);
        return storage;
    }

    /** Loses the open transaction, as the end of the process would. The page cache survives, so fsync is not tested. */
    @Override
    public void crash() {
        created.get(created.size() - 1).close();
    }

    @Override
    public void breakDevice() throws SQLException {
        execute("log.db", "CREATE TRIGGER broken BEFORE INSERT ON log BEGIN SELECT raise(FAIL, 'broken'); END");
    }

    @Override
    public void failNextSnapshot() throws SQLException {
        execute("snapshots.db", """
                CREATE TABLE faults AS SELECT 1;
                CREATE TRIGGER broken BEFORE INSERT ON latest WHEN EXISTS (SELECT * FROM faults)
                BEGIN DELETE FROM faults; SELECT raise(FAIL, 'broken'); END""");
    }

    @Override
    public void damageSnapshot(int group) throws SQLException {
        execute("snapshots.db", "UPDATE latest SET content = zeroblob(length(content)) WHERE grp = " + group);
    }

    private void execute(String file, String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + directory.resolve(file));
                Statement statement = connection.createStatement()) {
            statement.executeUpdate(sql);
        }
    }
}
