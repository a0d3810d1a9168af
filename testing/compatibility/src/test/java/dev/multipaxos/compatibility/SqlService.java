package dev.multipaxos.compatibility;

import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.sql.SqlBatch;
import dev.multipaxos.sql.SqlClient;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.sql.SqlRow;
import java.nio.file.Path;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A SQL database. Each transaction increments the counter of a lane (a sequence of writes; see {@link Lanes}) and
 * inserts a row that records this write. Each member also runs an {@link EmbeddedWriter}.
 */
final class SqlService implements Service {

    @Override
    public Server start(int id, Membership founders, Path directory) {
        AtomicInteger installs = new AtomicInteger();
        Queue<String> errors = new ConcurrentLinkedQueue<>();
        NodeListener listener = new NodeListener() {
            @Override
            public void snapshotInstalled(long slot) {
                installs.incrementAndGet();
            }

            @Override
            public void divergenceDetected(String what) {
                errors.add(what);
            }
        };
        SqlDatabase database = SqlDatabase.builder(directory)
                .member(id, founders)
                .node(node -> node.storage(Service.storage(directory.resolve("log")))
                        .timing(TIMING)
                        .retention(RETENTION)
                        .listener(listener))
                .start();
        EmbeddedWriter writer = new EmbeddedWriter(database, id, errors::add);
        writer.start();
        return new Server() {
            @Override
            public void setUp() {
                database.migrate(
                        "001-lanes",
                        "CREATE TABLE lane(name TEXT PRIMARY KEY, last INTEGER NOT NULL CHECK(last > 0)) STRICT",
                        "CREATE TABLE step(lane TEXT REFERENCES lane ON DELETE CASCADE, number INTEGER, command TEXT,"
                                + " PRIMARY KEY(lane, number)) STRICT");
                database.migrate("002-index", "CREATE INDEX step_by_number ON step(number)");
                database.migrate("003-counters", EmbeddedWriter.TABLE);
            }

            @Override
            public String state() {
                if (!errors.isEmpty()) {
                    return errors.toString().replace('\n', ' ') + " is wrong";
                }
                // This member may not have executed the migration that creates the tables yet, and a local read does
                // not wait for that migration.
                if (database.query(Consistency.LOCAL, "SELECT 1 FROM sqlite_schema WHERE name = 'step'")
                        .isEmpty()) {
                    return Service.state(Map.of(), Map.of());
                }
                Map<String, Long> last = new TreeMap<>();
                Map<String, Long> steps = new TreeMap<>();
                for (SqlRow row : database.query(
                        Consistency.LOCAL,
                        "SELECT name, last, (SELECT count(*) FROM step WHERE step.lane = name) AS steps FROM lane")) {
                    last.put(row.getString("name"), row.getLong("last"));
                    steps.put(row.getString("name"), row.getLong("steps"));
                }
                return Service.state(last, steps);
            }

            @Override
            public int leader() {
                return database.node().status().leader();
            }

            @Override
            public void snapshot() {
                database.node().snapshot().join();
            }

            @Override
            public int installs() {
                return installs.get();
            }

            @Override
            public int ownWrites() {
                return writer.acknowledged();
            }

            @Override
            public void close() {
                writer.close();
                database.close();
            }
        };
    }

    @Override
    public Client connect(String[] servers) {
        SqlClient client =
                SqlClient.connect(settings -> settings.servers(servers).deadline(DEADLINE));
        return new Client() {
            @Override
            public void write(String lane, long number) {
                client.execute(new SqlBatch()
                        .update("INSERT INTO lane VALUES(?, 1) ON CONFLICT DO UPDATE SET last = last + 1", lane)
                        .update("INSERT INTO step VALUES(?, ?, ?)", lane, number, Lanes.paddedCommand(lane, number)));
            }

            @Override
            public long read(String lane) {
                return client.query(Consistency.LINEARIZABLE, "SELECT last FROM lane WHERE name = ?", lane)
                        .get(0)
                        .getLong("last");
            }

            @Override
            public void close() {
                client.close();
            }
        };
    }
}
