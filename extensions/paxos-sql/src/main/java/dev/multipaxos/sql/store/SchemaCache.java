package dev.multipaxos.sql.store;

import dev.multipaxos.sql.text.NestingDepth;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Shares the {@link NestingDepth} of the latest schema among the readers of one file. Thread-safe. */
final class SchemaCache {
    private static final String DEFINITIONS =
            "SELECT type, tbl_name, sql FROM main.sqlite_schema WHERE type <> 'index'";

    private record Version(long number, NestingDepth nesting) {}

    private volatile @Nullable Version latest;

    NestingDepth of(long schemaVersion, ReadingConnection snapshot) throws SQLException {
        Version known = latest;
        if (known != null && known.number() == schemaVersion) {
            return known.nesting();
        }
        List<NestingDepth.Definition> schema = new ArrayList<>();
        try (PreparedStatement query = snapshot.own(DEFINITIONS);
                ResultSet rows = query.executeQuery()) {
            while (rows.next()) {
                schema.add(new NestingDepth.Definition(rows.getString(1), rows.getString(2), rows.getString(3)));
            }
        }
        NestingDepth nesting = new NestingDepth(schema);
        if (known == null || known.number() < schemaVersion) {
            latest = new Version(schemaVersion, nesting);
        }
        return nesting;
    }
}
