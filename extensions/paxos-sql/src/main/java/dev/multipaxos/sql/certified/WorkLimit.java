package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.SqlException;
import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.sqlite.HeapBudget;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.sqlite.ProgressHandler;

/**
 * Bounds the work of a transaction's trial run, because that member executes no commands meanwhile. The main limits
 * count SQLite's instructions rather than time, so that a busy machine accepts the same transactions as an idle one.
 * One instruction can process megabytes, so there are also generous limits on time and disk space. These limits do not
 * apply when a member executes a command from the log.
 */
final class WorkLimit extends ProgressHandler {
    private static final int INSTRUCTIONS = 200; // SQLite VM instructions between two calls of progress()
    private static final int CALLS_MAX = 100_000;
    private static final int STATEMENTS_MAX = 100_000;
    private static final long NANOS_MAX = TimeUnit.SECONDS.toNanos(10); // the total time spent in statements
    private static final long DISK_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static final int BYTES_MAX = 64 << 20; // for values that stay in the heap until the transaction ends
    private static final int VALUE_BYTES = 40; // the object overhead of one value

    private static final String TOO_MUCH =
            "the transaction exceeds the work that a member may do between two commands: ";

    private final Connection connection;
    private final long heapBytes;
    private final LongSupplier nanoTime;
    private final LongSupplier freeDiskBytes;

    private boolean limited;
    private HeapBudget heap;
    private int calls;
    private long bytes;
    private int statements;
    private long usedNanos;
    private long lastNanos;
    private long nextDiskCheckNanos; // compared with usedNanos
    private long minFreeDiskBytes; // negative before the first check
    private boolean fillsDisk;

    WorkLimit(Connection connection, long heapBytes, LongSupplier nanoTime, LongSupplier freeDiskBytes)
            throws SQLException {
        this.connection = connection;
        this.heapBytes = heapBytes;
        this.nanoTime = nanoTime;
        this.freeDiskBytes = freeDiskBytes;
        this.heap = new HeapBudget(heapBytes, BYTES_MAX);
        setHandler(connection, INSTRUCTIONS, this);
    }

    /** Starts to limit a transaction. */
    void limit() throws SQLException {
        heap = new HeapBudget(heapBytes, BYTES_MAX);
        heap.limitValues(connection);
        limited = true;
        calls = 0;
        bytes = 0;
        statements = 0;
        usedNanos = 0;
        nextDiskCheckNanos = DISK_CHECK_NANOS;
        minFreeDiskBytes = -1;
        fillsDisk = false;
    }

    void unlimit() throws SQLException {
        limited = false;
        HeapBudget.unlimitValues(connection);
    }

    HeapBudget heap() {
        return heap;
    }

    void beginStatement() {
        if (++statements > STATEMENTS_MAX) {
            throw new SqlException.Refused("a transaction may run at most " + STATEMENTS_MAX
                    + " statements, because the member executes no commands while it runs: split it into"
                    + " several transactions");
        }
        String exceeded = exceeded();
        if (exceeded != null) {
            throw new SqlException.Failed(exceeded, null);
        }
        lastNanos = nanoTime.getAsLong();
    }

    void endStatement() {
        countTime();
    }

    private void countTime() {
        long nowNanos = nanoTime.getAsLong();
        usedNanos += nowNanos - lastNanos;
        lastNanos = nowNanos;
    }

    /** Counts a value that was copied from SQLite to the heap. */
    void add(Cell value) throws SQLException {
        bytes += VALUE_BYTES
                + (value.hasText() ? value.getText().length() : value.getBlob().size());
        if (bytes > BYTES_MAX) {
            throw new SQLException("more than " + BYTES_MAX + " bytes of rows");
        }
        heap.add(value);
    }

    /** {@return the message for the limit that the transaction has exceeded; null if there is none} */
    @Nullable
    String exceeded() {
        if (calls > CALLS_MAX || bytes > BYTES_MAX || usedNanos > NANOS_MAX) {
            return TOO_MUCH + "read or change less at a time, add an index if one is missing, or use read(…), which"
                    + " does not block commands";
        } else if (fillsDisk) {
            return "half of the member's free disk space was used up while the transaction ran: sort or change fewer"
                    + " rows at a time";
        }
        return heap.isSpent() ? TOO_MUCH + heap.rowsTooLarge() : null;
    }

    @Override
    protected int progress() {
        if (!limited) {
            return 0;
        }
        calls++;
        countTime();
        if (usedNanos >= nextDiskCheckNanos) {
            nextDiskCheckNanos = usedNanos + DISK_CHECK_NANOS;
            long freeBytes = freeDiskBytes.getAsLong();
            if (minFreeDiskBytes < 0) {
                minFreeDiskBytes = freeBytes / 2;
            }
            fillsDisk = freeBytes < minFreeDiskBytes;
        }
        return exceeded() == null ? 0 : 1;
    }
}
