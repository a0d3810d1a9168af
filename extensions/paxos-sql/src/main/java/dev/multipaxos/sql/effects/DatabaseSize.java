package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.store.WalFile;
import java.nio.file.Path;
import java.sql.SQLException;

/** Measures the database as the open transaction of a workspace sees it, and the files that hold it. */
public record DatabaseSize(Workspace workspace, Path file) {

    /** {@return the size of the pages that are in use} */
    public long usedBytes() throws SQLException {
        return (pragma("page_count") - pragma("freelist_count")) * pragma("page_size");
    }

    /** {@return by how much the database file will grow once it has all pages, including those of this transaction} */
    public long unwrittenBytes() throws SQLException {
        return Math.max(
                0, pragma("page_count") * pragma("page_size") - file.toFile().length());
    }

    /** {@return the size of SQLite's write-ahead log, which takes the changed pages that do not fit into the cache} */
    public long walBytes() {
        return WalFile.bytes(file);
    }

    private long pragma(String name) throws SQLException {
        return workspace.statements().value("PRAGMA main." + name).getInteger();
    }
}
