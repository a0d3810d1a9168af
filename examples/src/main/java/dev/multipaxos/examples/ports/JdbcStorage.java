package dev.multipaxos.examples.ports;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** A storage in SQLite, for one group. Each connection is guarded by its own monitor. */
public final class JdbcStorage implements DurableStorage, SnapshotStore {
    private final Path directory;
    private final Connection writer; // always in a transaction, which sync commits
    private final Connection reader; // sees only committed records
    private final Connection snapshots; // uses a file of its own, so that a snapshot never locks the journal
    private volatile long durable;
    private long appended; // the position after the last record, in bytes
    private @Nullable StorageException failure;

    private interface RowReader<T> {
        T read(ResultSet row) throws SQLException, IOException;
    }

    /** Connects to the databases in an existing directory. The object can be opened once. */
    public JdbcStorage(Path directory) throws SQLException, StorageException {
        this.directory = directory;
        String settings = "?journal_mode=WAL&synchronous=FULL"; // FULL makes every commit call fsync.
        writer = DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("log.db") + settings);
        reader = DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("log.db") + settings);
        snapshots = DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("snapshots.db") + settings);
        write("CREATE TABLE IF NOT EXISTS member (node, founding, id, boots, position)");
        write("CREATE TABLE IF NOT EXISTS log (position INTEGER PRIMARY KEY, grp, kind, low, high, body)");
        write("CREATE INDEX IF NOT EXISTS slots ON log (grp, high, low)");
        write("CREATE TABLE IF NOT EXISTS trims (grp INTEGER PRIMARY KEY, slot)");
        run(snapshots, "CREATE TABLE IF NOT EXISTS latest (grp INTEGER PRIMARY KEY, slot, crc, content)", row -> 0);
    }

    @Override
    public Bytes foundingRecord() throws StorageException {
        byte[] founding = run(reader, "SELECT founding FROM member", row -> row.getBytes(1));
        return founding == null ? Bytes.EMPTY : Bytes.wrap(founding);
    }

    @Override
    public int node() throws StorageException {
        return (int) number("SELECT node FROM member");
    }

    @Override
    public void foundAnew(Bytes founding) throws StorageException {
        write("UPDATE member SET founding = ?", founding.toArray());
        sync();
    }

    @Override
    public Identity open(int node, Bytes founding) throws StorageException {
        run(writer, "ATTACH ? AS lock", row -> 0, directory + "/lock.db"); // This fails if the object is already open.
        try {
            write("PRAGMA lock.locking_mode = EXCLUSIVE");
            write("PRAGMA lock.user_version = 1"); // This write locks lock.db until the connection is closed.
            write("BEGIN");
            boolean isNew = node() == 0;
            if (isNew) {
                write("INSERT INTO member VALUES (?, ?, random() | 1, 0, 0)", node, founding.toArray());
            } else if (node() != node || !foundingRecord().equals(founding)) {
                throw new StorageException(Code.FOREIGN, directory + " belongs to another node or cluster", null);
            }
            write("UPDATE member SET boots = boots + 1");
            appended = number("SELECT position FROM member"); // The log cannot tell, because trim may have emptied it.
            sync();
            return new Identity(number("SELECT id FROM member"), number("SELECT boots FROM member"), isNew);
        } catch (StorageException | RuntimeException e) {
            close();
            throw e;
        }
    }

    @Override
    public void replay(RecordVisitor visitor) throws StorageException {
        visit(visitor, "ORDER BY position");
    }

    @Override
    public void append(int group, int kind, long from, long to, long round, int node, Bytes head, Bytes body)
            throws StorageException {
        ByteBuffer record = ByteBuffer.allocate(head.length() + body.length());
        record.put(head.toByteBuffer()).put(body.toByteBuffer());
        appended += 32 + record.capacity(); // The 32 bytes stand for the other columns.
        write("INSERT INTO log VALUES (?, ?, ?, ?, ?, ?)", appended, group, kind, from, to, record.array());
    }

    @Override
    public void sync() throws StorageException {
        write("UPDATE member SET position = ?", appended);
        write("COMMIT");
        write("BEGIN");
        durable = appended;
    }

    @Override
    public void idle() throws StorageException {
        write("SELECT 1"); // There is no maintenance, but a storage that has failed must throw.
    }

    @Override
    public long durablePosition() {
        return durable;
    }

    @Override
    public long read(int group, long from, long to, long maxBytes, RecordVisitor visitor) throws StorageException {
        String lastSlot = """
                SELECT max(high) FROM (
                    SELECT high, sum(length(body)) OVER (ORDER BY high ROWS UNBOUNDED PRECEDING) - length(body) AS bytes
                    FROM log WHERE grp = ? AND high >= ? AND low <= ? LIMIT 1000) WHERE bytes <= ?""";
        long last = Math.min(to, number(lastSlot, group, from, to, maxBytes));
        visit(visitor, "WHERE grp = ? AND high >= ? AND low <= ? ORDER BY position", group, from, last);
        return last;
    }

    private void visit(RecordVisitor visitor, String clauses, Object... arguments) throws StorageException {
        RowReader<Boolean> visit = r -> {
            visitor.record(r.getInt(1), r.getInt(2), r.getLong(3), r.getLong(4), Bytes.wrap(r.getBytes(5)));
            return true;
        };
        run(reader, "SELECT grp, kind, low, high, body FROM log " + clauses, visit, arguments);
    }

    @Override
    public void trim(int group, long upTo, long restatedFrom, long keepBytes) throws StorageException {
        if (upTo < 0 || restatedFrom < 0 || restatedFrom > durable || keepBytes < 0) {
            throw new IllegalArgumentException("a number is negative, or restatedFrom is not durable");
        }
        long slot = Math.max(upTo, trimmedUpTo(group));
        write("REPLACE INTO trims VALUES (?, ?)", group, slot);
        String delete = "DELETE FROM log WHERE grp = ? AND position <= ? AND iif(high = 0, position <= ?, high <= ?)";
        write(delete, group, appended - keepBytes, restatedFrom, slot);
        sync();
    }

    @Override
    public long trimmedUpTo(int group) {
        try {
            return number("SELECT slot FROM trims WHERE grp = ?", group);
        } catch (StorageException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public SnapshotStore snapshots() {
        return this;
    }

    @Override
    public Writer create(int group, long slot) throws StorageException {
        checkOpen();
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        return new Writer() {
            @Override
            public void write(byte[] source, int offset, int length) throws StorageException {
                checkOpen();
                content.write(source, offset, length);
            }

            @Override
            public long position() {
                return content.size();
            }

            @Override
            public Id commit() throws StorageException {
                byte[] all = content.toByteArray();
                synchronized (snapshots) {
                    Snapshot old = load(group);
                    if (old == null || !old.isIntact() || old.id().slot() <= slot) {
                        run(snapshots, "REPLACE INTO latest VALUES (?, ?, ?, ?)", row -> 0, group, slot, crc(all), all);
                    }
                }
                return new Id(group, slot, all.length, crc(all));
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public @Nullable Id latest(int group) throws StorageException {
        Snapshot snapshot = load(group);
        return snapshot == null ? null : snapshot.checked().id();
    }

    @Override
    public @Nullable Id readAgain(int group) throws StorageException {
        checkOpen();
        return null; // A reader has the whole snapshot in memory, so latest never skips one after a failed read.
    }

    @Override
    public @Nullable Reader open(Id id) throws StorageException {
        Snapshot snapshot = load(id.group());
        return snapshot != null && snapshot.id().equals(id) ? snapshot : null;
    }

    private @Nullable Snapshot load(int group) throws StorageException {
        return run(snapshots, "SELECT slot, crc, content FROM latest WHERE grp = " + group, row -> {
            byte[] content = row.getBytes(3);
            Id id = new Id(group, row.getLong(1), content.length, row.getInt(2));
            return new Snapshot(this, id, Bytes.wrap(content), crc(content) == id.checksum());
        });
    }

    private record Snapshot(JdbcStorage storage, Id id, Bytes content, boolean isIntact) implements Reader {
        Snapshot checked() throws StorageException {
            storage.checkOpen();
            if (!isIntact) {
                throw new StorageException(Code.DAMAGED, storage.directory + " has a corrupt snapshot: " + id, null);
            }
            return this;
        }

        @Override
        public Bytes read(long offset, int maxBytes) throws StorageException {
            int from = (int) Math.min(offset, content.length());
            return checked().content.slice(from, Math.min(maxBytes, content.length() - from));
        }

        @Override
        public void close() {}
    }

    private static int crc(byte[] content) {
        CRC32C crc = new CRC32C();
        crc.update(content);
        return (int) crc.getValue();
    }

    @Override
    public void close() {
        try (writer) {
            reader.close();
            snapshots.close();
        } catch (SQLException e) {
            LoggerFactory.getLogger(JdbcStorage.class).warn("cannot close {}", directory, e);
        }
    }

    private void checkOpen() throws StorageException {
        run(snapshots, "SELECT 1", row -> 0);
    }

    /** Runs a statement in the journal's transaction. After one failure, every later call fails in the same way. */
    private void write(String sql, Object... arguments) throws StorageException {
        if (failure != null) {
            throw failure;
        }
        try {
            run(writer, sql, row -> 0, arguments);
        } catch (StorageException e) {
            failure = e;
            throw e;
        }
    }

    private long number(String sql, Object... arguments) throws StorageException {
        return Objects.requireNonNullElse(run(reader, sql, row -> row.getLong(1), arguments), 0L);
    }

    /** Runs a statement, passes each row to {@code each}, and returns the last result of {@code each}. */
    private <T> @Nullable T run(Connection on, String sql, RowReader<T> each, Object... args) throws StorageException {
        synchronized (on) {
            try (PreparedStatement statement = on.prepareStatement(sql)) {
                for (int i = 0; i < args.length; i++) {
                    statement.setObject(i + 1, args[i]);
                }
                ResultSet rows = statement.execute() ? statement.getResultSet() : null;
                T last = null;
                while (rows != null && rows.next()) {
                    last = each.read(rows);
                }
                return last;
            } catch (StorageException e) {
                throw e;
            } catch (SQLException | IOException e) {
                boolean isLocked = e instanceof SQLException cause && cause.getErrorCode() == 5; // SQLITE_BUSY
                throw new StorageException(isLocked ? Code.IN_USE : Code.IO_FAILED, directory + ": " + e, e);
            }
        }
    }
}
