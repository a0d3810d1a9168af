package dev.multipaxos.sql.machine;

import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.sql.certified.Dump;
import dev.multipaxos.sql.effects.FormatUpgrade;
import dev.multipaxos.sql.proto.SqlProto.DumpHead;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.SqlFunctions;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.store.CompactCopy;
import dev.multipaxos.sql.store.DatabaseFiles;
import dev.multipaxos.sql.store.LibraryTables;
import dev.multipaxos.sql.store.Readers;
import dev.multipaxos.sql.store.Supervisor;
import dev.multipaxos.util.FileChanges;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.OwnerOnly;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.core.DB;

/**
 * Writes snapshots, and creates database files from them. A database of command format 2 is written as a {@link
 * CompactCopy}, which has neither free space nor remains of deleted values. A database of format 1 is written as a
 * {@link Dump}, which is the same on all members although their rowids may differ.
 */
final class Snapshots {
    private static final OneLineLog LOG = OneLineLog.of(Snapshots.class);
    // By default, a backup gives up on a member that has written nothing for ten minutes.
    private static final Duration COMPACTION_MAX = Duration.ofMinutes(5);
    // A snapshot fails before it leaves less free space, because a member stops if it cannot apply a slot.
    private static final long MARGIN_BYTES = 32 << 20;
    private static final int FILE_FORMAT = 2;
    private static final int BUFFER_BYTES = 64 << 10;

    private Snapshots() {}

    /** Adds the state that is kept outside the database to a copy of the database. */
    interface Amendment {
        void applyTo(Path copy) throws IOException, SQLException;
    }

    /** Writes the state that a reader sees. It is copied page by page first, because VACUUM needs a view of its own. */
    static void write(Readers.Reader reader, DatabaseFiles files, Amendment amendment, OutputStream out)
            throws IOException, SQLException {
        if (FormatUpgrade.formatOf(reader.connection()) == 1) {
            Dump.write(reader, out);
            return;
        }
        Path copy = files.temporary();
        try {
            long marginBytes = copy(reader::connection, files, copy);
            reader.close();
            compact(copy, files);
            amendment.applyTo(copy);
            DumpHead.newBuilder()
                    .setFormat(FILE_FORMAT)
                    .setFileBytes(Files.size(copy))
                    .build()
                    .writeDelimitedTo(out);
            try (InputStream in = Files.newInputStream(copy)) {
                byte[] buffer = new byte[BUFFER_BYTES];
                for (int read = in.read(buffer); read > 0; read = in.read(buffer)) {
                    checkSpace(files, marginBytes); // The node usually stores the snapshot on the same volume.
                    out.write(buffer, 0, read);
                }
            }
        } finally {
            files.discard(copy);
        }
    }

    /**
     * Copies a database page by page into an empty file.
     *
     * @param source is asked again after each step, and may throw to end the copy
     * @return the free space that further writes must leave
     */
    static long copy(Supplier<Connection> source, DatabaseFiles files, Path target) throws IOException, SQLException {
        long bytes = Connections.number(source.get(), "PRAGMA page_count")
                * Connections.number(source.get(), "PRAGMA page_size");
        long marginBytes = Math.min(MARGIN_BYTES, 4 * bytes);
        checkSpace(files, bytes + marginBytes);
        DB database = source.get().unwrap(SQLiteConnection.class).getDatabase();
        int code = database.backup("main", target.toString(), (remaining, pages) -> {
            Connection unused = source.get();
        });
        if (code != SQLiteErrorCode.SQLITE_OK.code) {
            throw DB.newSQLException(code, "cannot copy it to " + target);
        }
        return marginBytes;
    }

    private static void checkSpace(DatabaseFiles files, long neededBytes) throws IOException {
        long freeBytes = files.usableBytes();
        if (freeBytes < neededBytes) {
            throw new IOException("the disk of " + files.directory() + " has " + freeBytes + " bytes free, which is too"
                    + " little for a snapshot: that takes up to twice the size of the database. Free disk space, or"
                    + " export the database to another volume");
        }
    }

    /** Replaces a copy with a compact one. If that is impossible, the copy stays as it is. */
    private static void compact(Path copy, DatabaseFiles files) {
        long startNanos = System.nanoTime();
        Supervisor supervisor = new Supervisor(() -> {
            if (files.spareBytes() < 0) {
                throw new IOException("the disk has too little free space");
            } else if (Thread.currentThread().isInterrupted()) {
                throw new InterruptedIOException("the member is stopping");
            } else if (System.nanoTime() - startNanos > COMPACTION_MAX.toNanos()) {
                throw new IOException("that takes more than " + COMPACTION_MAX.toMinutes() + " minutes");
            }
        });
        Path compact = null;
        try {
            compact = files.temporary();
            try (Connection source = supervisor.watch(Connections.loader(copy))) {
                CompactCopy.write(source, compact);
                CompactCopy.complete(source, compact, supervisor);
            }
            FileChanges.move(compact, copy, StandardCopyOption.ATOMIC_MOVE);
        } catch (SQLException | IOException e) {
            LOG.warn(
                    "a snapshot of the database in {} includes its unused space, because it cannot be compacted: {}",
                    files.directory(),
                    supervisor.explain(e));
        } finally {
            if (compact != null) {
                files.discard(compact);
            }
        }
    }

    /**
     * Turns an empty file into a database, which is not synced yet.
     *
     * @param snapshot the content; null for an empty database
     */
    static void create(Path file, long slot, List<Entry> entries, @Nullable InputStream snapshot)
            throws IOException, SQLException {
        InputStream in =
                snapshot == null ? InputStream.nullInputStream() : new BufferedInputStream(snapshot, BUFFER_BYTES);
        DumpHead head = snapshot == null ? null : head(in);
        boolean isFile = head != null && head.getFormat() == FILE_FORMAT;
        if (head != null && isFile && fill(file, in) != head.getFileBytes()) {
            throw new IOException("the snapshot should have a database of " + head.getFileBytes() + " bytes, but has "
                    + Files.size(file));
        }
        try (Connection connection = Connections.loader(file)) {
            if (!isFile) {
                Connections.run(connection, "PRAGMA auto_vacuum=INCREMENTAL");
            }
            Connections.run(connection, "BEGIN");
            if (isFile) {
                // The copied file still has the key-value entries that the sending node keeps for itself. Replace them
                // with the given entries.
                Connections.run(connection, "DELETE FROM paxos_entry");
            } else {
                LibraryTables.create(connection);
            }
            LibraryTables.store(new StatementCache(connection), slot, entries);
            if (head != null && !isFile) {
                SqlFunctions.addNewId(connection); // A column default may call it.
                Dump.read(head, in, connection);
            }
            Connections.run(connection, "COMMIT");
        }
    }

    private static long fill(Path file, InputStream in) throws IOException {
        try (OutputStream out = OwnerOnly.overwrite(file)) {
            return in.transferTo(out);
        }
    }

    private static DumpHead head(InputStream in) throws IOException {
        DumpHead head = DumpHead.parseDelimitedFrom(in);
        if (head == null || (head.getFormat() != Dump.FORMAT && head.getFormat() != FILE_FORMAT)) {
            throw new IOException("the snapshot is not a SQL database, or is from a later version of paxos-sql: it has"
                    + " format " + (head == null ? "none" : head.getFormat()) + ", but this version reads at most "
                    + FILE_FORMAT);
        }
        return head;
    }
}
