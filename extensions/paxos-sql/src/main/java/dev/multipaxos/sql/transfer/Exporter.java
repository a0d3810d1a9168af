package dev.multipaxos.sql.transfer;

import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.session.Cursor;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.sqlite.SqlFailure;
import java.io.IOException;
import java.nio.file.Path;

/** Copies a snapshot of the cluster's database into a plain SQLite file. It takes no write lock. */
public final class Exporter implements CopySource {
    /** The maximum number of attempts. An export starts again if its snapshot is lost in a failover. */
    private static final int ATTEMPTS = 3;

    private final Session session;

    private Exporter(Session session) {
        this.session = session;
    }

    public static void run(Sessions sessions, Path file) throws IOException {
        TargetFile.checkNew(file);
        for (int attempt = 1; ; attempt++) {
            try (Session session = sessions.open()) {
                session.setReadOnly(true);
                session.setAutoCommit(false);
                TargetFile.write(file, new DatabaseCopy(new Exporter(session)));
                return;
            } catch (SqlFailure e) {
                if (e.kind() != Failure.Kind.CONFLICT || attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    @Override
    public void query(String sql, RowConsumer consumer) throws IOException {
        try (Cursor rows = session.execute(
                Statement.newBuilder().setSql(sql).setQuery(true).build(), 0)) {
            for (Row row = rows.next(); row != null; row = rows.next()) {
                consumer.accept(row.getCellsList());
            }
        }
    }
}
