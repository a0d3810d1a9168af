package dev.multipaxos.sql.store;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.SqlFunctions;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.stored.StoreBinding;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The database files that a start has found, compared by their last slots. Neither {@code CURRENT} nor a file's number
 * shows which one is the newest, because files may have been moved away and back.
 *
 * @param newest the database with the highest slot; null if there is none
 * @param obsolete the files that are unfinished, or have no later slot. An unreadable database is not among them,
 *     nor is one of another data directory
 */
record FoundDatabases(@Nullable Path newest, List<Path> obsolete) {
    private static final OneLineLog LOG = OneLineLog.of(FoundDatabases.class);

    // SQLite's file header has this version at this offset once the database is in WAL mode.
    private static final int VERSION_OFFSET = 18;
    private static final int WAL_VERSION = 2;

    /**
     * Compares databases, none of which may be open.
     *
     * @param named the existing file that {@code CURRENT} names, which wins a tie
     * @param others the other databases, of which only the write-ahead log may be left
     */
    static FoundDatabases compare(@Nullable Path named, List<Path> others) throws IOException {
        Path newest = named;
        long newestSlot = named == null || others.isEmpty() ? -1 : slot(named, Long.MAX_VALUE);
        List<Path> obsolete = new ArrayList<>();
        for (Path file : others.stream().filter(Files::exists).toList()) {
            if (!isInWalMode(file)) { // It has never been the database. A crash may have left it unfinished.
                obsolete.add(file);
                continue;
            }
            long slot = slot(file, newestSlot);
            if (newest != null && newestSlot >= 0 && slot >= 0 && haveDifferentOwners(newest, file)) {
                LOG.warn("{} belongs to another data directory than {}, and is ignored", file, newest);
            } else if (slot > newestSlot) {
                if (newest != null && newestSlot >= 0) {
                    obsolete.add(newest);
                }
                newest = file;
                newestSlot = slot;
            } else if (slot >= 0) {
                obsolete.add(file);
            }
        }
        if (newestSlot > 0) { // Otherwise a log is kept, because its database may yet be put back.
            others.stream().filter(Files::notExists).forEach(obsolete::add);
        }
        return new FoundDatabases(newest, obsolete);
    }

    private static boolean haveDifferentOwners(Path one, Path other) throws IOException {
        StoreBinding first = binding(one);
        StoreBinding second = binding(other);
        return first != null && second != null && first.storageId() != second.storageId();
    }

    private static @Nullable StoreBinding binding(Path file) throws IOException {
        try (Connection connection = Connections.reader(file)) {
            SqlFunctions.addNewId(connection);
            try (PreparedStatement query = connection.prepareStatement("SELECT value FROM paxos_entry WHERE key = ?")) {
                query.setBytes(1, Bytes.utf8(StoreBinding.KEY).toArray());
                ResultSet row = query.executeQuery();
                return row.next() ? StoreBinding.decode(Bytes.wrap(row.getBytes(1))) : null;
            }
        } catch (SQLException e) {
            LOG.warn("the owner of {} cannot be read: {}", file, Connections.message(e));
            return null;
        }
    }

    private static boolean isInWalMode(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] header = in.readNBytes(VERSION_OFFSET + 1);
            return header.length > VERSION_OFFSET && header[VERSION_OFFSET] == WAL_VERSION;
        }
    }

    /**
     * {@return the last slot of a database; negative if it is unreadable}
     *
     * @param checkedAbove a database with a higher slot would replace another one, so all of its pages are checked
     */
    private static long slot(Path file, long checkedAbove) {
        try (Connection connection = Connections.reader(file)) {
            SqlFunctions.addNewId(connection); // The schema may name it.
            Connections.run(connection, "PRAGMA ignore_check_constraints=ON");
            long slot = Connections.number(connection, "SELECT slot FROM paxos_state");
            if (slot > checkedAbove
                    && Connections.number(connection, "SELECT quick_check = 'ok' FROM temp.pragma_quick_check") != 1) {
                throw new SQLException("its pages are corrupt");
            }
            return slot;
        } catch (SQLException e) {
            LOG.warn("{} cannot be read, and is kept: {}", file, Connections.message(e));
            return -1;
        }
    }
}
