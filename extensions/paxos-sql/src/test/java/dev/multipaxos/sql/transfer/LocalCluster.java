package dev.multipaxos.sql.transfer;

import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Members in one process, with logs in memory. */
final class LocalCluster implements AutoCloseable {
    final List<SqlDatabase> members = new ArrayList<>();

    LocalCluster(Path directory, int size) {
        LocalNetwork network = new LocalNetwork(1);
        Membership membership = Membership.of(IntStream.rangeClosed(1, size)
                .mapToObj(id -> id + "=local:" + id)
                .toArray(String[]::new));
        IntStream.rangeClosed(1, size)
                .forEach(id -> members.add(SqlDatabase.builder(directory.resolve("member-" + id))
                        .member(id, membership)
                        .node(node -> node.storage(new MemoryStorage()).transport(network.transport(id)))
                        .start()));
    }

    SqlDatabase first() {
        return members.get(0);
    }

    /** {@return the first column of a query's rows} */
    List<String> column(String query) {
        return first().read(Consistency.LINEARIZABLE, connection -> PlainSqlite.column(connection, query));
    }

    @Override
    public void close() {
        members.forEach(SqlDatabase::close);
    }
}
