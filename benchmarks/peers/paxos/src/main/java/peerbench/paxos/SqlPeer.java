package peerbench.paxos;

import dev.multipaxos.Membership;
import dev.multipaxos.sql.SqlBatch;
import dev.multipaxos.sql.SqlClient;
import dev.multipaxos.sql.SqlDatabase;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import peerbench.Client;
import peerbench.Env;
import peerbench.Replica;

/**
 * Runs {@code paxos:sql=true}: the SQL database. Each write is a transaction that inserts one row. {@link SqlClient}
 * blocks, so each outstanding write has a thread.
 */
final class SqlPeer {
    private SqlPeer() {}

    static Replica start(int id, Env env) {
        SqlDatabase database = SqlDatabase.builder(env.data(id))
                .member(id + 1, Membership.of(PaxosPeer.members(env)))
                .start();
        database.migrate("commands", "CREATE TABLE command(id INTEGER PRIMARY KEY, bytes BLOB NOT NULL) STRICT");
        return new Replica() {
            @Override
            public boolean isLeader() {
                return database.node().status().isLeader();
            }

            @Override
            public long term() {
                return database.node().status().ballot().round();
            }

            @Override
            public void close() {
                database.close();
            }
        };
    }

    static Client connect(Env env) {
        SqlClient client = SqlClient.connect(env.servers());
        ExecutorService threads = Executors.newCachedThreadPool();
        return new Client() {
            @Override
            public void write(byte[] command, Done done) {
                SqlBatch insert = new SqlBatch().update("INSERT INTO command(bytes) VALUES (?)", (Object) command);
                PaxosPeer.tell(CompletableFuture.supplyAsync(() -> client.execute(insert), threads), done);
            }

            @Override
            public void close() {
                client.close();
                threads.shutdown();
            }
        };
    }
}
