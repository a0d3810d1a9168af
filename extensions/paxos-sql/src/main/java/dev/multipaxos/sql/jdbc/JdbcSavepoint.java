package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.text.SqlText;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import org.jspecify.annotations.Nullable;

/** A savepoint, which has either a name or an id. */
final class JdbcSavepoint implements Savepoint {
    private final Connection connection;
    private final int id;
    private final @Nullable String name;

    JdbcSavepoint(Connection connection, int id, @Nullable String name) {
        this.connection = connection;
        this.id = id;
        this.name = name;
    }

    boolean belongsTo(Connection other) {
        return connection.equals(other);
    }

    /** {@return the name in SQL statements} */
    String identifier() {
        return SqlText.quoted(name == null ? "jdbc_savepoint_" + id : name);
    }

    @Override
    public int getSavepointId() throws SQLException {
        if (name != null) {
            throw SqlErrors.of("3B000", "the savepoint has a name, and therefore no id");
        }
        return id;
    }

    @Override
    public String getSavepointName() throws SQLException {
        if (name == null) {
            throw SqlErrors.of("3B000", "the savepoint has no name");
        }
        return name;
    }
}
